# The part of install.sh for the snap, whose programs snapd installs:  sudo /snap/k8s/current/install.sh --stage FILE
#
# A waiting snap is unpacked, so that k8sd can ask its programs before the upgrade. In the node's turn, snapd installs the file.
# shellcheck shell=sh disable=SC2034,SC2154 # variables of install.sh

daemon=snap.k8s.k8sd
waiting=$common/releases
copy=$here/.database

usage() {
  cat <<'TEXT'
Usage: sudo /snap/k8s/current/install.sh --stage FILE

Lets another snap of k8s wait on this machine for 'k8s upgrade'. The assertions that 'snap download' puts beside FILE are used.
TEXT
}

# The revision of the release in the directory $1. snapd's own revisions differ between machines.
revision_in() {
  sed -n 's/^revision=//p' "$1/release" 2>/dev/null || :
}

stage() {
  [ -f "$1" ] || fail "$1 is no file. Name the file of the snap, such as k8s_${version}_amd64.snap."
  # The file, its programs, and the copy that snapd makes. kubelet evicts Pods when less than 1 GiB is free.
  check_disk "$common" $(($(du -Lk "$1" | cut -f1) * 5 / 1024 + 1024))
  [ "$problems" = 0 ] || exit 1
  new=$waiting/.new
  trap 'rm -rf "$new"' EXIT
  rm -rf "$new"
  echo "Unpacking $1"
  unsquashfs -no-progress -dest "$new" "$1" >/dev/null || fail "$1 cannot be unpacked for the reason above. Copy the snap again."
  [ -e "$new/install-snap.sh" ] || fail "$1 is no snap of k8s that 'k8s upgrade' can install. Use a later release."
  [ "$(revision_in "$new")" != "$(revision_in "$programs/current")" ] || fail "this release is in use already."
  # shellcheck source=/dev/null
  . "$new/release"
  [ "$(uname -m)" = "$machine" ] || fail "$1 is for $machine. Get the snap for $(uname -m)."
  cp "$1" "$new/k8s.snap"
  if [ -e "${1%.snap}.assert" ]; then
    snap ack "${1%.snap}.assert" || fail "snapd refuses ${1%.snap}.assert for the reason above. Download the snap again."
    : >"$new/signed"
  fi
  # Only one release waits, and its name must not be on the disk before its files are.
  rm -rf "${waiting:?}"/*
  sync -f "$waiting"
  mv -T "$new" "$waiting/$revision"
  say_staged
}

# Runs a command of snap, after other changes of this snap. A running 'k8s upgrade apply' is no reason to wait.
change() {
  tries=0
  until refusal=$(snap "$@" --ignore-running --classic 2>&1); do
    refusal=$(printf '%s' "$refusal" | tr -s '\n ' ' ')
    echo "$refusal" >&2
    tries=$((tries + 1))
    case $refusal in *"in progress"*) [ "$tries" -lt 120 ] || return 1 ;; *) return 1 ;; esac
    sleep 5
  done
}

# Makes $1 the release in use: this one, or a revision of snapd.
use() {
  if [ "$1" != "$revision" ]; then
    # 'snap revert' ignores --ignore-running. This needs no store either.
    [ "$(readlink "$programs/current")" = "$1" ] || change refresh --revision "$1" k8s || return 1
  elif [ "$(revision_in "$programs/current")" != "$revision" ]; then
    trust=--dangerous
    [ ! -e "$here/signed" ] || trust=
    # shellcheck disable=SC2086 # no argument when it is empty
    change install $trust "$here/k8s.snap" || return 1
  fi
  systemctl reset-failed "$daemon" 2>/dev/null || :
  systemctl start "$daemon" || :
}

# snapd restarts them with each change.
restart_programs() { :; }

# Returns to the release before, for the reason $1.
give_up() {
  go_back || fail "$1. The release before it, $before, does not start. See 'snap changes' and 'journalctl -u $daemon'."
  rm -rf "$copy" "$here/before"
  fail "$1. The release before it, $before, runs again."
}

take_turn() {
  export SNAP="$here" SNAP_COMMON="$common"
  find_state
  # After a power failure, snapd continues its change.
  for kind in install refresh; do timeout 600 snap watch --last="$kind?" >/dev/null 2>&1 || :; done
  if [ "$(revision_in "$programs/current")" != "$revision" ]; then
    readlink "$programs/current" >"$here/before"
    if ! save_database; then
      systemctl start "$daemon" || :
      fail "the database of k8sd cannot be copied to $waiting. The release before runs again."
    fi
  fi
  # Without this file, a person has installed the snap.
  if [ -e "$here/before" ]; then
    before=$(cat "$here/before")
    use "$revision" || give_up "snapd refuses k8sd $version: $refusal"
    answers || give_up "k8sd $version does not start"
    require_ready
  fi
  # k8sd must not see a part of a release.
  rm "$here/release"
  rm -rf "$here"
  echo "k8sd $version is installed."
}

main() {
  case "$#${1-}" in
    2--stage | 1--turn) ;;
    1-h | 1--help) usage && exit 0 ;;
    *) usage >&2 && exit 2 ;;
  esac
  [ "$(id -u)" = 0 ] || fail "the user $(id -un) is not root. Use 'sudo $0'."
  # shellcheck source=/dev/null
  . "$here/release"
  umask 022
  mkdir -p "$waiting"
  turn=
  [ "$1" = --stage ] || turn=yes
  lock "$waiting"
  if [ -n "$turn" ]; then take_turn; else stage "$2"; fi
}
