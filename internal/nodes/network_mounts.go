package nodes

import (
	"strings"

	"github.com/quorate/quorate/internal/text/shellquote"
)

// Commands for the mounts of CephFS, NFS and CIFS when a cluster shuts down. They leave each mount in place until its node powers off,
// because a shutdown can still be undone, and quorate could not restore a mount that the user has made by hand.

// findNetworkMounts is the first part of a bash script. It stores the mount points of the network file systems in "$@", and exits if there
// are none. findmnt writes a space as \x20; `printf %b` decodes such escapes.
const findNetworkMounts = `types=ceph,fuse.ceph-fuse,nfs,nfs4,cifs; set --
while read -r m; do set -- "$@" "$(printf %b "$m")"; done < <(findmnt --noheadings --raw --types $types --output TARGET)
test $# -gt 0 || exit 0
`

// FlushNetworkMounts returns a command that writes the cached data of the network mounts to their servers, for 5 s at most. If there is
// such a mount, the command first stops pvestatd, because pvestatd hangs once the server of a mount is off.
func FlushNetworkMounts() Command {
	const script = findNetworkMounts + `timeout 3 systemctl stop pvestatd
timeout 5 bash -c 'for m; do sync --file-system "$m" & done; wait' flush "$@" </dev/null >/dev/null 2>&1
exit 0`
	return Change("bash", "-c", script, "flush")
}

// UnmountAtPowerOff returns a command that starts a systemd unit. The unit detaches the network mounts when the node powers off. Without
// it, systemd would wait for their servers, which may be off by then. With force, the unit also aborts pending requests, but only if no
// guest runs on the node.
//
// undone is a command that succeeds once the shutdown was undone. The unit runs it each second, and ends without unmounting anything when
// it succeeds.
func UnmountAtPowerOff(force bool, undone Command) Command {
	options := "options=--lazy"
	if force {
		options += `; timeout 2 pgrep --exact 'kvm|lxc-start' >/dev/null || options="--lazy --force"`
	}
	// The unit unmounts in its trap for SIGTERM, which it gets when systemd stops it. The loop uses `sleep 1 & wait`, because bash runs a
	// trap at once during wait, but not during a command in the foreground.
	unit := "unmount() {\n" + findNetworkMounts + `test "$(systemctl is-system-running)" = stopping || exit 0
` + options + `
for m; do umount --no-canonicalize --internal-only $options "$m" & done; wait; exit 0
}
trap unmount TERM
until ` + undone.String() + `; do sleep 1 & wait; done`
	// systemd stops units in the reverse order of their start, so After= makes it stop this unit before the mounts. Each $ in the script of
	// the unit is doubled, because systemd would expand it as a variable.
	script := findNetworkMounts + `systemctl is-active --quiet quorate-unmount.service && exit 0
after=(); for m; do after+=("--property=After=$(systemd-escape --path --suffix=mount "$m")"); done
systemd-run --collect --quiet --no-block --unit=quorate-unmount --description="Quorate: unmount network file systems at power-off" \
	--property=KillMode=mixed --property=TimeoutStopSec=8 --property=After=remote-fs.target "${after[@]}" \
	-- bash -c ` + shellquote.Word(strings.ReplaceAll(unit, "$", "$$"))
	return Change("bash", "-c", script, "unmount")
}
