#!/bin/sh
# Brings back the links /snap/k8s and /var/snap/k8s, which 'apt purge snapd' deletes. install.sh copies this file to /etc/k8sd,
# and k8sd-links.service runs it at each boot and after each change in /snap or /var/snap.
set -u

root=${DPKG_ROOT-}

# Prints the mount points below the directory $1, relative to it, parents first.
mounts_below() {
  place=$(realpath "$1")
  cut -d ' ' -f 5 /proc/self/mountinfo | LC_ALL=C sed 's/\\040/ /g; s/\\011/\t/g; s/\\134/\\/g' | LC_ALL=C sort -u |
    while IFS= read -r mount; do
      case $mount in "$place"/*) printf '%s\n' "${mount#"$place"/}" ;; esac
    done
}

# A link that returns before 'rm -rf' has removed its directory would make the purge fail.
await_removal() {
  tries=0
  while [ "$tries" -lt 30 ] && [ -d "${1%/*}" ] && [ ! -e "$1" ]; do
    tries=$((tries + 1))
    sleep 0.1
  done
}

# Handles the directory $2, which kubelet or a mount created in the place of the link $1.
take_over() {
  disks=$(mounts_below "$2")
  if [ -n "$disks" ]; then
    printf '%s\n' "$disks" | while IFS= read -r disk; do
      mkdir -p "$1/$disk" && mount --bind "$2/$disk" "$1/$disk" || exit 1
    done || return 1
    printf '%s\n' "$disks" | tac | while IFS= read -r disk; do umount --lazy "$2/$disk" || exit 1; done || return 1
    systemctl daemon-reload
  fi
  find "$2" -depth -type d -empty -delete
  [ -e "$2" ] || return 0
  echo "Files that were written while $1 was missing are in $2."
  # The node's services may have opened those files.
  grep -ls '^ExecStart=/snap/k8s/current/bin/run-service ' "$root"/etc/systemd/system/k8s*.service | sed 's|.*/||' |
    xargs -r systemctl try-restart --no-block
}

# Links $1 to the directory $2 if that has the file $3. A directory at $1 stays if it has that file or $4: it is in use.
restore() {
  [ -e "$2/$3" ] || return 1
  await_removal "$1"
  [ ! -L "$1" ] && [ ! -e "$1/$3" ] && [ ! -e "$1/${4-$3}" ] || return 1
  aside=$1.replaced-$(date +%s%N)
  [ ! -e "$1" ] || mv -T "$1" "$aside" || return 1
  mkdir -p "${1%/*}" && ln -srT "$2" "$1" && echo "Linked $1 to $2."
  [ ! -e "$aside" ] || take_over "$1" "$aside" || echo "Cannot move the disks in $aside to $1. Restart the machine." >&2
}

umask 022
# systemd does not watch the directories while this script runs, so it looks again after each repair.
for _pass in $(seq 10); do
  repaired=
  # No program may start without its data.
  ! restore "$root/var/snap/k8s" "$root/var/lib/k8sd" .k8sd-data common/args/k8sd || repaired=yes
  ! restore "$root/snap/k8s" "$root/opt/k8sd" current/release || repaired=yes
  [ -n "$repaired" ] || exit 0
  sleep 0.2
done
