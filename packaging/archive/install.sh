#!/bin/sh
# Installs k8sd from this directory, or upgrades it:  sudo ./install.sh [--check | --stage] [--mirror URL]
#
# Each release has a directory of its own in /snap/k8s, and the link `current` names the one in use. These are the paths of the
# snap, which clients know; move-directories.sh makes them lead elsewhere. `current` changes after everything else is in place, so
# an interrupted installation can be repeated.
set -eu

# Set by dpkg when it installs below another directory, and by tests.
root=${DPKG_ROOT-}
programs=$root/snap/k8s
common=$root/var/snap/k8s/common
# k8sd's database before an upgrade.
copy=$programs/.database
daemon=k8sd
units=$root/etc/systemd/system
shares=$root/usr/local/share

here=$(cd "$(dirname "$0")" && pwd -P)
# A Debian package brings the command and its completion, and its files can be linked.
packaged=
[ "$here" != "$root/usr/lib/k8sd" ] || packaged=yes
problems=0
# An archive with this file does not contain the programs of Kubernetes. The installation downloads them.
missing=$here/components.yaml
# Where sudo finds commands. On some distributions, /usr/local/bin does not belong to them.
searched=:$PATH:
# Some shells of root lack these directories.
export PATH="$PATH:/usr/sbin:/sbin"

# Reports why the installation is impossible, and what to do.
problem() {
  [ "$problems" -gt 0 ] || echo "cannot install k8sd on this machine:" >&2
  problems=$((problems + 1))
  echo "- $1. $2" >&2
}

fail() {
  echo "cannot install k8sd: $1" >&2
  exit 1
}

usage() {
  cat <<'TEXT'
Usage: sudo ./install.sh [--check | --stage] [--mirror URL]

Installs k8sd on this machine, or upgrades it. It can be repeated after an interruption.

  --check        only report whether k8sd can be installed, and change nothing
  --stage        only copy this release beside the one in use, for 'k8s upgrade'
  --mirror URL   a copy of the projects' download servers, for an archive without the programs of Kubernetes
TEXT
}

# The nearest existing directory at or above $1.
existing() {
  path=$1
  while [ ! -d "$path" ]; do path=$(dirname "$path"); done
  echo "$path"
}

can_write() {
  [ -w "$(existing "$1")" ]
}

is_noexec() {
  case ,$(findmnt -n -o OPTIONS -T "$(existing "$1")" 2>/dev/null | tail -n 1), in *,noexec,*) return 0 ;; esac
  return 1
}

# Prints the directory for the command k8s. Some distributions mount /usr read-only.
command_directory() {
  for directory in /usr/local/bin /usr/bin /opt/bin; do
    case $searched in *:$directory:*) ! can_write "$root$directory" || { echo "$root$directory" && return; } ;; esac
  done
}

check_disk() {
  place=$(existing "$1")
  free=$(df -Pk "$place" | awk 'NR == 2 { print int($4 / 1024) }')
  [ "$free" -ge "$2" ] || problem "$1 has $free MiB of free disk space, $2 MiB are needed" "Free disk space there."
}

# The files of a package need no copy on the same disk.
can_link() {
  [ -n "$packaged" ] && [ "$(stat -c %d "$here")" = "$(stat -L -c %d "$(existing "$(programs_place)")")" ]
}

# Starts programs that need the libraries of this machine.
check_programs() {
  programs_here="node containerd runc"
  [ ! -e "$missing" ] || programs_here=node
  for program in $programs_here; do
    status=0
    reason=$("$here/bin/$program" --version 2>&1) || status=$?
    case $status in
      0) ;;
      126) problem "$here/bin/$program cannot be executed" "Unpack the archive on a disk without the mount option noexec." ;;
      *) problem "$program does not start: $reason" "Install what is missing, or use a newer release of the distribution." ;;
    esac
  done
}

check_machine() {
  [ "$(id -u)" = 0 ] || problem "the user $(id -un) is not root" "Use 'sudo $0'."
  # shellcheck disable=SC2154 # the file "release" sets machine
  if [ "$(uname -m)" = "$machine" ]; then
    check_programs
  else
    problem "its processor is $(uname -m), these programs are for $machine" "Get the archive for its architecture."
  fi
  # Builds of images install packages without it.
  [ -n "$packaged" ] || [ -d "$root/run/systemd/system" ] ||
    problem "systemd does not run" "Start the machine with systemd."
  if [ -e "$units/snap.k8s.k8sd.service" ]; then
    problem "the snap k8s is installed" "Upgrade it with 'snap', or remove it with 'sudo snap remove k8s'."
  elif [ ! -e "$programs/current" ]; then
    # Without a policy for /snap, systemd may not execute its files. An existing installation has found a way.
    if grep -qs 1 "$root/sys/fs/selinux/enforce"; then
      problem "SELinux does not let systemd start programs below /snap" \
        "Set SELINUX=permissive in /etc/selinux/config, and run 'sudo setenforce 0'."
    fi
    for service in kubelet k3s k3s-agent rke2-server rke2-agent k0scontroller k0sworker snap.microk8s.daemon-kubelite; do
      if systemctl is-active --quiet "$service" 2>/dev/null || systemctl is-enabled --quiet "$service" 2>/dev/null; then
        problem "another Kubernetes is installed, with the service $service" "Uninstall it first."
      fi
    done
  fi
  can_write "$programs" || [ "$(id -u)" != 0 ] ||
    problem "$programs cannot be created, because nothing can be written to $(existing "$programs")" \
      "Create $root/snap in the image of this system, as a directory or a link to one that can be written."
  if is_noexec "$(programs_place)"; then
    problem "programs cannot be executed in $programs, because its disk has the mount option noexec" \
      "Remove this option, or mount another disk at $root/opt/k8sd."
  fi
  if [ -z "$packaged" ] && [ -n "$commands" ] && [ -e "$commands/k8s" ]; then
    case $(readlink "$commands/k8s") in
      /snap/k8s/* | */node_modules/k8sd/*) ;;
      *) problem "$commands/k8s is another program" "Rename it, because k8sd's command has this name." ;;
    esac
  fi
  command -v ip >/dev/null || problem "the program ip is missing" "Install the package iproute2 (iproute on RHEL)."
  command -v iptables >/dev/null || command -v nft >/dev/null ||
    problem "the programs nft and iptables are missing" "Install the package nftables."
  # kubelet evicts Pods when less than 1 GiB is free.
  # shellcheck disable=SC2154 # the file "release" sets revision
  if [ ! -d "$programs/$revision" ] && ! can_link; then
    size=$(($(du -sk "$here" | cut -f1) / 1024 + 1024))
    [ ! -e "$missing" ] || size=$((size + 700))
    check_disk "$(programs_place)" "$size"
  fi
  [ -e "$programs/current" ] || check_disk "$(data_place)" 1024
}

# Creates the directory $1 and remembers it for the removal.
make_directory() {
  [ ! -d "$1" ] || return 0
  make_directory "$(dirname "$1")"
  echo "$1" >>"$programs/directories"
  mkdir "$1"
}

# Links $2 to the file $1 of the release in use.
link() {
  can_write "$2" || return 0
  make_directory "$(dirname "$2")"
  ln -sfn "/snap/k8s/current/$1" "$2"
}

# Downloads the programs of Kubernetes into the directory $1.
download() {
  NODE_USE_ENV_PROXY=1 NODE_USE_SYSTEM_CA=1 "$here/bin/node" "$here/lib/download.js" --to "$1" --mirror "$mirror" >&2 && return 0
  rm -rf "$1"
  fail "the programs of Kubernetes cannot be downloaded for the reason above. sudo does not keep the settings of a proxy: \
use 'sudo HTTPS_PROXY=URL $0' behind one."
}

is_complete() {
  (cd "$1" && sha256sum --quiet --check SHA256SUMS >&2)
}

is_copied() {
  [ ! "$here" -ef "$programs/$revision" ] || return 0
  is_complete "$programs/$revision" 2>/dev/null || return 1
  # Links have no checksums.
  (cd "$here" && find . -type l) | while IFS= read -r link; do [ -L "$programs/$revision/$link" ] || exit 1; done
}

copy_programs() {
  ! is_copied || return 0
  echo "Copying the programs to $programs/$revision"
  is_complete "$here" || fail "files in $here are damaged or missing. Unpack the archive again."
  rm -rf "$programs"/.new-*
  if [ -z "$packaged" ] || ! cp -al "$here" "$programs/.new-$revision" 2>/dev/null; then
    rm -rf "$programs/.new-$revision"
    if ! cp -R --preserve=mode,timestamps,links "$here" "$programs/.new-$revision"; then
      rm -rf "$programs/.new-$revision"
      fail "the programs cannot be copied to $programs for the reason above."
    fi
  fi
  # The umask of the person who unpacked the archive may have been different.
  chmod -R u=rwX,go=rX "$programs/.new-$revision"
  [ ! -e "$missing" ] || download "$programs/.new-$revision"
  # The name must not be on the disk before the files are.
  sync -f "$programs"
  [ ! -d "$programs/$revision" ] || mv -T "$programs/$revision" "$programs/.new-damaged"
  mv -T "$programs/.new-$revision" "$programs/$revision"
  rm -rf "$programs/.new-damaged"
}

# Makes the release $1 the one that the next start of k8sd uses.
select_release() {
  ln -sfn "$1" "$programs/.current"
  mv -T "$programs/.current" "$programs/current"
  cp "$programs/current/systemd/k8sd.service" "$units/k8sd.service.new"
  mv "$units/k8sd.service.new" "$units/k8sd.service"
  # In the build of a container image, this command fails.
  [ ! -d "$root/run/systemd/system" ] || systemctl daemon-reload
  systemctl enable --quiet k8sd
}

# Makes the release $1 the one in use.
use() {
  select_release "$1"
  # Also sets the counter of restarts to 0, which 'answers' reads.
  systemctl reset-failed k8sd 2>/dev/null || :
  # On some machines, systemd waits for ever for network-online.target.
  systemctl restart k8sd --job-mode=ignore-dependencies || :
}

# The other releases, and the hidden directories of an installation. Users may keep their own directories beside them.
old_releases() {
  for old in "$programs"/.new-* "$copy" "$programs"/*; do
    [ -d "$old" ] && [ ! -L "$old" ] && [ "$old" != "$programs/$revision" ] || continue
    case ${old##*/} in .* | copied) ;; *) [ -e "$old/release" ] || [ -z "$(ls -A "$old")" ] || continue ;; esac
    echo "$old"
  done
}

# Hides the release first, because a half deleted one cannot be recognised.
delete_release() {
  if [ "$1" != "$programs/.new-old" ]; then
    rm -rf "$programs/.new-old"
    [ ! -e "$1" ] || mv -T "$1" "$programs/.new-old"
  fi
  rm -rf "$programs/.new-old"
}

# The release before this one, which can be used again.
release_before() {
  old_releases | sed 's|.*/||; /^\./d' | tail -n 1
}

# The units that k8sd has created for the programs of the node.
services() {
  grep -ls '^ExecStart=/snap/k8s/current/bin/run-service ' "$units"/k8s-*.service | sed 's|.*/||' || :
}

# A newer release may change the schema of k8sd's database at its start. The release before it cannot read the database then.
save_database() {
  # After an interrupted return, the copy may be the only database that the release before can read.
  [ ! -e "$copy/returning" ] || answers || return 0
  systemctl stop "$daemon" || :
  rm -rf "$copy" && mkdir -m 700 "$copy" || return 1
  for file in "$state"/node.db*; do [ ! -e "$file" ] || cp -p "$file" "$copy/" || return 1; done
  # The copy has to survive a power failure.
  sync -f "$copy"
}

restore_database() {
  [ -e "$copy/node.db" ] || return 1
  systemctl stop "$daemon" || :
  cp -p "$copy/node.db" "$state/.node.db" && rm -f "$state"/node.db-* && mv "$state/.node.db" "$state/node.db" || return 1
  # The release before may not keep this copy of the database's rows up to date.
  rm -f "$state/spare/record.json"
  for file in "$copy"/node.db-*; do [ ! -e "$file" ] || cp -p "$file" "$state/" || return 1; done
}

# Returns to the release $before.
go_back() {
  [ ! -d "$copy" ] || { touch "$copy/returning" && sync "$copy"; }
  use "$before" || return 1
  answers && return 0
  restore_database || return 1
  use "$before"
  answers
}

# Copies this release and starts nothing, so that 'k8s upgrade' can install it when it is the turn of this node.
stage() {
  [ -L "$programs/current" ] || fail "there is no k8sd to upgrade. Use '$0' without --stage."
  used=$(readlink "$programs/current")
  [ "$used" != "$revision" ] || fail "this release is in use already."
  # Only one release waits.
  old_releases | while IFS= read -r old; do
    case ${old##*/} in "$used" | .*) ;; *) delete_release "$old" ;; esac
  done
  copy_programs
  say_staged
}

say_staged() {
  # shellcheck disable=SC2154 # the file "release" sets version
  echo "k8sd $version waits on this machine. When it is on all nodes, run 'sudo k8s upgrade plan' on a control plane."
}

# Whether this release has an older Kubernetes or etcd than the release $before, which may not read the data.
is_older() {
  for program in kubelet etcd; do
    old=$("$programs/$before/bin/$program" --version 2>/dev/null | head -n 1)
    new=$("$SNAP/bin/$program" --version 2>/dev/null | head -n 1)
    [ "$(printf '%s\n' "$old" "$new" | sort -V | tail -n 1)" = "$new" ] || return 0
  done
  return 1
}

# Only a running node shows whether older programs can read its data.
refuse_downgrade_while_stopped() {
  is_older || return 0
  "$programs/current/bin/k8s" status --timeout 5s 2>&1 | grep -q "stopped with 'k8s stop'" || return 0
  delete_release "$programs/$revision"
  fail "this release has an older Kubernetes or etcd, and the node is stopped. Run 'sudo k8s start', then repeat this command."
}

restart_programs() {
  # shellcheck disable=SC2046 # a list of names
  [ -z "$(services)" ] || systemctl try-restart $(services)
}

# Waits up to $1 seconds until the node has been ready for 15 seconds. $reason says what is missing.
settles() {
  end=$(($(date +%s) + $1))
  looks=0
  until [ "$looks" = 4 ]; do
    if reason=$("$programs/current/bin/k8s" status --wait-ready --timeout 5s --state-dir "$state" 2>&1 >/dev/null); then
      looks=$((looks + 1))
    elif [ "$(date +%s)" -lt "$end" ]; then
      looks=0
    else
      reason=${reason##*The error was: }
      return 1
    fi
    sleep 5
  done
}

# Returns to the release before when the node does not get ready with this one.
require_ready() {
  echo "Waiting until the node is ready"
  # Tests have less time.
  settles "${K8SD_READY_SECONDS:-600}" && return 0
  why=$reason
  before=${before:-$(release_before)}
  [ -n "$before" ] || fail "the node is not ready with k8sd $version: $why"
  go_back || fail "the node is not ready with k8sd $version: $why. The release before it, $before, does not start."
  restart_programs || :
  rm -rf "$copy"
  settles 300 && fail "the node is not ready with k8sd $version: $why. The release before it, $before, runs again."
  # A newer datastore may have changed the format of its data, which only this release reads.
  then=$reason
  use "$revision" || fail "the node is ready neither with k8sd $version nor with the release before, $before: $then"
  answers && restart_programs || :
  fail "the node is not ready with k8sd $version: $why. Neither was it with the release before, $before: $then. It has k8sd $version again."
}

# Waits until the daemon answers. A daemon that ends again and again never will.
answers() {
  tries=0
  until ask; do
    tries=$((tries + 1))
    restarts=$(systemctl show --property=NRestarts --value "$daemon")
    if [ "$tries" -gt 240 ] || [ "${restarts:-0}" -ge 5 ]; then return 1; fi
    sleep 0.5
  done
}

ask() {
  "$SNAP/bin/node" -e '
    const end = (code) => process.exit(code);
    require("node:http")
      .get({ socketPath: process.argv[1], path: "/core/1.0/ready" }, ({ statusCode }) => end(statusCode === 200 ? 0 : 1))
      .on("error", () => end(1));
  ' "$state/control.socket"
}

# Keeps other installations from changing the directory $1 until this one ends.
lock() {
  exec 9<"$1"
  # A turn waits, because its failure would end the upgrade of the cluster.
  wait=0
  [ -z "$turn" ] || wait=300
  flock -w "$wait" 9 || fail "another installation is running. Wait for its end."
}

# Sets $state to the directory of k8sd's database and socket.
find_state() {
  state=$(sed -n 's/^--state-dir[= ]"\{0,1\}\([^"]*\).*/\1/p' "$common/args/k8sd" | sed "s|\${SNAP_COMMON}|$common|")
  state=${state:-$common/var/lib/k8sd/state}
}

main() {
  only_check=
  only_stage=
  # Set by k8sd for an upgrade of the whole cluster.
  turn=
  mirror=
  while [ $# -gt 0 ]; do
    case $1 in
      --check) only_check=yes ;;
      --stage) only_stage=yes ;;
      --turn) turn=yes ;;
      --mirror=?*) mirror=${1#*=} ;;
      --mirror)
        [ -n "${2-}" ] || { usage >&2 && exit 2; }
        mirror=$2
        shift
        ;;
      -h | --help) usage && exit 0 ;;
      *) usage >&2 && exit 2 ;;
    esac
    shift
  done
  [ -r "$here/release" ] || fail "$here/release is missing. Unpack the archive again."
  # shellcheck source=/dev/null
  . "$here/release"
  # shellcheck source=move-directories.sh
  . "$here/move-directories.sh"

  commands=$(command_directory)
  check_machine
  [ "$problems" = 0 ] || exit 1
  if [ -n "$only_check" ]; then
    echo "k8sd $version can be installed on this machine."
    "$here/bin/k8sd" x-check
    exit
  fi

  umask 022
  create_directories
  lock "$programs"
  # With this file, a package that upgrades itself waits for 'k8s upgrade' too.
  if [ -z "$turn" ] && [ -e "$programs/hold" ] && [ -L "$programs/current" ]; then
    [ "$(readlink "$programs/current")" = "$revision" ] || only_stage=yes
  fi
  if [ -n "$only_stage" ]; then
    stage
    exit
  fi

  # Earlier instructions created a directory instead of the link.
  if [ -d "$programs/current" ] && [ ! -L "$programs/current" ]; then
    mv -T "$programs/current" "$programs/copied"
    ln -s copied "$programs/current"
  fi
  before=$(readlink "$programs/current") || before=
  copy_programs
  export SNAP="$programs/$revision" SNAP_COMMON="$common"
  [ -z "$before" ] || [ "$before" = "$revision" ] || refuse_downgrade_while_stopped
  "$SNAP/hooks/post-refresh" || exit 1
  "$SNAP/hooks/install"
  move_directories
  find_state
  if [ -d "$SNAP/images" ]; then
    mkdir -p "$common/images"
    cp -lf "$SNAP"/images/*.tar "$common/images/" 2>/dev/null || cp -f "$SNAP"/images/*.tar "$common/images/"
  fi
  if [ -z "$packaged" ]; then
    # The command of the npm package calls this one.
    case $commands$(readlink "$commands/k8s") in '' | */node_modules/k8sd/*) ;; *) link bin/k8s "$commands/k8s" ;; esac
    link completion/bash "$shares/bash-completion/completions/k8s"
    link completion/zsh "$shares/zsh/site-functions/_k8s"
    link completion/fish "$shares/fish/vendor_completions.d/k8s.fish"
  fi

  if [ ! -d "$root/run/systemd/system" ]; then
    select_release "$revision"
    old_releases | while IFS= read -r old; do delete_release "$old"; done
    echo "k8sd $version is installed, and starts with systemd."
    exit
  fi

  echo "Starting k8sd $version"
  if [ "$before" = "$revision" ]; then
    before=
    # An upgrade that was interrupted before k8sd answered can still go back.
    ask || before=$(release_before)
  elif [ -n "$before" ] && ! save_database; then
    systemctl start k8sd || :
    fail "the database of k8sd cannot be copied to $programs. The release before, $before, runs again."
  fi
  use "$revision"
  if ! answers; then
    journalctl --no-pager --lines=10 --output=cat --unit=k8sd >&2 || :
    [ -n "$before" ] || fail "k8sd does not start. See 'journalctl -u k8sd', then repeat this command."
    go_back ||
      fail "neither k8sd $version nor the release before it, $before, starts. See 'journalctl -u k8sd', then repeat this command."
    delete_release "$programs/$revision"
    rm -rf "$copy"
    fail "k8sd $version does not start. The release before it, $before, runs again."
  fi
  doubtful=$turn
  # Also after an upgrade that was interrupted here.
  if [ -n "$(old_releases)" ] && [ -n "$(services)" ]; then
    echo "Restarting the programs of Kubernetes. Containers keep running."
    restart_programs || doubtful=yes
  fi
  if [ -n "$doubtful" ]; then
    require_ready
  elif [ -n "$before" ] && "$SNAP/bin/k8s" local-node-status >/dev/null 2>&1 && is_older; then
    require_ready
  fi
  old_releases | while IFS= read -r old; do delete_release "$old"; done

  echo "k8sd $version is installed."
  command=k8s
  if [ -z "$packaged$commands" ]; then
    command=/snap/k8s/current/bin/k8s
    echo "Its command is $command, because sudo searches no directory that can be written."
  fi
  if ! "$SNAP/bin/k8s" local-node-status >/dev/null 2>&1; then
    "$SNAP/bin/k8sd" x-check || :
    echo "Create a cluster with 'sudo $command bootstrap', or join one with 'sudo $command join-cluster TOKEN'."
  fi
}

# shellcheck source=/dev/null
[ ! -e "$here/meta/snap.yaml" ] || . "$here/install-snap.sh"
main "$@"
