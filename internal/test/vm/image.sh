#!/usr/bin/env bash
# Builds the layers of the machine's root directory from Debian's packages, and prints their paths: image.sh LAYER...
#
# A layer is kept in /var/cache/quorate/vm, under a checksum of its function and of the base. It gets this name only when it is
# complete. Delete that directory to get newer packages.
set -euo pipefail
cache=/var/cache/quorate/vm

# base is Debian with its kernel, without manuals and without drivers for devices that QEMU does not have.
base() {
  debootstrap --variant=minbase --components=main,contrib trixie root http://deb.debian.org/debian sid
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin root/usr/sbin/policy-rc.d
  echo 'Acquire::Check-Valid-Until "false"; Acquire::Languages "none";' >root/etc/apt/apt.conf.d/90quorate
  {
    echo force-unsafe-io
    printf 'path-exclude=/usr/share/%s/*\n' doc locale
    printf 'path-exclude=*/modules/*/kernel/%s/*\n' sound drivers/{gpu,media,iio,comedi,staging,net/wireless,infiniband/hw}
  } >root/etc/dpkg/dpkg.cfg.d/quorate

  # The machine has an initramfs of its own.
  chroot root dpkg-divert --no-rename /usr/sbin/update-initramfs
  ln -s /bin/true root/usr/sbin/update-initramfs
  add linux-image-amd64 systemd-sysv udev busybox-static
}

# programs are those of a node of Proxmox VE.
programs() {
  overlay
  add dbus procps iproute2 iputils-ping ethtool ifupdown2 nftables openvswitch-switch openssh-server curl ca-certificates \
    lvm2 thin-provisioning-tools mdadm smartmontools cryptsetup-bin e2fsprogs btrfs-progs xfsprogs dosfstools fdisk gdisk \
    zfsutils-linux nfs-kernel-server corosync libvotequorum8 ceph-volume ceph-osd python3-packaging \
    ceph-mon parted libjson-perl prometheus prometheus-alertmanager
  umount --recursive root
  rmdir root
  mv upper root
}

# zfs has only the modules of ZFS.
zfs() {
  overlay
  add "linux-headers-$(ls root/usr/lib/modules)" dkms file libc6-dev
  sed -i '/^CONFIG_DEBUG_INFO/d' root/usr/src/linux-headers-*-amd64/include/config/auto.conf # builds faster
  add zfs-dkms
  umount --recursive root
  (cd upper && cp --parents usr/lib/modules/*/updates/dkms/{spl,zfs}.ko* usr/lib/modules/*/modules.* ../root)
  rm -rf upper
}

overlay() {
  mkdir upper work root
  mount -t overlay -o "lowerdir=$(path base)/root,upperdir=upper,workdir=work" overlay root
}

add() { # PACKAGE...
  mountpoint -q root/proc || mount -t proc proc root/proc
  chroot root apt-get update
  DEBIAN_FRONTEND=noninteractive chroot root apt-get install -y --no-install-recommends "$@"
  chroot root apt-get clean
}

path() { # LAYER
  echo "$cache/$1-$(declare -f base "$1" | sha256sum | cut -c-12)"
}

build() ( # LAYER
  dir=$(path "$1")
  exec {lock}>"$dir.lock"
  flock "$lock"
  [ ! -d "$dir" ] || exit 0

  echo "vm: building the layer $1, which takes some minutes; see $dir.log" >&2
  rm -rf "$dir.new"
  mkdir "$dir.new"
  cd "$dir.new"
  TIMEFORMAT="vm: $1 took %0R s, with %0U + %0S s of CPU"
  time env -u TMPDIR LC_ALL=C unshare --mount --pid --fork --kill-child --mount-proc \
    bash -euo pipefail -c "$(declare -p cache; declare -f); $1" >"$dir.log" 2>&1 || {
    tail "$dir.log" >&2
    echo "vm: cannot build the layer $1. If Debian no longer has a package, delete $cache." >&2
    exit 1
  }

  sync --file-system .
  mv "$dir.new" "$dir"
)

mkdir -p "$cache"
build base
for layer in "$@"; do
  build "$layer"
  echo "$(path "$layer")/root"
done
