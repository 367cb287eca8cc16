package rolling

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// RefreshAndPlan refreshes the package lists, and returns the plan for the user to confirm. A failed refresh is not an error here, and
// the plan shows its cause. The update may still succeed: Run can wait for the cluster lock, and it can finish an interrupted node
// without the repositories.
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
	// End the progress line in the terminal. Otherwise it would overwrite the question that asks for the confirmation.
	c.Log("rolling-update").Send(ui.Event{Event: ui.EventDone, Text: "(plan)"})
	plan.refreshed = refreshErr == nil
	plan.refreshErr = refreshErr
	return plan, nil
}

// refreshLocked refreshes the package lists while it holds the cluster lock. Without the lock, its apt could run at the same time as
// the apt of a running update, and make that one fail.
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
