package provision

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/steps"
)

// peeringLimit is how long a change of OSDs or pools may leave placement groups inactive.
const peeringLimit = 2 * time.Minute

// verifyChanged is Verify after apply has changed something. New OSDs make placement groups peer for seconds, and then move data for
// hours. Neither is a fault.
func verifyChanged(ctx context.Context, e *steps.Env) (r Report) {
	p := wait.Poll{Clock: e.Clock, What: "placement groups to peer", Limit: peeringLimit, Show: e.ShowWait}
	_ = p.Until(ctx, func(ctx context.Context) (bool, string, error) { // after the limit, the report shows the fault
		var ceph *cluster.Ceph
		r, ceph = verify(ctx, e, nil, true)
		return r.OK() || !isPeering(ceph), "", nil
	})
	return r
}

// isPeering returns whether placement groups look for their OSDs, or did so a moment ago: the health follows seconds later.
func isPeering(c *cluster.Ceph) bool {
	if !c.Runs() || c.Up < c.Num {
		return false
	}
	for _, state := range c.States {
		for _, word := range []string{"peering", "activating", "creating", "unknown"} {
			if strings.Contains(state, word) {
				return true
			}
		}
	}

	reportsInactive := slices.Contains(c.Codes(), cephhealth.PGAvailability)
	reportsDegradedThoughClean := c.Unclean == 0 && slices.Contains(c.Codes(), cephhealth.PGDegraded)
	return reportsInactive || reportsDegradedThoughClean
}

// onlyMovesData returns whether all OSDs run, and the placement groups that are not clean are on their way to other OSDs. Only after a
// change may copies be missing meanwhile.
func onlyMovesData(c *cluster.Ceph, changed bool) bool {
	if !c.Runs() || c.Unclean == 0 || c.Up < c.Num || !pve.DataMoves(c.States) {
		return false
	}
	lacksCopies := func(state string) bool {
		return strings.Contains(state, "degraded") || strings.Contains(state, "undersized")
	}
	return changed || !slices.ContainsFunc(c.States, lacksCopies)
}
