package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// disableOffline ends the maintenance of a node that is offline. It does not wait, because the HA manager keeps such a node in the
// state "maintenance" until it is back (PVE::HA::NodeStatus). The guests of the node cannot be started now, and their "Start at boot"
// cannot be restored. Both stay in the list for a later run.
func (l *GuestList) disableOffline(ctx context.Context, s cluster.State, requested bool, r *Report) error {
	log := l.c.Log("maintenance")
	r.Changed = requested || len(l.HAStopped)+len(l.HAIgnored) > 0
	if requested {
		l.EndedOffline = slices.ContainsFunc(s.Guests, func(g pve.Guest) bool {
			return !s.UnderHA(g) && l.staysOnNode(g.VMID)
		})
		l.EndedAt = l.c.Clock.Now().Unix()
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

	if err := l.returnToHA(ctx, nil, log); err != nil {
		return err
	}

	r.offline = true
	r.Stay = l.Describe(s)
	if l.EndedOffline || len(l.NoBoot) > 0 {
		r.Stay = append(r.Stay, fmt.Sprintf("when %s is back, run this command again: it starts its guests and restores their settings", l.node))
	}
	var err error
	r.NotRunning, err = operation.NotRunning(ctx, l.c, s, l.All())
	return err
}

// lateStartLimit is how long after a fault a guest is still started again. Proxmox VE forgets old tasks, so after this time it is
// unknown whether a person has started and stopped the guest meanwhile.
const lateStartLimit = 7 * 24 * time.Hour

// dropStarted cleans the list of a maintenance that was ended while the node was offline. It removes each guest that may have been
// started since that end. If that guest is off now, a person may have stopped it, and it must stay off. It returns a sentence for each
// removed guest that is off.
func (l *GuestList) dropStarted(ctx context.Context, s cluster.State) (sentences []string, err error) {
	if n, _ := s.Node(l.node); !l.EndedOffline || !n.Online {
		return nil, nil
	}

	guests, err := pve.ReadNodeGuests(ctx, l.c.Nodes.API(s.SourceNode), l.node)
	if err != nil {
		return nil, err
	}

	for _, g := range guests {
		if s.UnderHA(g) || !l.staysOnNode(g.VMID) {
			continue
		}
		ran, err := l.canHaveRun(ctx, s, g, l.EndedAt)
		if err != nil {
			return nil, err
		}
		if !ran {
			continue
		}

		l.Left = withoutID(l.Left, g.VMID)
		l.Off = withoutID(l.Off, g.VMID)
		if !g.IsOn() {
			sentences = append(sentences, fmt.Sprintf("%s stays off: a person can have stopped it since the last maintenance; "+
				"start it if it should run", g))
		}
	}
	return sentences, nil
}

// canHaveRun reports whether a guest was started on its node after the Unix time since. It is also true if that time is too long ago to
// know.
func (l *GuestList) canHaveRun(ctx context.Context, s cluster.State, g pve.Guest, since int64) (bool, error) {
	if l.c.Clock.Now().Sub(time.Unix(since, 0)) > lateStartLimit {
		return true, nil
	}
	query := fmt.Sprintf("tasks?vmid=%d&source=all&since=%d&limit=1000", g.VMID, since)
	tasks, err := pve.Read[[]pve.Task](ctx, l.c.Nodes.API(s.SourceNode), pve.NodePath(g.Node, query))
	isLaterStart := func(t pve.Task) bool {
		isOfGuest := string(t.ID) == strconv.Itoa(g.VMID)
		return isOfGuest && t.Type.StartsGuest() && !t.Failed() && int64(t.StartTime.V) >= since
	}
	return slices.ContainsFunc(tasks, isLaterStart), err
}
