#!/bin/sh
# Removes k8sd and its node from this machine:  sudo /snap/k8s/current/uninstall.sh [--yes]
# It can be repeated after an interruption.
set -eu

# Set by dpkg when it installs below another directory, and by tests.
root=${DPKG_ROOT-}
programs=$root/snap/k8s
data=$root/var/snap/k8s
# Where the links $programs and $data lead. See move-directories.sh.
real_programs=$root/opt/k8sd
real_data=$root/var/lib/k8sd
restore_links=$root/etc/k8sd/restore-links.sh
units=$root/etc/systemd/system
shares=$root/usr/local/share
here=$(cd "$(dirname "$0")" && pwd -P)
export SNAP="$programs/current" SNAP_COMMON="$data/common"
# Some shells of root lack the directories of iptables.
export PATH="$PATH:/usr/sbin:/sbin"

fail() {
  echo "cannot uninstall k8sd: $1" >&2
  exit 1
}

usage() {
  cat <<'TEXT'
Usage: sudo /snap/k8s/current/uninstall.sh [--yes]

Removes this node from its cluster, and k8sd with its data from this machine. Snapshots of the cluster, volumes of Pods and other
files that k8sd did not create stay.

  --yes   do not ask
TEXT
}

confirm() {
  [ -z "$yes" ] || return 0
  [ -t 0 ] || fail "nobody can answer its question. Add --yes to uninstall without one."
  printf '%s [y/N] ' "$1"
  read -r answer || answer=
  case $answer in
    [yY] | [yY][eE][sS]) ;;
    *) fail "you did not agree. Nothing was changed." ;;
  esac
}

# The units that k8sd has created for the programs of the node.
services() {
  grep -ls '^ExecStart=/snap/k8s/current/bin/run-service ' "$units"/k8s-*.service | sed 's|.*/||' || :
}

# Runs a command, and keeps in $output what it prints.
show() {
  output=$(
    { "$@" 2>&1 || echo "$refused"; } | while IFS= read -r line; do
      printf '%s\n' "$line" >&2
      printf '%s\n' "$line"
    done
  )
  case $output in *"$refused") return 1 ;; esac
}

leave() {
  if ! status=$("$SNAP/bin/k8s" local-node-status 2>&1); then
    # Without an answer of k8sd, the node may be a member. The hook says what to do then.
    case $status in *"not part of a Kubernetes cluster"*) left=yes ;; esac
    return 0
  fi
  left=yes
  refused="The node cannot leave its cluster for the reason above."
  show "$SNAP/bin/k8s" leave && return 0
  case $yes$output in
    yes*"voting members"*"are needed"*)
      fail "the cluster would stop without this node. If it may stop, run 'sudo k8s leave --force' first."
      ;;
  esac
  confirm "Remove it anyway?"
  "$SNAP/bin/k8s" leave --force || left=
}

remove_link_units() {
  systemctl disable --quiet --now k8sd-links.path k8sd-links.service 2>/dev/null || :
  for unit in k8sd-links.path k8sd-links.service; do
    rm -f "$units/$unit" "$units/multi-user.target.wants/$unit" "$units/k8sd.service.wants/$unit"
  done
  for file in "$units"/k8s*.service.d/k8sd-links.conf "$restore_links"; do
    rm -f "$file"
    rmdir "${file%/*}" 2>/dev/null || :
  done
  rmdir "$units/k8sd.service.wants" 2>/dev/null || :
}

# Names what is left in the directory $1, except for $2.
name_rest() {
  for path in "$1"/* "$1"/.[!.]*; do
    case ${path##*/} in lost+found | "${2-}") continue ;; esac
    [ ! -e "$path" ] || echo "$path stays, because k8sd did not create it."
  done
}

name_disk() {
  if cut -d ' ' -f 5 /proc/self/mountinfo | grep -qxF "$(realpath -m "$1")"; then
    echo "A disk stays mounted at $1. Unmount it if you do not need it."
  fi
}

# Removes the directory $1, or the link $1 and its directory $2. The link stays while it leads to files.
remove_empty() {
  name_disk "$1"
  rmdir "$1" "$2" 2>/dev/null || :
  [ ! -L "$1" ] || [ "$(realpath -m "$1")" != "$(realpath -m "$2")" ] || [ -n "$(ls -A "$1/" 2>/dev/null)" ] || rm "$1"
}

delete_data() {
  sh "$here/node-data.sh" delete || echo "Not all data of k8sd in $SNAP_COMMON could be deleted." >&2
  name_disk "$SNAP_COMMON"
  rmdir "$SNAP_COMMON" 2>/dev/null || :
  rm -f "$data/.k8sd-data"
  name_rest "$data" common
  remove_empty "$data" "$real_data"
}

delete_programs() {
  rm -rf "$programs.moved" "$programs"/.new-* "$programs/.database" "$programs/.current" "$programs/copied"
  for release in "$programs"/*; do
    [ -e "$release/release" ] && [ ! -L "$release" ] || continue
    # A half deleted release could not be recognised.
    mv -T "$release" "$programs/.new-old"
    rm -rf "$programs/.new-old"
  done
  rm -rf "$programs/current" "$programs/directories" "$programs/hold"
  name_rest "$programs"
  remove_empty "$programs" "$real_programs"
}

main() {
  yes=
  case ${1-} in
    '') ;;
    -y | --yes) yes=yes ;;
    -h | --help) usage && exit 0 ;;
    *) usage >&2 && exit 2 ;;
  esac
  [ "$(id -u)" = 0 ] || fail "the user $(id -un) is not root. Use 'sudo $0'."
  [ ! -e "$units/snap.k8s.k8sd.service" ] || fail "it is the snap k8s. Use 'sudo snap remove k8s'."

  [ ! -e "$restore_links" ] || sh "$restore_links"
  if [ ! -e "$programs" ]; then
    echo "k8sd is not installed."
    exit 0
  fi
  confirm "Remove this node from its cluster, and k8sd with its data from this machine?"
  if [ -x "$SNAP/bin/k8s" ]; then
    left=
    leave
    systemctl disable --quiet --now k8sd 2>/dev/null || :
    for service in $(services); do systemctl disable --quiet --now "$service" || :; done
    K8S_HAS_LEFT=$left K8S_KEEPS_DISKS=yes "$SNAP/hooks/remove"
  fi

  for service in k8sd.service $(services); do rm -f "$units/$service" "$units/multi-user.target.wants/$service"; done
  remove_link_units
  systemctl daemon-reload
  systemctl reset-failed 'k8s*' 2>/dev/null || :

  for link in "$root/usr/local/bin/k8s" "$root/usr/bin/k8s" "$root/opt/bin/k8s" "$shares/bash-completion/completions/k8s" \
    "$shares/zsh/site-functions/_k8s" "$shares/fish/vendor_completions.d/k8s.fish"; do
    # This one belongs to the Debian package.
    if [ "$link" = "$root/usr/bin/k8s" ] && [ -e "$root/usr/lib/k8sd" ]; then continue; fi
    case $(readlink "$link") in /snap/k8s/*) rm -f "$link" ;; esac
  done
  created=$(cat "$programs/directories" 2>/dev/null) || :
  delete_data
  delete_programs
  # Directories that the installation created. The deepest ones sort last.
  echo "$created" | sort -r | while IFS= read -r directory; do rmdir "$directory" 2>/dev/null || :; done
  # snapd needs both directories.
  [ -d "$root/var/lib/snapd" ] || rmdir "$root/snap" "$root/var/snap" 2>/dev/null || :
  echo "k8sd is uninstalled."
  if [ -e "$root/usr/lib/k8sd" ] && [ -z "${DPKG_MAINTSCRIPT_NAME-}" ]; then
    echo "Remove its package too: sudo apt-get remove k8sd"
  fi
  for command in "$root/usr/local/bin/k8s" "$root/usr/bin/k8s"; do
    case $(readlink "$command") in
      */node_modules/k8sd/*) echo "Remove its package too: sudo npm uninstall --global k8sd" ;;
    esac
  done
}

main "$@"
