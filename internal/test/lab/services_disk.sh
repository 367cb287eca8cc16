# Gives a node its own directories for what quorate installs: DISK DIRECTORY…. It runs in the namespaces of the node.
set -e
disk=$1; shift
if [ "$(stat -f -c %T /etc)" != tmpfs ] || [ ! -L /etc/passwd ]; then
	echo "this machine has an /etc/pve, so the nodes have no /etc of their own: use a machine without Proxmox VE" >&2
	exit 1
fi
for dir in "$@"; do
	case $dir in
	/etc/*) ln -sfT "$disk$dir" "$dir" ;;
	*) mkdir -p "$disk$dir"; mount --bind "$disk$dir" "$dir" ;;
	esac
done
mkdir -p "$disk/etc/prometheus"

# `quorate check` and `quorate status` ask systemd for the process of the exporter. The systemctl of the machine must not answer.
cat >/usr/local/bin/systemctl <<'END'
#!/bin/sh
if [ "$*" = "show --property=MainPID --value quorate.service" ]; then
	cat /run/quorate.pid 2>/dev/null || echo 0
	exit
fi
if [ "$*" = "is-active quorate.service" ]; then
	[ -d "/proc/$(cat /run/quorate.pid 2>/dev/null || echo 0)" ] && echo active && exit
	echo inactive
	exit 3
fi
echo "systemctl: the nodes of the demo have no systemd; \`quorate setup\` starts the services of Quorate" >&2
exit 1
END
chmod 755 /usr/local/bin/systemctl
