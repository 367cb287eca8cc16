# Makes the namespaces of a node: DIR NAME KIND READY. "ip netns exec" and "unshare" have started it in new ones.
set -e
dir=$1; name=$2; kind=$3; ready=$4
hostname "$name"

# The copies of other network namespaces would keep these alive. One lazy umount detaches all of them. With
# "umount --recursive" the script would fail if another program deletes a namespace at that moment.
while umount --lazy /run/netns 2>/dev/null; do :; done

mount -t tmpfs -o mode=1777 lab /dev/shm # ring buffers of corosync
mount --bind "$dir/hosts" /etc/hosts
if [ -d /root/.ssh ]; then mount -t tmpfs -o mode=700 lab /root/.ssh; fi # ssh(1) would apply the user's keys and jump hosts to the nodes

# Directories of Proxmox VE that the machine does not have and must not get: a tmpfs with links to everything else covers
# their parent.
if [ "$kind" = pve ]; then
	for target in /etc:pve /var/log:pve/tasks; do
		parent=${target%%:*}; new=$parent/${target#*:}; kept=$dir/machine$parent
		if [ -d "$new" ]; then continue; fi
		mkdir -p "$kept"
		mount --rbind "$parent" "$kept"
		mount -o remount,bind,ro "$kept"
		mount -t tmpfs -o mode=755 lab "$parent"
		find "$kept" -mindepth 1 -maxdepth 1 ! -type l -exec ln -s -t "$parent" {} +
		find "$kept" -mindepth 1 -maxdepth 1 -type l -exec cp -P -t "$parent" {} +
		mkdir -p "$new"
	done
	if [ -d "$dir/machine/var/log" ]; then rm -f /var/log/journal; mkdir /var/log/journal; fi
fi

for pair in etc:/etc/corosync ceph-etc:/etc/ceph pve:/etc/pve pve-tasks:/var/log/pve/tasks journal:/var/log/journal; do
	if [ -d "$dir/${pair%%:*}" ] && [ -d "${pair#*:}" ]; then mount --bind "$dir/${pair%%:*}" "${pair#*:}"; fi
done
# As in a container, the exporter must not take a full disk of the machine for that of the node.
touch "$dir/run/.containerenv"
mount --bind "$dir/run" /run # the last one, because the script uses paths below /run
echo "$ready"
exec sleep infinity
