package nodes

import "strings"

// Commands for the mounts of CephFS, NFS and CIFS when a cluster shuts down. They leave each mount in place until its node goes
// off: a shutdown can be undone, and a mount that was made by hand cannot be made again.

// findNetworkMounts begins a script. It sets the arguments to the mount points, and ends the script if there are none. findmnt
// writes a space as \x20.
const findNetworkMounts = `types=ceph,fuse.ceph-fuse,nfs,nfs4,cifs; set --
while read -r m; do set -- "$@" "$(printf %b "$m")"; done < <(findmnt --noheadings --raw --types $types --output TARGET)
test $# -gt 0 || exit 0
`

// FlushNetworkMounts writes the cached data of the network mounts to their servers, for 5 s at most. If there is such a mount, it
// also stops pvestatd, which would hang when the server is off.
func FlushNetworkMounts() Command {
	const script = findNetworkMounts + `timeout 3 systemctl stop pvestatd
timeout 5 bash -c 'for m; do sync --file-system "$m" & done; wait' flush "$@" </dev/null >/dev/null 2>&1
exit 0`
	return Change("bash", "-c", script, "flush")
}

// UnmountAtPowerOff starts a unit that detaches the network mounts when the node goes off, before systemd would wait for their servers.
// With force, it also aborts their requests, unless a guest runs by then. The unit ends without a change when the command undone
// succeeds.
func UnmountAtPowerOff(force bool, undone Command) Command {
	options := "options=--lazy"
	if force {
		options += `; timeout 2 pgrep --exact 'kvm|lxc-start' >/dev/null || options="--lazy --force"`
	}
	unit := "unmount() {\n" + findNetworkMounts + `test "$(systemctl is-system-running)" = stopping || exit 0
` + options + `
for m; do umount --no-canonicalize --internal-only $options "$m" & done; wait; exit 0
}
trap unmount TERM
until ` + undone.String() + `; do sleep 1 & wait; done`
	// systemd stops a unit before those that it comes after. It would replace a single $ in a command by a variable.
	script := findNetworkMounts + `systemctl is-active --quiet quorate-unmount.service && exit 0
after=(); for m; do after+=("--property=After=$(systemd-escape --path --suffix=mount "$m")"); done
systemd-run --collect --quiet --no-block --unit=quorate-unmount --description="Quorate: unmount network file systems at power-off" \
	--property=KillMode=mixed --property=TimeoutStopSec=8 --property=After=remote-fs.target "${after[@]}" \
	-- bash -c ` + quote(strings.ReplaceAll(unit, "$", "$$"))
	return Change("bash", "-c", script, "unmount")
}
