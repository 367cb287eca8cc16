package nodes

import (
	"context"
	"fmt"
	"time"
)

// DeadManTime is the time after which a node restores its old network.
const DeadManTime = 120 * time.Second

// A DeadMan is a timer on a node that restores its network unless Release is called. Proxmox VE has none.
type DeadMan struct{ shell Shell }

// ArmDeadMan fails if a timer is running, because that one has the only copy of a working configuration.
func ArmDeadMan(ctx context.Context, s Shell) (*DeadMan, error) {
	_, err := s.Run(ctx, RestoreArmed())
	if err == nil {
		return nil, fmt.Errorf("an earlier network change was interrupted: wait until the node has restored its old network, at most %s", DeadManTime)
	}
	if ExitedWith(err, 3, 4) { // no timer is running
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
