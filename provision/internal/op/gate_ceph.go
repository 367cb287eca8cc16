package op

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
)

// The codes of the reasons against a change of Ceph.
const (
	NoPlaceForCopies cluster.Code = "NoPlaceForCopies"
	OSDsWouldBeFull  cluster.Code = "OSDsWouldBeFull"
	TooFewCopies     cluster.Code = "TooFewCopies"
)

// judgeCeph judges a change that moves data, or after which a pool needs more copies.
func (g *gate) judgeCeph(c engine.Change, v *engine.Decision) error {
	e := c.Effect
	if e.NeedsCleanCeph && g.inUse {
		if err := g.state.Unread[cluster.PartCeph]; err != nil {
			return err
		}
		v.Refusal = append(v.Refusal, g.uncleanReasons()...)
	}

	switch {
	case !g.state.Ceph.Runs():
	case e.Rack != "" && g.inUse, e.Pool != nil && e.Pool.MinSize == 0:
		return g.judgeLayout(c, v)
	case e.Pool != nil && g.inUse:
		return g.judgeMinSize(*e.Pool, v)
	}
	return nil
}

// layoutAfter returns the OSDs and the rules of Ceph after a change.
func layoutAfter(l crush.Layout, c engine.Change) crush.Layout {
	switch e := c.Effect; {
	case e.Rack != "":
		return l.WithRack(c.Node, e.Rack)
	case e.OSD != nil:
		return l.WithOSD(c.Node, possibleClasses(*e.OSD)[0], float64(e.OSD.Disk.Size.V))
	case e.Pool == nil, e.Pool.MinSize > 0:
		return l
	case e.Pool.Size > 0:
		return l.WithSize(e.Pool.Now.Name, e.Pool.Now.Size, e.Pool.Size)
	}
	return l.WithPlacement(c.Effect.Pool.Now.Name, c.Effect.Pool.Placement)
}

// uncleanReasons returns why Ceph is not ready to move data. Data that an earlier change of the run moves is no reason, because that can
// take hours, and would move again.
func (g *gate) uncleanReasons() operation.Reasons {
	accept := g.Accept
	if ceph := g.state.Ceph; g.Begun && ceph.Runs() && ceph.Up == ceph.Num && pve.DataMoves(ceph.States) {
		accept = append(slices.Clone(accept), cluster.AcceptRecovery, cephhealth.PGDegraded)
	}
	return operation.ProblemReasons(g.state, accept, operation.IsCeph)
}

// judgeMinSize refuses a higher min_size while placement groups can have fewer copies. They would become inactive at once.
func (g *gate) judgeMinSize(p engine.PoolChange, v *engine.Decision) error {
	ceph := g.state.Ceph
	switch {
	case p.MinSize > p.Now.Size:
		v.Refusal.Add(TooFewCopies, "the pool has only %d copies, so it would stop until Ceph has made more; "+
			"first apply the new size with minSize: %d, and wait until Ceph has recovered", p.Now.Size, p.Now.MinSize)
	case ceph.Degraded > 0 || ceph.Up < ceph.In:
		v.Refusal.Add(cluster.PGsWouldGoOffline, "placement groups with fewer than %d copies would become inactive; "+
			"until Ceph has recovered, write minSize: %d in the file", p.MinSize, p.Now.MinSize)
	default:
		return nil
	}
	return g.addHanging(p.Now.Name, v)
}

// judgeLayout refuses a change after which the rule of a pool finds no place for a copy, or the OSDs have no room. Ceph accepts such a
// change, and can even report HEALTH_OK while no write ends.
func (g *gate) judgeLayout(c engine.Change, v *engine.Decision) error {
	if g.followsNewOSDs(c) {
		g.debug("the places and the room in Ceph are checked when the new OSDs exist", "path", c.Path)
		return nil
	}
	if !g.readLayout(v) {
		return g.Ctx.Err()
	}
	ceph := g.state.Ceph
	before := g.layout
	g.layout = layoutAfter(before, c)

	short := forecast.NewShortages(&before, &g.layout)
	for _, s := range short {
		v.Refusal.Add(NoPlaceForCopies, "pool %s would need %d %s with OSDs, but Ceph would have %d, so writes can hang; %s",
			s.Pool, s.Copies, domainsText(s.Part), s.Places, placesAdvice(c, s.Part))
		if err := g.addHanging(s.Pool, v); err != nil {
			return err
		}
	}
	if len(short) > 0 {
		return nil
	}

	fill := forecast.FillAfter(ceph.Layout, &g.layout)
	if fill > g.layout.BackfillFull && fill > forecast.FillAfter(ceph.Layout, &before) {
		v.Refusal.Add(OSDsWouldBeFull, "an OSD would be %.0f %% full, and Ceph stops at %.0f %%; first add OSDs, or delete data",
			100*fill, 100*g.layout.BackfillFull)
	}
	return nil
}

// followsNewOSDs returns whether the plan changes OSDs before c. The gate is asked again after that.
func (g *gate) followsNewOSDs(c engine.Change) bool {
	for _, other := range g.Planned {
		if other.Step == c.Step || other.Step == "ceph-osds" {
			return other.Step != c.Step
		}
	}
	return false
}

// readLayout reads the OSDs and the rules of Ceph, unless that was done before. A failure is a temporary refusal.
func (g *gate) readLayout(v *engine.Decision) (isRead bool) {
	if ceph := g.state.Ceph; ceph.Layout == nil {
		if err := g.checks.ReadLayout(g.Ctx, ceph); err != nil {
			v.Refusal.Add(cluster.NotRead, "%v; try again in a minute", err) // a new OSD reports its size after some seconds
			return false
		}
		g.layout = *ceph.Layout
	}
	return true
}

func domainsText(p crush.Part) string {
	if p.Class == "" {
		return p.Domain + "s"
	}
	return fmt.Sprintf("%ss of the class %s", p.Domain, p.Class)
}

func placesAdvice(c engine.Change, p crush.Part) string {
	switch {
	case c.Effect.Rack != "": // the nodes move one after the other, so racks can be missing only in between
		return "give the nodes enough different racks in the file; if they have them, move single nodes with --nodes, " +
			"if necessary first into a rack with a new name"
	case p.Domain == "rack":
		return "give the nodes enough different racks in the file, and run without --target and --nodes"
	}
	return "first add OSDs, or correct the file"
}

// addHanging names the running guests that have a disk in a pool.
func (g *gate) addHanging(pool string, v *engine.Decision) error {
	users, err := g.cephUsers(pool)
	for _, guest := range users {
		v.Impacts = append(v.Impacts, impact(engine.Hangs, guest, "can hang, because it has a disk in pool %s", pool))
	}
	return err
}

// cephUsers returns the running guests that have a disk in a pool of the cluster's own Ceph, or with "" in any pool.
func (g *gate) cephUsers(pool string) ([]pve.Guest, error) {
	if g.state.Failover == nil {
		g.state.IgnoresRunningMachines = true
		if err := g.checks.ReadStarts(g.Ctx, &g.state, g.running(), nil); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(g.running(), func(guest pve.Guest) bool { return !forecast.HasDiskInPool(g.state.Failover, guest, pool) }), nil
}
