# The part of install.sh that keeps the programs in /opt/k8sd and the data in /var/lib/k8sd, because 'apt purge snapd' deletes
# /snap and /var/snap with everything in them. /snap/k8s and /var/snap/k8s are links, which rm does not follow.
#
# A directory moves with one rename, so open files, volumes of running Pods and the disks below it move with it.
# shellcheck shell=sh disable=SC2154 # variables of install.sh

data=${common%/*}
real_programs=$root/opt/k8sd
real_data=$root/var/lib/k8sd
restore_links=$root/etc/k8sd/restore-links.sh
# Tells restore-links.sh which directory has the node's data.
data_mark=.k8sd-data

# True when a disk is mounted at the path $1. With a slash at its end, below it.
has_disk() {
  case $1 in */) after=/ ;; *) after=' ' ;; esac
  cut -d ' ' -f 5,6 /proc/self/mountinfo | sed 's/^/ /' | grep -qF " $(realpath -m "$1")$after"
}

has_files() {
  [ -n "$(find "$1/" -name lost+found -prune -o ! -type d -print -quit 2>/dev/null)" ]
}

# Prints why the programs cannot be in /opt/k8sd.
programs_obstacle() {
  if has_disk "$programs" || has_disk "$programs/"; then
    echo "a disk is mounted there"
  elif has_files "$real_programs" && [ ! -e "$real_programs/directories" ] && [ ! -e "$real_programs/current/release" ]; then
    echo "$real_programs has other files"
  elif ! can_write "$real_programs" || is_noexec "$real_programs"; then
    echo "programs cannot be installed in $real_programs"
  fi
}

# Prints why the data cannot be in /var/lib/k8sd.
data_obstacle() {
  if has_disk "$data" || has_disk "${data%/*}"; then
    echo "it is on a disk of its own"
  elif ! can_write "$real_data"; then
    echo "$real_data cannot be written"
  elif unit=$(grep -ls '^Where=/var/snap/k8s/' "$units"/*mount) || [ -n "$unit" ]; then
    # systemd mounts nothing through a link.
    echo "$(echo "$unit" | head -n 1) mounts a disk there"
  elif grep -Eqs '^[^#]*[[:space:]]/var/snap/k8s/' "$root/etc/fstab" && has_disk "$root/var"; then
    # It resolves the links in fstab before it has mounted /var.
    echo "/etc/fstab names a directory there, and /var is a disk of its own"
  fi
}

# The directories on whose disks an installation needs room.
programs_place() {
  if [ -e "$programs" ] || [ -n "$(programs_obstacle)" ]; then echo "$programs"; else echo "$real_programs"; fi
}

data_place() {
  if has_files "$data" || [ -n "$(data_obstacle)" ]; then echo "$common"; else echo "$real_data/common"; fi
}

# Creates the directories of a first installation in their places, and restores missing links of an earlier one.
create_directories() {
  sh "$here/restore-links.sh"
  if [ ! -e "$programs" ] && [ -z "$(programs_obstacle)" ]; then
    new_parent=$([ -d "${real_programs%/*}" ] || echo "${real_programs%/*}")
    mkdir -p "$real_programs" "${programs%/*}"
    ln -srfT "$real_programs" "$programs"
    [ -z "$new_parent" ] || echo "$new_parent" >>"$programs/directories"
  fi
  mkdir -p "$programs"
  if [ ! -e "$data" ] && [ ! -L "$data" ] && [ -z "$(data_obstacle)" ]; then
    make_directory "${real_data%/*}"
    mkdir -p "$real_data" "${data%/*}"
    ln -srT "$real_data" "$data"
  fi
  mkdir -p "$common"
}

# Replaces the file $1 with the standard input.
write_file() {
  mkdir -p "${1%/*}"
  cat >"$1.new"
  sync "$1.new"
  mv "$1.new" "$1"
}

# Lets the services named $1 wait for the links, and for the disk at the directory $2 of the data: RequiresMountsFor does not follow
# links. A drop-in also applies to the units of an earlier release after a rollback.
drop_in() {
  write_file "$units/$1.service.d/k8sd-links.conf" <<UNIT
[Unit]
After=k8sd-links.service
RequiresMountsFor=/opt/k8sd /var/lib/k8sd/common$2
UNIT
}

install_link_units() {
  write_file "$restore_links" <"$here/restore-links.sh"
  write_file "$units/k8sd-links.service" <<'UNIT'
[Unit]
Description=Links from /snap and /var/snap to the directories of k8sd
ConditionPathExists=/etc/systemd/system/k8sd.service
RequiresMountsFor=/snap /var/snap/k8s/common /opt/k8sd /var/lib/k8sd
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=/bin/sh /etc/k8sd/restore-links.sh
TimeoutStartSec=120

[Install]
WantedBy=multi-user.target k8sd.service
UNIT
  write_file "$units/k8sd-links.path" <<'UNIT'
[Unit]
Description=Watch on the links to the directories of k8sd

[Path]
PathChanged=/snap
PathChanged=/var/snap

[Install]
WantedBy=multi-user.target k8sd.service
UNIT
  drop_in k8s- ""
  drop_in k8sd /var/lib/k8sd/state
  drop_in k8s-etcd /var/lib/etcd
  drop_in k8s-k8s-datastore /var/lib/k8s-datastore
  systemctl enable --quiet k8sd-links.service k8sd-links.path
  [ ! -d "$root/run/systemd/system" ] || systemctl start k8sd-links.path
}

# Renames the directory $1 to $2, and links $1 to $3. One process does both, so that the path is missing only for microseconds.
# Unlike mv, it never copies to another file system.
replace_by_link() {
  "$programs/$revision/bin/node" -e '
    const { renameSync, symlinkSync } = require("node:fs");
    const [from, to, target] = process.argv.slice(1);
    renameSync(from, to);
    symlinkSync(target, from);
  ' "$1" "$(realpath -m "$2")" "$(realpath -m --relative-to="${1%/*}" "$3")" 2>/dev/null || sh "$restore_links"
  [ -L "$1" ] && sync -f "$3"
}

# Moves the directory $1 to $2, where at most empty directories may be.
move_directory() {
  make_directory "${2%/*}"
  if [ -d "$2" ] && ! has_files "$2" && ! has_disk "$2/"; then find "$2/" -mindepth 1 -depth -type d ! -name lost+found -delete || :; fi
  replace_by_link "$1" "$2" "$2"
}

# Programs do not change, so they can be copied to another file system while they run.
copy_to_other_disk() {
  place=$(existing "$real_programs")
  # kubelet evicts Pods when less than 1 GiB is free.
  [ "$(df -Pk "$place" | awk 'NR == 2 { print $4 }')" -gt $(($(du -sk "$programs" | cut -f1) + 1048576)) ] || return 1
  # The first file marks an unfinished copy as k8sd's.
  mkdir -p "$real_programs" && touch "$real_programs/directories" &&
    cp -a --remove-destination "$programs/." "$real_programs/" && sync -f "$real_programs" &&
    replace_by_link "$programs" "$programs.moved" "$real_programs"
}

move_programs() {
  obstacle=$(programs_obstacle)
  if [ -z "$obstacle" ] && ! move_directory "$programs" "$real_programs"; then
    copy_to_other_disk || obstacle="they cannot be copied to $real_programs, which needs 1 GiB more than their size"
    # The copy has no lock yet.
    [ -n "$obstacle" ] || lock "$programs"
  fi
  [ -z "$obstacle" ] || warn_of_purge "$programs" "$obstacle"
}

move_data() {
  obstacle=$(data_obstacle)
  if [ -z "$obstacle" ] && has_files "$real_data"; then obstacle="$real_data has other files"; fi
  [ -n "$obstacle" ] || move_directory "$data" "$real_data" || obstacle="$real_data is on another file system"
  [ -z "$obstacle" ] || warn_of_purge "$data" "$obstacle"
}

warn_of_purge() {
  echo "Warning: 'apt purge snapd' would delete $1. It cannot move, because $2. See \"Directories\" in docs/install.md."
}

# An administrator's link at $1 leads to a safe place already. A link at $2 remembers it.
remember_link() {
  [ -e "$2" ] || [ -L "$2" ] || ! can_write "$2" || { make_directory "${2%/*}" && ln -srT "$1" "$2"; }
}

# The units come first: after a kill or a power failure between a rename and its link, they create the link.
move_directories() {
  install_link_units
  touch "$data/$data_mark" && sync -f "$data"
  if [ -L "$programs" ]; then remember_link "$programs" "$real_programs"; else move_programs; fi
  rm -rf "$programs.moved"
  if [ -L "$data" ]; then remember_link "$data" "$real_data"; else move_data; fi
}
