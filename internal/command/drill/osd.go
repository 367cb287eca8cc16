package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// OSDBudgets returns the names of the time limits that the budget of OSDDown can have.
func OSDBudgets() []string { return []string{phaseDown, phaseUp, phaseClean, BudgetPause} }

// OSDDown stops an OSD, and starts it again. The error is a *RefusedError if nothing was changed.
func OSDDown(ctx context.Context, c *operation.Cluster, id int, budget operation.Budget, accept ...string) (*DrillReport, error) {
	what := fmt.Sprintf("stop %s", pve.OSDID(id))
	c, s, unlock, err := c.Begin(ctx, fmt.Sprintf("drill osd %d", id), what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	node, err := checkOSDDown(ctx, c, s, id, what, accept)
	if err != nil {
		return nil, err
	}

	d := &drill{c: c, log: c.Log("drill"), accepted: accept}
	d.failure = failure{
		node:     node,
		text:     fmt.Sprintf("stop %s, for 10 minutes at most", pve.OSDID(id)),
		commands: []nodes.Command{nodes.ResetOSDStarts(id), nodes.ArmDrillUndo(nodes.StartOSD(id)), nodes.StopOSD(id)},
		undo:     []nodes.Command{nodes.StartOSD(id), nodes.DisarmDrillUndo()},
	}
	d.report = &DrillReport{
		Drill:    "osd",
		Cluster:  c.Name,
		What:     fmt.Sprintf("%s of %s", pve.OSDID(id), node),
		Observer: s.Ceph.Node,
		Phases:   d.osdPhases(s.Ceph.Up),
	}

	return d.runAndRecord(ctx, func() (*DrillReport, error) {
		const nodeStaysUp = true
		if err := d.measureWrites(ctx, s, []int{id}, budget, nodeStaysUp); err != nil {
			return nil, err
		}
		defer d.writer.abort(ctx)

		// Starting the test writes takes time, so repeat the safety checks.
		if s, err = c.ReadState(ctx); err == nil {
			_, err = checkOSDDown(ctx, c, s, id, what, accept)
		}
		if err != nil {
			return nil, err
		}
		return d.runShort(ctx, budget)
	})
}

// checkOSDDown returns the node of the OSD, and a *RefusedError if the drill must not start.
func checkOSDDown(ctx context.Context, c *operation.Cluster, s cluster.State, id int, what string, accept []string) (node string, err error) {
	i := slices.IndexFunc(s.Ceph.OSDs, func(o pve.OSD) bool { return o.ID == id })
	var reasons operation.Reasons
	switch {
	case s.Ceph.Absent:
		reasons = operation.Because(operation.NoCeph, "the cluster has no Ceph")
	case i < 0:
		reasons = operation.Because(operation.NoSuchOSD, "Ceph has no %s", pve.OSDID(id))
	case !s.Ceph.OSDs[i].Up || !s.Ceph.OSDs[i].In:
		reasons = operation.Because(operation.OSDDown, "%s is not up and in; start it first", pve.OSDID(id))
	default:
		node = s.Ceph.OSDs[i].Node
		if reasons, err = c.OSDLossReasons(ctx, s, id, accept...); err != nil {
			return "", err
		}
		reasons = append(reasons, sshReasons(ctx, c, node)...)
	}
	return node, operation.Refuse(what, reasons)
}

// osdPhases returns the phases of an OSD that stops and starts again. up is the number of OSDs that were up before the drill.
func (d *drill) osdPhases(up int) []Phase {
	// ceph turns a condition on Ceph's status into the test of a phase. While Ceph does not answer, the test is false.
	ceph := func(is func(s *pve.CephStatus) bool) func(view) bool {
		return func(v view) bool { return v.ceph != nil && is(v.ceph) }
	}

	// Placement groups are inactive for a moment while they peer. That fails the drill only if it lasts for peeringTime.
	var inactiveSince time.Time
	staysInactive := func(s *pve.CephStatus) bool {
		now := d.c.Clock.Now()
		if !hasInactivePGs(s) {
			inactiveSince = time.Time{}
		} else if inactiveSince.IsZero() {
			inactiveSince = now
		}
		return !inactiveSince.IsZero() && now.Sub(inactiveSince) >= peeringTime
	}

	return []Phase{{
		Name:     phaseDown,
		Text:     "Ceph marks the OSD down",
		Expected: "some seconds, or 25s if other OSDs must report it",
		Needed:   true,
		limit:    30 * time.Second,
		seen:     ceph(func(s *pve.CephStatus) bool { return s.OSDMap.Up < up }),
	}, {
		Name: phaseDegraded,
		Text: "placement groups are degraded",
		seen: ceph(isDegraded),
	}, {
		Name: phaseInactive,
		Text: "placement groups are inactive, so guests cannot use their data",
		Bad:  true,
		seen: ceph(staysInactive),
	}, {
		Name:   phaseUp,
		Text:   "the OSD is up again",
		Needed: true,
		seen:   ceph(func(s *pve.CephStatus) bool { return d.hasSeen(phaseDown) && s.OSDMap.Up >= up }),
	}, {
		Name:   phaseClean,
		Text:   "all placement groups are active and clean",
		Needed: true,
		seen:   ceph(func(s *pve.CephStatus) bool { return d.hasSeen(phaseUp) && !isDegraded(s) }),
	}}
}

// isDegraded reports whether any placement group is not active+clean.
func isDegraded(s *pve.CephStatus) bool {
	n, _ := s.Dirty()
	return n > 0
}

// hasInactivePGs reports whether any placement group is not active, and so serves no clients.
func hasInactivePGs(s *pve.CephStatus) bool {
	for _, g := range s.PGMap.States {
		if g.Count > 0 && !strings.Contains(g.Name, "active") {
			return true
		}
	}
	return false
}
