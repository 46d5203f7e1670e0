#!/bin/sh
# Separates k8sd's files in $SNAP_COMMON from those of users, such as volumes and snapshots, which may be in any directory.
#
#   node-data.sh delete            deletes k8sd's files, and lists the others
#   node-data.sh rescue DIRECTORY  moves the others there, before snapd deletes everything
set -u
export LC_ALL=C

action=$1
refuge=${2-}
common=$(cd "$SNAP_COMMON" 2>/dev/null && pwd -P) || exit 0
# findmnt would escape letters that the locale lacks.
mounts="
$(cut -d ' ' -f 5 /proc/self/mountinfo | sed 's/\\040/ /g; s/\\011/\t/g; s/\\134/\\/g')
"
result=0

is_mounted() {
  case $mounts in *"
$common/$1
"*) return 0 ;; esac
  return 1
}

has_mounts() {
  case $mounts in *"
$common/$1/"*) return 0 ;; esac
  return 1
}

# The functions below take paths relative to $SNAP_COMMON. packages/k8sd/src/core/host/node-directories.ts has the same rules.

# k8sd creates these directories, and users may put their files there too.
is_shared() {
  case $1 in
    args | args/conf.d | etc | images | layers | lock | var | var/lib | var/log | var/log/audit) ;;
    var/lib/etcd | var/lib/k8s-datastore | var/lib/k8sd | var/lib/k8sd/dns | var/lib/k8sd/state) ;;
    var/lib/k8s-datastore.before-epoch-*/*) false ;;
    var/lib/k8s-datastore.before-epoch-*) ;;
    etc/*) [ -d "$SNAP/$1" ] ;;
    *) false ;;
  esac
}

is_own_directory() {
  case $1 in
    releases | images/shared | lock/applied-args | lock/started-args | lock/processes | var/log/services) ;;
    var/lib/etcd/data | var/lib/etcd/migration | var/lib/etcd/recovery | var/lib/etcd/before-epoch-* | var/lib/etcd/damaged-*) ;;
    var/lib/k8s-datastore*/snapshot-?????? | var/lib/k8s-datastore*/before-epoch-*) ;;
    var/lib/k8sd/state/spare | var/lib/k8sd/state/snapshot-trial | var/lib/k8sd/state/.s??????) ;;
    *) false ;;
  esac
}

is_own_file() {
  case $1 in
    *.k8s-snapshot | */local.key) false ;;
    node-token | .node-token.tmp | args/.*.tmp | args/conf.d/.*.tmp | args/k8sd.new | layers/001-k8s.yaml) ;;
    args/conf.d/auth-token-webhook.conf | args/conf.d/authorization.yaml | args/conf.d/authorization-webhook.conf) ;;
    args/conf.d/k8sd-authentication.yaml | var/lib/k8sd/state/encryption-config.yaml) ;;
    args/conf.d/kubelet.yaml | args/conf.d/k8s-apiserver-proxy.json) ;;
    args/conf.d/k8sd-audit-policy.yaml | var/log/audit/audit.log | var/log/audit/audit-*.log) ;;
    # The installation copied these, and users may have changed them since.
    etc/* | images/*) cmp -s "$SNAP/$1" "$common/$1" ;;
    args/*.* | *.yaml | *.yml) false ;;
    args/k8s* | args/kube* | args/etcd | args/containerd | args/*-env | lock/*) ;;
    var/lib/k8s-datastore*/datastore.db | var/lib/k8s-datastore*/datastore.db-wal | var/lib/k8s-datastore*/datastore.db-shm) ;;
    var/lib/k8s-datastore*/datastore.db-journal | var/lib/k8s-datastore*/datastore.db.wal-size) ;;
    var/lib/k8s-datastore*/datastore.db.vacuum) ;;
    var/lib/k8s-datastore*/datastore.db.lock | var/lib/k8s-datastore*/datastore.db.lock-journal) ;;
    var/lib/k8sd/dns/* | var/lib/k8sd/state/*) ;;
    *) false ;;
  esac
}

own() {
  [ "$action" != delete ] || rm -rf "${common:?}/$1" || result=1
}

other() {
  if [ "$action" = rescue ]; then
    # Such as the mount point of a disk.
    ! rmdir "$common/$1" 2>/dev/null || return 0
    if (umask 077 && mkdir -p "$(dirname "$refuge/$1")") && mv -T "$common/$1" "$refuge/$1"; then
      echo "$SNAP_COMMON/$1 is now $refuge/$1, because k8sd did not create it."
    else
      result=1
    fi
    return
  fi
  case $1 in
    snapshots) what="Snapshots of the cluster" ;;
    rawfile-storage) what="Volumes of Pods" ;;
    *) echo "$SNAP_COMMON/$1 stays, because k8sd did not create it." && return ;;
  esac
  rmdir "$common/$1" 2>/dev/null || echo "$what stay in $SNAP_COMMON/$1. Delete them if you do not need them."
}

# Sorts the content of the directory $1, which ends with a slash unless it is empty. With $2, all of it is k8sd's except for disks.
sort_out() {
  for path in "$common/$1"* "$common/$1".[!.]* "$common/$1"..?*; do
    [ -e "$path" ] || [ -L "$path" ] || continue
    name=${path#"$common"/}
    if [ "$name" = lost+found ]; then
      :
    elif is_mounted "$name"; then
      echo "A disk stays mounted at $SNAP_COMMON/$name. Unmount it if you do not need it."
    elif [ -L "$path" ] || [ ! -d "$path" ]; then
      if [ -n "$2" ] || { [ ! -d "$path" ] && is_own_file "$name"; }; then own "$name"; else other "$name"; fi
    elif [ -n "$2" ] || is_own_directory "$name"; then
      if has_mounts "$name"; then sort_out "$name/" all; else own "$name"; fi
    elif is_shared "$name"; then
      sort_out "$name/" ""
    else
      ! has_mounts "$name" || printf '%s' "$mounts" | grep -F "$path/" | while IFS= read -r mount; do
        echo "A disk stays mounted at $SNAP_COMMON/${mount#"$common"/}. Unmount it if you do not need it."
      done
      other "$name"
    fi
  done
  [ "$action" != delete ] || [ -z "$1" ] || rmdir "$common/$1" 2>/dev/null || :
}

sort_out "" ""
exit "$result"
