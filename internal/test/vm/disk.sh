#!/usr/bin/env bash
# Makes root.img, vmlinuz, initrd and the SSH key in the current directory, which has quorate.deb and onenode: disk.sh LAYER...
# The lowest layer is the last. It needs a mount namespace of its own. What is done here need not be done in the slow machine.
set -euo pipefail
umask 022
unset TMPDIR
export LC_ALL=C

mkdir scratch
mount -t tmpfs scratch scratch
mkdir scratch/{upper,work,root,initrd}
root=$PWD/scratch/root
mount -t overlay -o "lowerdir=$(IFS=:; echo "$*"),upperdir=scratch/upper,workdir=scratch/work" overlay "$root"
put() { install -D --mode "${2:-644}" /dev/stdin "$root$1"; } # PATH [MODE]
inside() { chroot "$root" "$@"; }

echo pve1 | put /etc/hostname
printf '127.0.0.1 localhost\n192.0.2.11 pve1\n' | put /etc/hosts
: | put /etc/resolv.conf
echo 'tmpfs /etc/pve tmpfs mode=755' | put /etc/fstab
tr -d - </proc/sys/kernel/random/uuid | put /etc/machine-id
mkdir -p "$root"/{etc/pve,etc/quorate,var/log/journal,var/log/pve/tasks}

# One new key is that of the host and that of root.
mkdir -p "$root/root/.ssh"
inside ssh-keygen -q -t ed25519 -N '' -C vm -f /root/.ssh/id_ed25519
cp "$root/root/.ssh/id_ed25519" key
cp "$root"/root/.ssh/{id_ed25519.pub,authorized_keys}
echo "pve1,192.0.2.11 $(cat "$root/root/.ssh/id_ed25519.pub")" | put /root/.ssh/known_hosts
printf 'HostKey /root/.ssh/id_ed25519\nPerSourcePenalties no\nKexAlgorithms curve25519-sha256\n' | put /etc/ssh/sshd_config
cp "$root/root/.ssh/id_ed25519.pub" "$root/etc/ssh/ssh_host_ed25519_key.pub"
rm "$root/root/.bashrc"

head -c 256 /dev/urandom | put /etc/corosync/authkey 400
put /etc/corosync/corosync.conf <<'END'
logging {
  to_syslog: yes
}
nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 192.0.2.11
  }
}
quorum {
  provider: corosync_votequorum
}
totem {
  cluster_name: vm
  config_version: 1
  secauth: on
  token: 20000
  version: 2
}
END

put /usr/local/bin/onenode 755 <onenode
put /etc/systemd/system/pve-cluster.service <<'END'
[Service]
Type=notify
ExecStart=/usr/local/bin/onenode
[Install]
WantedBy=multi-user.target
END
put /usr/bin/pvesh 755 <<'END'
#!/bin/bash
[[ ${0##*/} != perl || $1 = -MPVE::AccessControl ]] || exec /usr/bin/perl "$@"
exec 3<>/dev/tcp/127.0.0.1/8007 || exit
printf '%s\0' "${0##*/} ${*@Q}" >&3
mapfile -d '' -u 3 reply
printf %s "${reply[1]}"
printf %s "${reply[2]}" >&2
exit "${reply[0]}"
END
for program in pveversion pvecm pveum ha-manager; do ln -s pvesh "$root/usr/bin/$program"; done
ln -s /usr/bin/pvesh "$root/usr/local/bin/perl" # for the login to the API

# Without KVM, each unit costs about a second of each boot.
rm -rf "$root"/etc/systemd/system/*.{wants,requires} "$root"/usr/lib/systemd/system/timers.target.wants
find "$root/usr/lib/systemd/system-generators" -mindepth 1 ! -name systemd-fstab-generator -delete
inside systemctl --quiet add-wants multi-user.target {ssh,corosync,pve-cluster}.service
inside systemctl --quiet add-wants sysinit.target systemd-pstore.service dm-event.socket
inside systemctl --quiet mask getty.target {ldconfig,modprobe@,kmod-static-nodes}.service \
  dev-{hugepages,mqueue}.mount sys-kernel-{debug,tracing,config}.mount {sys-fs-fuse-connections,tmp,run-lock}.mount \
  systemd-{binfmt,sysusers,modules-load,random-seed,hwdb-update,update-done,journal-catalog-update,udev-load-credentials}.service \
  systemd-tmpfiles-setup-dev{,-early}.service systemd-{remount-fs,sysctl,user-sessions}.service
rm "$root/usr/lib/systemd/system/multi-user.target.wants/systemd-logind.service"
printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add -s block -s pci -s virtio -s scsi -s net -s input\n' |
  put /etc/systemd/system/systemd-udev-trigger.service.d/vm.conf
printf 'blacklist %s\n' ata_piix ata_generic i2c_piix4 | put /etc/modprobe.d/vm.conf
printf '[Manager]\nDefaultTimeoutStartSec=10min\n' | put /etc/systemd/system.conf.d/vm.conf

put /tmp/quorate.deb <quorate.deb
inside dpkg --install /tmp/quorate.deb
rm "$root"/{tmp/quorate.deb,usr/sbin/policy-rc.d}
# The package serves only its own machine until it is set up, and the tests scrape from the host.
put /etc/default/quorate <<'END'
QUORATE_LISTEN_ADDRESS=:9921
ARGS="--collector.timeout=25s --web.default-timeout=30s"
END

cp "$root"/boot/vmlinuz-* vmlinuz
rm -r "$root"/boot/* "$root"/var/lib/apt/lists/*_* "$root/usr/share/man"
mke2fs -q -t ext4 -L root -e remount-ro -E lazy_itable_init=0 -d "$root" root.img 16G

modules=(ahci sd_mod crc32c_generic ext4 virtio_pci virtio_net virtio_scsi nvme dm_mod loop)
cd scratch/initrd
cp "$root/usr/bin/busybox" .
inside modprobe --show-depends --set-version "$(ls "$root/usr/lib/modules")" --all "${modules[@]}" |
  awk '$1 == "insmod" && !seen[$2]++ { print 100 + NR, $2 }' |
  while read -r order module; do xzcat "$root$module" >"$order.ko"; done
install /dev/stdin init <<'END'
#!/busybox sh
/busybox mkdir /proc
/busybox mount -t proc proc /proc
mount -t devtmpfs dev /dev
for module in /*.ko; do insmod "$module"; done
mknod /dev/zfs c 10 249 # as systemd does on a node with ZFS
ip link set eth0 name nic0
ip link set nic0 up
ip address add 192.0.2.11/24 dev nic0
until disk=$(findfs LABEL=root); do sleep 1; done
mount -t ext4 -o errors=remount-ro "$disk" /root
exec switch_root /root /sbin/init
END
ls | ./busybox cpio -o -H newc >../../initrd
