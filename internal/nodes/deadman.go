package nodes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// DeadManTime is the time after ArmDeadMan or Renew at which a node restores its old network configuration.
const DeadManTime = 120 * time.Second

const (
	interfacesBackup = InterfacesFile + ".quorate"
	restoreUnit      = "quorate-network-restore"
	restoreTimer     = restoreUnit + ".timer"

	// RestoreDropIn restores the old network if the node boots while the timer runs. pvenetcommit.service is the unit with which
	// Proxmox VE activates the pending configuration, before the network starts.
	RestoreDropIn = "/etc/systemd/system/pvenetcommit.service.d/quorate.conf"

	copyBackup = "cp --preserve " + interfacesBackup + " " + InterfacesFile

	// RestoreNetworkByHand is the command for a person, if the restore of a DeadMan has failed.
	RestoreNetworkByHand = "rm -f " + PendingInterfacesFile + "; " + copyBackup + " && ifreload -a"
)

// Neither unit orders pvenetcommit.service before networking.service, so the drop-in does that. systemd keeps a drop-in that it has read
// until its next reload, so the command first checks that the file is still there.
const restoreDropInText = "# Written by `quorate provision apply`, and removed when its change of the network is tested or undone.\n" +
	"[Unit]\n" +
	"Before=networking.service\n" +
	"[Service]\n" +
	"ExecStartPre=-/bin/sh -c 'test -e " + RestoreDropIn + " && rm -f " + PendingInterfacesFile + " && " + copyBackup +
	" && sync " + InterfacesFile + " && rm -f " + RestoreDropIn + "'\n"

// A DeadMan undoes a change of the network of a node unless Release is called: it removes the pending configuration, and restores the old
// one. A timer does that, or the next boot if that comes first. Proxmox VE has no such rollback.
type DeadMan struct{ shell Shell }

// ArmDeadMan saves a copy of the network configuration of the node, and starts the timer. It fails if the timer of an earlier change is
// still running. In that case the existing copy is the only configuration that is known to work, so it must not be overwritten.
func ArmDeadMan(ctx context.Context, s Shell) (*DeadMan, error) {
	_, err := s.Run(ctx, RestoreArmed())
	if err == nil {
		return nil, fmt.Errorf("an earlier network change was interrupted: wait until the node has restored its old network, at most %s", DeadManTime)
	}
	if ExitedWith(err, 3, 4) { // systemctl is-active: the timer is inactive (3) or does not exist (4)
		// The timer starts before the drop-in is written, because it removes that file.
		_, err = Run(ctx, s,
			Change("cp", "--preserve", InterfacesFile, interfacesBackup),
			Change("sync", interfacesBackup),
			armRestore(DeadManTime),
			WriteFile(RestoreDropIn, "0644", []byte(restoreDropInText)),
			Change("sync", RestoreDropIn))
	}
	if err != nil {
		return nil, fmt.Errorf("start the timer that restores the old network: %w", err)
	}
	return &DeadMan{s}, nil
}

// armRestore returns a command that starts the restore timer. Its service reloads the network only if the new configuration was activated.
// It stops the timer last, so the timer is active until the restore has ended.
//
// With --collect, systemd removes the units even if they fail. Otherwise a failed unit would remain, and systemd would refuse the next
// timer with this name.
func armRestore(d time.Duration) Command {
	script := strings.Join([]string{
		"rm -f " + PendingInterfacesFile,
		"! cmp -s " + interfacesBackup + " " + InterfacesFile + " && " + copyBackup + " && ifreload -a",
		"rm -f " + RestoreDropIn,
		"systemctl stop " + restoreTimer,
	}, "; ")
	return Change("systemd-run", "--collect", "--unit="+restoreUnit, "--on-active="+strconv.Itoa(int(d/time.Second)),
		"--timer-property=AccuracySec=1s", "/bin/sh", "-c", script)
}

// RestoreArmed returns a command that checks whether the timer of ArmDeadMan is running. If it is not, the command exits with 3.
func RestoreArmed() Command { return Query("systemctl", "is-active", restoreTimer) }

// RestoresAtBoot reports whether the next boot of a node restores its old network.
func RestoresAtBoot(ctx context.Context, s Shell) (bool, error) {
	_, err := Read(ctx, s, RestoreDropIn)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Renew starts the time of the timer again. It fails if the timer has fired already.
func (d *DeadMan) Renew(ctx context.Context) error {
	if _, err := d.shell.Run(ctx, Change("systemctl", "restart", restoreTimer)); err != nil {
		return fmt.Errorf("restart the timer that restores the old network: %w", err)
	}
	return nil
}

// RestoreNow starts the restore before its time, and does not wait for it. No reload of the network must be running, because ifupdown2
// would refuse a second one.
func (d *DeadMan) RestoreNow(ctx context.Context) error {
	_, err := d.shell.Run(ctx, Change("systemctl", "start", restoreUnit+".service"))
	return err
}

// ErrRestored means that a node has begun to undo a change of its network by itself.
var ErrRestored = errors.New("the node was not reachable with its new network, so its timer has fired")

// Release stops the timer, so that the new configuration stays. The error is ErrRestored if the timer has fired already.
func (d *DeadMan) Release(ctx context.Context) error {
	if _, err := d.shell.Run(ctx, Change("rm", "-f", RestoreDropIn)); err != nil {
		return fmt.Errorf("remove %s: %w", RestoreDropIn, err)
	}

	_, err := d.shell.Run(ctx, Change("systemctl", "stop", restoreTimer))
	switch {
	case ExitedWith(err, 5): // the unit is not loaded
		return ErrRestored
	case err != nil:
		return fmt.Errorf("stop the timer that restores the old network: %w", err)
	}
	return nil
}
