package build

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// The nodes of a network need one MTU, but they are changed one after the other. The first node with a larger MTU has no partner for its
// test. If the test of the second one fails, the first gets its old MTU back too.

// A networkStep has what the nodes of the step "network" share. They are changed one at a time.
type networkStep struct {
	activated []*networkPlan
}

// markTested notes that large packets have passed in a network, between the nodes that have its larger MTU.
func (s *networkStep) markTested(network string) {
	for _, p := range s.activated {
		p.untested = slices.DeleteFunc(p.untested, func(name string) bool { return name == network })
	}
}

// restoreUntested restores the MTUs of the nodes whose larger MTU no test has confirmed, and describes the result for each.
func (s *networkStep) restoreUntested(o *op.Op) (states []string) {
	for _, p := range s.activated {
		if len(p.untested) == 0 {
			continue
		}
		p.untested = nil
		if err := p.restoreMTUs(o); err != nil {
			states = append(states, fmt.Sprintf("%s may still have its larger MTU, because its restore has failed: %v", p.node, err))
		} else {
			states = append(states, p.node+" has its old MTU again too")
		}
	}
	return states
}

// restoreMTUs undoes the changes of MTUs in a plan that was activated, the last one first. Its other changes have passed their tests.
func (p *networkPlan) restoreMTUs(o *op.Op) error {
	back := &networkPlan{
		Env: p.Env, step: &networkStep{}, node: p.node, want: p.want, file: p.file,
		before: maps.Clone(p.all), all: maps.Clone(p.all), refused: p.all.Refused(), isRestore: true,
	}
	for _, c := range slices.Backward(engine.Of(p.changes, engine.Create, engine.Update)) {
		name := strings.TrimPrefix(c.Path, "interface/")
		if _, exists := p.all[name]; exists {
			back.edit(name, "", func(i *pve.Interface) { i.MTU = p.before[name].MTU })
		}
	}
	if len(back.changes) == 0 {
		return nil
	}

	o.Report.Progress(p.node, "restoring its old MTU")
	for _, c := range back.changes {
		if err := c.Do(o.Ctx, o.Report); err != nil {
			return err
		}
	}
	return back.activate(o)
}

// checkOfflineNodes forbids the activation c if it changes an MTU in use while a node is offline.
func (p *networkPlan) checkOfflineNodes(c engine.Change) engine.Change {
	getsOtherMTU := func(name string) bool { return p.links.IsUsed(name) && p.all.MTU(name) != p.before.MTU(name) }
	if len(p.Offline) == 0 || !slices.ContainsFunc(p.before.Names(), getsOtherMTU) {
		return c
	}
	return p.UnlessAccepted(c, cluster.AcceptNodes, "%s is offline, and would come back with another MTU than the other nodes; start it first",
		strings.Join(p.Offline, ", "))
}
