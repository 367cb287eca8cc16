package op

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
)

// Gate returns the gate of apply. It judges the way of each change by the live cluster, with the checks of the operations. It judges their
// result by comparing the cluster after them with the live one.
func Gate(e *Env) engine.Gate {
	return func(ctx context.Context, q engine.Question) (engine.GateResult, error) {
		g := &gate{Op: &Op{Env: e, Ctx: ctx}, Question: q, isNew: map[string]bool{}}
		g.checks = g.Operation()
		if err := g.unlessUnreadAccepted(g.read()); err != nil {
			return engine.GateResult{}, err
		}

		verdicts := make([]engine.Decision, len(q.Changes))
		for i, c := range q.Changes {
			if err := g.judgeWay(c, &verdicts[i]); err != nil {
				return engine.GateResult{}, err
			}
		}
		results := make([]engine.Decision, len(q.Changes))
		if err := g.judgeResult(results); err != nil {
			return engine.GateResult{}, err
		}

		for i, c := range q.Changes {
			v := &verdicts[i]
			way, result := g.unaccepted(v.Refusal), g.unaccepted(results[i].Refusal)
			v.Impacts = append(v.Impacts, results[i].Impacts...)
			v.Advice = cmp.Or(v.Advice, results[i].Advice)
			v.Refusal = append(way, result...)
			v.Temporary = len(result) == 0 && !slices.ContainsFunc(way, isLasting)
			g.debug("judged a change", "step", c.Step, "node", c.Node, "path", c.Path, "impacts", len(v.Impacts), "refusal", v.Refusal.Codes())
		}
		return engine.GateResult{InUse: g.inUse, Decisions: verdicts}, nil
	}
}

// A gate is one call of the Gate.
type gate struct {
	*Op
	engine.Question
	checks *operation.Cluster

	state     cluster.State // without the guests that the run creates
	allGuests []pve.Guest   // with those of them that exist already
	isNew     map[string]bool
	inUse     bool

	namedCephUsers bool
	layout         crush.Layout // after the changes that were judged so far; it is read when a change needs it
}

// debug logs why the gate allows or refuses something.
func (g *gate) debug(text string, args ...any) {
	if g.Log != nil {
		g.Log.DebugContext(g.Ctx, "gate: "+text, args...)
	}
}

// read reads the state of the cluster, and finds out whether it is in use. What cannot be read counts as in use.
func (g *gate) read() (err error) {
	g.inUse = true
	if g.state, err = g.State(g.Ctx); err != nil {
		return err
	}
	if err := g.state.Unread[cluster.PartNodes]; err != nil {
		return err
	}
	for i, guest := range g.state.Guests {
		// If pvestatd hangs, as on a lost NFS server, the guests of its node have no status. They usually still run.
		if n, _ := g.state.Node(guest.Node); n.Silent && !guest.IsOff() {
			g.state.Guests[i].Status = pve.StatusRunning
		}
	}

	for _, c := range slices.Concat(g.Planned, g.Confirmed) {
		g.isNew[c.NewGuest] = true
	}
	g.allGuests = g.state.Guests
	g.state.Guests = slices.DeleteFunc(slices.Clone(g.allGuests), func(guest pve.Guest) bool { return g.isNew[guest.SID()] })
	if len(g.running()) > 0 || g.state.Unread[cluster.PartCeph] != nil {
		return nil
	}

	pools, err := g.readPools()
	g.inUse = err != nil || slices.ContainsFunc(pools, func(p pve.Pool) bool { return p.Used.V > 0 })
	return err
}

// managerPool has the data of Ceph's manager.
const managerPool = ".mgr"

// readPools returns the pools of Ceph that can have data of users.
func (g *gate) readPools() ([]pve.Pool, error) {
	ceph := g.state.Ceph
	if !ceph.Runs() {
		return nil, nil
	}
	pools, err := pve.ReadCeph[[]pve.Pool](g.Ctx, g.Nodes.API(ceph.Node), ceph.Node, "pool")
	return slices.DeleteFunc(pools, func(p pve.Pool) bool { return p.Name == managerPool }), err
}

// running returns the guests that run.
func (g *gate) running() []pve.Guest {
	return slices.DeleteFunc(slices.Clone(g.state.Guests), func(guest pve.Guest) bool { return !guest.IsOn() })
}

// judgeWay adds to v what a change does while it is made, and the reasons against that. Each function looks at its own part of the effect.
func (g *gate) judgeWay(c engine.Change, v *engine.Decision) error {
	for _, judge := range []func(engine.Change, *engine.Decision) error{
		g.judgeCutOff, g.judgeCeph, g.judgeClasses, g.judgeVM, g.judgeDiskSize,
	} {
		if err := g.unlessUnreadAccepted(judge(c, v)); err != nil {
			return err
		}
	}
	return nil
}

// judgeCutOff asks whether the cluster can lose a node, as maintenance does. The guests of the node stay on it.
func (g *gate) judgeCutOff(c engine.Change, v *engine.Decision) error {
	s, node := g.state, c.Node
	if _, isMember := s.Node(node); !c.Effect.CutsOff || !g.inUse || !isMember {
		return nil
	}
	for _, guest := range g.running() {
		if guest.Node == node {
			v.Impacts = append(v.Impacts, impact(engine.Hangs, guest, "can hang or lose its network for some minutes if the new network does not work"))
		}
	}
	if len(s.Nodes) < 2 {
		return nil
	}
	if len(v.Impacts) > 0 {
		v.Advice = fmt.Sprintf("to move its guests away first, run `quorate maintenance enable %s`, and apply with --nodes %[1]s --target network", node)
	}
	if parts := slices.Sorted(maps.Keys(s.Unread)); len(parts) > 0 {
		return s.Unread[parts[0]]
	}

	s.Guests = slices.DeleteFunc(slices.Clone(s.Guests), func(guest pve.Guest) bool { return guest.Node == node })
	reasons, err := g.checks.LossReasons(g.Ctx, s, node, g.Accept...)
	v.Refusal = append(v.Refusal, reasons...)
	isWaiting := g.Begun && len(g.unaccepted(reasons)) > 0
	if err != nil || isWaiting || len(s.Ceph.UpOSDs(node)) == 0 || g.namedCephUsers {
		return err
	}

	// All writes to Ceph wait for an OSD that is cut off, until it is marked down. That is the same for each node, so it is said once.
	g.namedCephUsers = true
	users, err := g.cephUsers("")
	for _, guest := range users {
		if guest.Node != node {
			v.Impacts = append(v.Impacts, impact(engine.Hangs, guest, "can hang while a node with OSDs is cut off, because it has a disk in Ceph"))
		}
	}
	return err
}

// impact returns an impact whose text is the name of the guest and the formatted rest of the sentence.
func impact(kind engine.ImpactKind, guest pve.Guest, format string, args ...any) engine.Impact {
	return engine.Impact{Kind: kind, Guest: guest.SID(), Text: guest.String() + " " + fmt.Sprintf(format, args...)}
}

// unaccepted drops repeated reasons, and those that the user has accepted. A change can be the repair, so each reason can be accepted: by
// its code, if it has no other name.
func (g *gate) unaccepted(all operation.Reasons) (left operation.Reasons) {
	for _, r := range all {
		if r.Accept == "" {
			r = operation.UnlessAccepted(nil, string(r.Code), r.Code, "%s", r.Text)[0]
		}
		if !slices.Contains(g.Accept, r.Accept) && !slices.Contains(left, r) {
			left = append(left, r)
		}
	}
	return left
}

// unlessUnreadAccepted returns the error of a read with the way on, or nil if the user has accepted such errors.
func (g *gate) unlessUnreadAccepted(err error) error {
	if err == nil || slices.Contains(g.Accept, string(cluster.NotRead)) {
		if err != nil {
			g.debug("a check is skipped, because the user has accepted failed reads", "error", err.Error())
		}
		return g.Ctx.Err()
	}
	return fmt.Errorf("check what the change does to the running cluster: %w (use --accept %s to continue anyway)", err, cluster.NotRead)
}

// isLasting returns whether a reason against the way of a change needs a person. The others can end while the cluster recovers from an earlier change.
func isLasting(r operation.Reason) bool {
	return slices.Contains([]cluster.Code{
		cluster.HarmfulOSDFlag, NoPlaceForCopies, OSDsWouldBeFull, TooFewCopies, otherDeviceClass, cluster.StorageFull,
	}, r.Code)
}

// UnlessAccepted returns c as a forbidden change with the formatted reason, which names `--accept name` as a way on. If the user has
// accepted name, it returns c unchanged.
func (e *Env) UnlessAccepted(c engine.Change, name, format string, args ...any) engine.Change {
	if why := operation.UnlessAccepted(e.Accept, name, cluster.Code(name), format, args...); why != nil {
		return c.Refused(why)
	}
	return c
}
