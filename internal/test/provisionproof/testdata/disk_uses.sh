# Functions that give the disks of diskUses their content. The caller sets uuid to that of osd.0.
d=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_
former=(--addtag ceph.osd_id=9 --addtag ceph.osd_fsid=former --addtag ceph.type=block)

# start_monitor starts a monitor that only ceph-volume uses.
start_monitor() {
  local fsid=11111111-1111-4111-8111-111111111111
  printf '%s\n' '[global]' "fsid = $fsid" 'mon_host = v2:127.0.0.1:3300' auth_{cluster,service,client}_required=none >/etc/ceph/ceph.conf
  ceph-mon --id a --mkfs --public-addr v2:127.0.0.1:3300
  ceph-mon --id a --pid-file /run/mon.pid &>/dev/null
}

# prepare_osd makes an OSD that has its DB on a partition, and stays stopped.
prepare_osd() {
  sgdisk -n 1:0:0 -t 1:F806 ${d}PLAINDB
  udevadm settle
  ceph-volume lvm prepare --osd-fsid "$uuid" --data "$(realpath ${d}OSD)" --block.db "$(realpath ${d}PLAINDB-part1)"
  kill "$(cat /run/mon.pid)"
}

format_disks() {
  sgdisk -o ${d}GPT
  sgdisk -n 1:0:0 ${d}MOUNTED
  udevadm settle
  for disk in MOUNTED-part1 FILES1 FILES2; do mkfs.ext4 -q -O ^has_journal "$d$disk" 8M; done
  mkswap ${d}SWAP
  echo key | cryptsetup luksFormat --batch-mode --type luks1 --pbkdf-force-iterations 1000 ${d}LUKS
  echo 'AUTO -all' >/etc/mdadm/mdadm.conf
  for disk in MD MDSTOPPED; do
    mdadm --create /dev/md0 --run --level 1 --bitmap none --raid-devices 2 "$d$disk" missing
    udevadm settle
    mdadm --stop /dev/md0
  done

  vgcreate guests ${d}LVM
  lvcreate --activate n --zero n --setautoactivation n -L8M --name vm-100-disk-0 guests
  vgcreate ceph-wide ${d}WIDE1 ${d}WIDE2
  lvcreate -L8M --name osd-block-former "${former[@]}" ceph-wide ${d}WIDE1
  vgcreate ceph-mixed ${d}MIXED
  lvcreate -L8M --name osd-block-former "${former[@]}" ceph-mixed
  lvcreate -L8M --name archive ceph-mixed
}

create_pools() {
  zpool create -m none imported ${d}ZFS spare ${d}ZFSSPARE cache ${d}ZFSCACHE
  zpool create -m none exported ${d}ZFSEXPORTED
  zpool export exported
}

# address_of SERIAL prints the PCI address of an NVMe.
address_of() { cat "$(dirname "$(grep -lw "$1" /sys/class/nvme/*/serial)")/address"; }

# pass_controllers gives each NVMe to a VM. The SCSI controller is only in entries that do not count.
pass_controllers() {
  local nvme scsi
  nvme=$(address_of PCI)
  scsi=$(realpath /sys/bus/virtio/drivers/virtio_scsi/virtio*/..)
  echo "hostpci0: 7f:00.0;${nvme:5:5},pcie=1" >/etc/pve/qemu-server/901.conf
  echo 'hostpci1: mapping=nas,rombar=0' >/etc/pve/qemu-server/902.conf
  mkdir -p /etc/pve/mapping
  printf '%b\n' nas "\tmap node=pve10,path=${scsi##*/}" "\tmap id=1b36:0010,node=pve1,path=$(address_of PCIMAPPED)" '' \
    unused "\tmap node=pve1,path=${scsi##*/}" >/etc/pve/mapping/pci.cfg
}

# share_id opens the volume of osd.0, and puts osd.0 of a former cluster on the disk GPT.
share_id() {
  sleep infinity <"/dev/ceph-$uuid/osd-block-$uuid" &>/dev/null &
  wipefs --all ${d}GPT
  udevadm settle
  vgcreate ceph-former ${d}GPT
  uuid=old volume ceph-former block -L8M
}

# add_hanging_device makes a device whose reads never end.
add_hanging_device() {
  dmsetup create hanging --table "0 2048 linear $(realpath ${d}EMPTY) 0"
  udevadm settle
  dmsetup suspend hanging
}

# use_disks starts the uses that end with a boot.
use_disks() {
  mount --mkdir ${d}MOUNTED-part1 /mnt/files
  swapon ${d}SWAP
  echo key | cryptsetup open ${d}LUKS secret
  mdadm --assemble --run /dev/md0 ${d}MD
  losetup --find ${d}LOOP
  sleep infinity <>${d}OPEN &>/dev/null &
  sleep infinity <${d}EMPTY &>/dev/null & # only reads, as multipathd does
  mkdir -p /etc/pve/qemu-server
  printf '%s\n' "#was on ${d}EMPTY" "scsi1: ${d}GUEST,size=1G" >/etc/pve/qemu-server/900.conf
  pass_controllers

  # udev does not notice a write through another device node, just as one from another host.
  cp --archive "$(realpath ${d}UNSEEN)" /dev/unseen
  mkswap /dev/unseen
  rm /dev/unseen
}
