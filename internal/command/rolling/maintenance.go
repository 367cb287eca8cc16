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

// leftInMaintenance reports whether a maintenance of the node is that of an interrupted update. The first releases saved no record, only
// startedFile on the node.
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

	m, err := maintenance.ReadHAManager(ctx, v.c, s.Reader)
	return m.Requested(v.Node), err
}

// maintenanceReasons has the obstacle of such a maintenance. The checks for the loss of a node have it only for the other nodes.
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

// enterMaintenance moves the guests away.
func (v *nodeRun) enterMaintenance(ctx context.Context, s cluster.State) error {
	others, err := v.inOthersMaintenance(ctx, s)
	if err != nil {
		return err
	}
	begins := !others && !v.ownsMaintenance
	if begins {
		v.ownsMaintenance = true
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
	if err != nil { // the guests have stayed, so the list is not of this update; the last check reads it again and warns
		return v.markFinished(ctx)
	}

	r, err := maintenance.Disable(ctx, v.c, maintenance.Request{Node: v.Node})
	if err != nil {
		return err
	}
	v.notStarted = r.NotRunning
	if len(v.notStarted) > 0 { // the maintenance can be older than this update
		v.saved.Ran = operation.Union(v.saved.Ran, guests.All())
	}
	return v.markFinished(ctx)
}
