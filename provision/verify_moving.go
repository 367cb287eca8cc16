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
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/steps"
)

// peeringLimit is how long a change of OSDs or pools may leave placement groups inactive.
const peeringLimit = 2 * time.Minute

// verifyApplied is Verify for a cluster after a run of apply. After new OSDs were created, placement groups peer for some seconds, and then
// move data for hours. Neither is a fault, so after a change verifyApplied waits for the peering and accepts moving data.
func verifyApplied(ctx context.Context, e *steps.Env, res *engine.Result) Report {
	changed := res.Changed > 0
	v := verifyHealth(ctx, e, nil, changed)
	isSettled := func() bool { return !changed || v.report.OK() || !isPeering(v.state.Ceph) }

	if !isSettled() {
		p := wait.Poll{Clock: e.Clock, What: "placement groups to peer", Limit: peeringLimit, Show: e.ShowWait}
		_ = p.Until(ctx, func(ctx context.Context) (bool, string, error) { // after a timeout, the last report shows the fault
			v = verifyHealth(ctx, e, nil, changed)
			return isSettled(), "", nil
		})
	}

	v.checkApplied(res.Plan)
	return v.report
}

// isPeering returns whether all OSDs are up and placement groups are peering, or were a moment ago. The health checks of Ceph clear some
// seconds after the states of the placement groups, so a remaining health check counts as peering too.
func isPeering(c *cluster.Ceph) bool {
	if !c.Runs() || c.Up < c.Num {
		return false
	}
	if slices.ContainsFunc(c.States, cephop.IsPeering) {
		return true
	}

	reportsInactive := slices.Contains(c.Codes(), cephhealth.PGAvailability)
	reportsDegradedThoughClean := c.Unclean == 0 && slices.Contains(c.Codes(), cephhealth.PGDegraded)
	return reportsInactive || reportsDegradedThoughClean
}

// onlyMovesData returns whether Ceph is moving data and has no other fault with its placement groups: all OSDs are up, and each placement
// group that is not clean is active and in recovery or backfill. It returns false if all are clean. Degraded or undersized placement groups
// are accepted only if changed is true, that is, right after apply.
func onlyMovesData(c *cluster.Ceph, changed bool) bool {
	if !c.Runs() || c.Unclean == 0 || c.Up < c.Num || !pve.DataMoves(c.States) {
		return false
	}
	lacksCopies := func(state string) bool {
		return strings.Contains(state, "degraded") || strings.Contains(state, "undersized")
	}
	return changed || !slices.ContainsFunc(c.States, lacksCopies)
}
