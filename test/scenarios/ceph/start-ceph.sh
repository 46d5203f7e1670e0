#!/bin/sh
# Makes a Ceph cluster of this host: sh start-ceph.sh ADDRESS all|monitor. Its only OSD keeps the data in a sparse file.
set -eu
address=$1 name=$(hostname) fsid=$(cat /proc/sys/kernel/random/uuid)
state=/var/lib/ceph admin=/etc/ceph/ceph.client.admin.keyring
mkdir -p /etc/ceph /run/ceph /var/log/ceph "$state/mon/ceph-$name" "$state/mgr/ceph-$name" "$state/mds/ceph-$name" "$state/osd/ceph-0"
cat >/etc/ceph/ceph.conf <<END
[global]
fsid = $fsid
mon_host = [v2:$address:3300/0,v1:$address:6789/0]
mon_initial_members = $name
auth_allow_insecure_global_id_reclaim = false
osd_pool_default_size = 1
osd_pool_default_min_size = 1
osd_pool_default_pg_num = 8
osd_pool_default_pg_autoscale_mode = off
osd_crush_chooseleaf_type = 0
osd_memory_target = 939524096
bluestore_block_size = 4294967296
mon_allow_pool_size_one = true
mon_warn_on_pool_no_redundancy = false
mon_data_avail_warn = 3
mon_data_avail_crit = 1
log_to_file = true
log_to_stderr = false
setuser_match_path =
END

ceph-authtool --create-keyring /tmp/mon.keyring --gen-key -n mon. --cap mon 'allow *' >/dev/null
ceph-authtool --create-keyring "$admin" --gen-key -n client.admin \
  --cap mon 'allow *' --cap osd 'allow *' --cap mds 'allow *' --cap mgr 'allow *' >/dev/null
ceph-authtool /tmp/mon.keyring --import-keyring "$admin" >/dev/null
monmaptool --create --addv "$name" "[v2:$address:3300,v1:$address:6789]" --fsid "$fsid" /tmp/monmap >/dev/null
ceph-mon --mkfs -i "$name" --monmap /tmp/monmap --keyring /tmp/mon.keyring
ceph-mon -i "$name"
[ "$2" = all ] || exit 0

ceph auth get-or-create "mgr.$name" mon 'allow profile mgr' osd 'allow *' mds 'allow *' >"$state/mgr/ceph-$name/keyring"
ceph-mgr -i "$name"

uuid=$(cat /proc/sys/kernel/random/uuid) key=$(ceph-authtool --gen-print-key)
echo "{\"cephx_secret\": \"$key\"}" | ceph osd new "$uuid" -i - >/dev/null
ceph-authtool --create-keyring "$state/osd/ceph-0/keyring" --name osd.0 --add-key "$key" >/dev/null
ceph-osd -i 0 --mkfs --osd-uuid "$uuid"
ceph-osd -i 0

ceph auth get-or-create "mds.$name" mon 'profile mds' mgr 'profile mds' mds 'allow *' osd 'allow *' >"$state/mds/ceph-$name/keyring"
ceph-mds -i "$name"

# The manager needs some seconds to load its module for volumes.
timeout 300 sh -c 'until ceph fs volume ls >/dev/null 2>&1; do sleep 2; done'
