package nodes

import (
	"context"
	"fmt"
	"time"
)

// DeadManTime is the time after ArmDeadMan at which a node restores its old network configuration.
const DeadManTime = 120 * time.Second

// A DeadMan is a timer on a node that restores the old network configuration unless Release is called. It makes the node reachable again
// after a wrong change. Proxmox VE has no such rollback.
type DeadMan struct{ shell Shell }

// ArmDeadMan saves a copy of the network configuration of the node, and starts the timer. It fails if the timer of an earlier change is
// still running. In that case the existing copy is the only configuration that is known to work, so it must not be overwritten.
func ArmDeadMan(ctx context.Context, s Shell) (*DeadMan, error) {
	_, err := s.Run(ctx, RestoreArmed())
	if err == nil {
		return nil, fmt.Errorf("an earlier network change was interrupted: wait until the node has restored its old network, at most %s", DeadManTime)
	}
	if ExitedWith(err, 3, 4) { // systemctl is-active: the timer is inactive (3) or does not exist (4)
		_, err = s.Run(ctx, Change("cp", "--preserve", interfacesFile, interfacesBackup))
	}
	if err == nil {
		_, err = s.Run(ctx, armRestore(DeadManTime))
	}
	if err != nil {
		return nil, fmt.Errorf("start the timer that restores the old network: %w", err)
	}
	return &DeadMan{s}, nil
}

// Release stops the timer, so that the new configuration stays. It fails if the timer has fired already.
func (d *DeadMan) Release(ctx context.Context) error {
	_, err := d.shell.Run(ctx, Change("systemctl", "stop", restoreUnit+".timer"))
	switch {
	case isError[*CommandError](err):
		return fmt.Errorf("the node has restored its old network, because it was not reachable for %s: %w", DeadManTime, err)
	case err != nil:
		return fmt.Errorf("stop the timer that restores the old network: %w", err)
	}
	return nil
}
