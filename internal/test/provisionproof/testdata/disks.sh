# Functions for the machine of TestVMReplaceOnRealDisks. The caller sets uuid, and encrypted to 0 or 1.
data=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_S00101
new=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_S00102
db=/dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_S00103

data_device() { echo "/sys/block/$(basename "$(realpath $data)")/device"; }

empty_disks() {
  umount --quiet /var/lib/ceph/osd/* || true
  [ ! -e $data ] || echo running >"$(data_device)/state"
  for host in /sys/bus/virtio/devices/*/host*/scsi_host/*; do echo '0 1 0' >"$host/scan"; done
  udevadm settle
  dmsetup remove_all # after the scan: udev activates the volumes of a disk that comes back
  udevadm settle
  rm -rf /dev/ceph-*
  for disk in $(realpath $data $new $db); do blkdiscard --force "$disk"; done
  udevadm settle
}

# partitions DISK TYPE: two of 70 GiB.
partitions() {
  sgdisk -n 1:0:+70G -n 2:0:+70G -t "1:$2" -t "2:$2" "$1"
  udevadm settle
}

# volume GROUP KIND SIZE: a volume with the name, the tags and the mapping that ceph-volume gives it.
volume() {
  local name=osd-$2-$uuid tags=() tag
  for tag in "osd_id=${id:-0}" "osd_fsid=$uuid" "type=$2" "encrypted=$encrypted" cluster_name=ceph; do tags+=(--addtag "ceph.$tag"); done
  lvcreate --yes "$3" --name "$name" "${tags[@]}" "$1"
  if [ "$encrypted" = 1 ]; then
    echo key | cryptsetup luksFormat --batch-mode --type luks1 --pbkdf-force-iterations 1000 "/dev/$1/$name"
    echo key | cryptsetup open "/dev/$1/$name" $(lvs --noheadings --options lv_uuid "$1/$name")
  fi
}

# data_on DEVICE [SIZE]
data_on() {
  vgcreate "ceph-$uuid" "$1"
  volume "ceph-$uuid" block "${2:--l100%FREE}"
  mount --mkdir -t tmpfs osd /var/lib/ceph/osd/ceph-0
}

# db_on DEVICE
db_on() {
  vgcreate ceph-db "$1"
  volume ceph-db db -L60G
}

# neighbour GROUP KIND: a volume of another OSD, which fills the group.
neighbour() { id=9 uuid=neighbour encrypted=0 volume "$1" "$2" -l100%FREE; }

# die takes the data disk from the kernel. Its mappings stay.
die() { echo 1 >"$(data_device)/delete"; }

# hang leaves the data disk in the node, but each access fails.
hang() { echo offline >"$(data_device)/state"; }

# writes counts the sectors that were written to each disk.
writes() { awk '{print $7}' $(realpath $data $new $db | sed 's|/dev\(.*\)|/sys/block\1/stat|'); }
