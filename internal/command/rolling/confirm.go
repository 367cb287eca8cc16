package rolling

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// RefreshAndPlan refreshes the package lists, and returns the plan for a confirmation. If the refresh fails, the plan has the
// cause: Run can still wait for the lock, or finish a node that needs no repository.
func RefreshAndPlan(ctx context.Context, c *operation.Cluster, u Update) (*Report, error) {
	names, err := u.nodes(c)
	if err != nil {
		return nil, err
	}
	refreshErr := refreshLocked(ctx, c, names)
	plan, err := Plan(ctx, c, u)
	if err != nil {
		return nil, err
	}
	// This ends the line of progress, which would overwrite the question.
	c.Log("rolling-update").Send(ui.Event{Event: ui.EventDone, Text: "(plan)"})
	plan.refreshed = refreshErr == nil
	plan.refreshErr = refreshErr
	return plan, nil
}

// refreshLocked refreshes the lists with the cluster lock, because a second apt would make that of a running update fail.
func refreshLocked(ctx context.Context, c *operation.Cluster, names []string) error {
	c, unlock, err := c.Lock(ctx, "refresh the package lists", nodes.LockRequest{For: "rolling-update"})
	if err != nil {
		return err
	}
	defer unlock()
	s, err := c.ReadState(ctx)
	if err != nil {
		return err
	}
	return errors.Join(refreshAll(ctx, c, s, names)...)
}

// WithoutReboot returns the nodes that do not reboot according to a plan, for Update.NoReboot.
func (r *Report) WithoutReboot() (names []string) {
	for _, n := range r.Nodes {
		if !n.Reboot && !n.isUnread() {
			names = append(names, n.Node)
		}
	}
	return names
}
