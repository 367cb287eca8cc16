package rolling

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// leftInMaintenance reports whether the maintenance mode of a node was requested by an interrupted update, and not by a person. Normally
// the saved update has the answer. Early releases saved no update, so if there is none, the existence of startedFile on the node decides.
func leftInMaintenance(ctx context.Context, c *operation.Cluster, s cluster.State, saved *savedUpdate, node string) (bool, error) {
	if n, _ := s.Node(node); saved.exists || !n.Online {
		return saved.ownsMaintenance(node), nil
	}

	h, err := readHost(ctx, c, node)
	return h.startedBootID != "", err
}

// inOthersMaintenance reports whether the node is in a maintenance that this update has not requested.
func (v *nodeRun) inOthersMaintenance(ctx context.Context, s cluster.State) (bool, error) {
	if v.ownsMaintenance {
		return false, nil
	}

	m, err := maintenance.ReadHAManager(ctx, v.c, s.SourceNode)
	return m.Requested(v.Node), err
}

// maintenanceReasons returns a reason against the update if somebody else has put this node into maintenance mode. LossReasons does
// not cover that case: it reports the maintenance mode only of the other nodes.
func (v *nodeRun) maintenanceReasons(ctx context.Context, s cluster.State) (operation.Reasons, error) {
	if others, err := v.inOthersMaintenance(ctx, s); !others {
		return nil, err
	}

	v.noteOthersMaintenance()
	n := cluster.Node{Name: v.Node, Online: true, HA: pve.HANodeMaintenance}
	return operation.Unaccepted([]cluster.Problem{n.Problem()}, v.update.Accept), nil
}

func (v *nodeRun) noteOthersMaintenance() {
	const note = "the update has not put this node into maintenance mode, and does not end that mode"
	if !slices.Contains(v.Notes, note) {
		v.Notes = append(v.Notes, note)
	}
}

// enterMaintenance puts the node into maintenance mode, which moves its guests away. If the node is not in that mode yet,
// enterMaintenance first saves that the update has to end the mode.
func (v *nodeRun) enterMaintenance(ctx context.Context, s cluster.State) error {
	others, err := v.inOthersMaintenance(ctx, s)
	if err != nil {
		return err
	}
	begins := !others && !v.ownsMaintenance
	if begins {
		v.ownsMaintenance = true
		v.leaves = slices.ContainsFunc(s.HAGuests(v.Node), func(g pve.Guest) bool { return slices.Contains(v.update.Leave, g.VMID) })
		if err := v.saveOwnership(ctx); err != nil {
			return err
		}
	}

	_, err = maintenance.Enable(ctx, v.c, maintenance.Request{Node: v.Node, Leave: v.update.Leave, Accept: v.update.Accept})
	if _, refused := errors.AsType[*operation.RefusedError](err); !refused {
		v.touched = true
		v.evacuated = true
		v.checkLimit = checkLimit
		return err
	}

	// A refusal changes nothing, so the update has no maintenance to end.
	if begins {
		v.ownsMaintenance = false
		v.leaves = false
		return errors.Join(err, v.saveOwnership(ctx))
	}
	return err
}

// leaveMaintenance lets the HA guests return, and ends the update of the node.
func (v *nodeRun) leaveMaintenance(ctx context.Context, s cluster.State) error {
	others, err := v.inOthersMaintenance(ctx, s)
	if err != nil {
		return err
	}
	if others {
		v.noteOthersMaintenance()
		return v.markFinished(ctx)
	}

	guests, err := maintenance.ReadGuestList(ctx, v.c, v.Node)
	guestsMayHaveLeft := v.evacuated || v.Resumed
	if err != nil && guestsMayHaveLeft {
		return err
	}
	// This run has moved no guest and continues no earlier run, so the unreadable list belongs to an earlier maintenance. The check at
	// the end of the update reads it again, and warns.
	if err != nil {
		return v.markFinished(ctx)
	}

	r, err := maintenance.Disable(ctx, v.c, maintenance.Request{Node: v.Node})
	if err != nil {
		return err
	}
	v.notStarted = r.NotRunning
	// The maintenance may have begun before this update, so its guests may be missing in Ran. Add them, so that the final check
	// covers them.
	if len(v.notStarted) > 0 {
		v.saved.Ran = operation.Union(v.saved.Ran, guests.All())
	}
	return v.markFinished(ctx)
}
