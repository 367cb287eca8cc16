package operate

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// disableOffline ends the maintenance of a node that is offline. It does not wait, because the HA manager keeps such a node in the
// state "maintenance" until it is back (PVE::HA::NodeStatus). What needs the node stays in the list for a later run.
func (l *guestList) disableOffline(ctx context.Context, s cluster.State, requested bool, r *MaintenanceReport) error {
	log := l.c.Log("maintenance")
	r.Changed = requested || len(l.HAStopped) > 0
	if requested {
		l.EndedOffline = slices.ContainsFunc(s.Guests, func(g pve.Guest) bool {
			return !s.UnderHA(g) && slices.Contains(slices.Concat(l.Left, l.Off), g.VMID)
		})
	}
	if err := l.restoreHAStates(ctx, s, log); err != nil {
		return err
	}
	if requested {
		log.Change(l.node, "end the maintenance mode")
		if err := setMaintenance(ctx, l.c, s, l.node, false); err != nil {
			return err
		}
	}
	r.offline = true
	r.Stay = l.describe()
	if l.EndedOffline || len(l.NoBoot) > 0 {
		r.Stay = append(r.Stay, fmt.Sprintf("when %s is back, run this command again: it starts its guests and restores their settings", l.node))
	}
	var err error
	r.NotRunning, err = notRunning(ctx, l.c, s, l.all())
	return err
}
