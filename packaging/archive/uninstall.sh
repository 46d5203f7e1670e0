#!/bin/sh
# Removes k8sd and its node from this machine:  sudo /snap/k8s/current/uninstall.sh [--yes]
# It can be repeated after an interruption.
set -eu

# Set by dpkg when it installs below another directory, and by tests.
root=${DPKG_ROOT-}
programs=$root/snap/k8s
data=$root/var/snap/k8s
units=$root/etc/systemd/system
shares=$root/usr/local/share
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

Removes this node from its cluster, and k8sd with its data from this machine. Snapshots of the cluster and volumes of Pods stay.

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

# Prints all mount points. findmnt would escape letters that the locale lacks.
mounts() {
  cut -d ' ' -f 5 /proc/self/mountinfo | LC_ALL=C sed 's/\\040/ /g; s/\\011/\t/g; s/\\134/\\/g'
}

# Prints the directory $1 without links, by which people move data to another disk.
resolved() {
  (cd "$1" 2>/dev/null && pwd -P) || echo "$1"
}

# Deletes the node's data. Snapshots of the cluster and volumes of Pods stay, because they may be the only copies.
delete_data() {
  top=$(resolved "$data") common=$(resolved "$SNAP_COMMON")
  # What is mounted further down belongs to somebody else. -xdev only notices other disks.
  set --
  while IFS= read -r mount; do
    case $mount in
      "$common") ;;
      "$top"/* | "$common"/*) set -- "$@" ! -path "$(printf '%s' "$mount" | LC_ALL=C sed 's/[][*?\\]/\\&/g')/*" ;;
    esac
  done <<MOUNTS
$(mounts)
MOUNTS
  # Each start has its own disk, if there is one.
  for directory in "$common" "$top"; do
    [ ! -d "$directory" ] || LC_ALL=C find "$directory" -xdev -depth -mindepth 1 "$@" ! -path "$common/snapshots/*" \
      ! -path "$common/rawfile-storage/*" ! -path "$directory/lost+found*" -delete 2>/dev/null || :
  done
  rmdir "$data" 2>/dev/null || :
  name_rest "$common/snapshots" "Snapshots of the cluster"
  name_rest "$common/rawfile-storage" "Volumes of Pods"
  mounts | while IFS= read -r mount; do
    case $mount in
      "$top" | "$top"/* | "$common"/*) echo "A disk stays mounted at $mount. Unmount it if you do not need it." ;;
    esac
  done
}

name_rest() {
  [ ! -d "$1" ] || [ -z "$(ls -A "$1")" ] || echo "$2 stay in $1. Delete them if you do not need them."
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
  systemctl daemon-reload
  systemctl reset-failed 'k8s*' 2>/dev/null || :

  for link in "$root/usr/local/bin/k8s" "$root/usr/bin/k8s" "$root/opt/bin/k8s" "$shares/bash-completion/completions/k8s" \
    "$shares/zsh/site-functions/_k8s" "$shares/fish/vendor_completions.d/k8s.fish"; do
    # This one belongs to the Debian package.
    if [ "$link" = "$root/usr/bin/k8s" ] && [ -e "$root/usr/lib/k8sd" ]; then continue; fi
    case $(readlink "$link") in /snap/k8s/*) rm -f "$link" ;; esac
  done
  # Directories that the installation created. The deepest ones come last.
  if [ -e "$programs/directories" ]; then
    sort -r "$programs/directories" | while IFS= read -r directory; do rmdir "$directory" 2>/dev/null || :; done
  fi

  delete_data
  rm -rf "$programs"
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
