package op

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// readNeeds reads what the guests need to start, and what the nodes provide, unless that was read before.
func (g *gate) readNeeds() error {
	if g.state.Failover != nil {
		return nil
	}
	g.state.IgnoresRunningMachines = true
	return g.checks.ReadStarts(g.Ctx, &g.state, g.state.Guests, g.state.NodeNames())
}

// startObstacles returns why a guest cannot start on its own node after the changes so far. readNeeds must have succeeded.
func (g *gate) startObstacles(guest pve.Guest) []forecast.Issue {
	return forecast.StartOn(g.stateForStart(guest.Node), guest, guest.Node).Obstacles
}

// stateForStart returns the state with the storages, and the bridges of a node, after the changes so far. readNeeds must have succeeded.
func (g *gate) stateForStart(node string) cluster.State {
	failover := *g.state.Failover
	failover.Storages = maps.Clone(failover.Storages)
	maps.Copy(failover.Storages, g.storages)
	for _, bridge := range g.bridges[node] {
		if has := failover.Nodes[node].Has; has != nil {
			has[bridge] = true
		}
	}

	s := g.state
	s.Failover = &failover
	return s
}

// judgeStorage refuses to take a storage away from a guest that needs it. The guest would keep running, but not start again.
func (g *gate) judgeStorage(c engine.Change, v *engine.Verdict) error {
	change := c.Effect.Storage
	if change == nil {
		return nil
	}
	defer func() { g.storages[change.To.ID] = change.To }()
	if !g.inUse || !g.narrows(*change) {
		return nil
	}
	if err := g.readNeeds(); err != nil {
		return err
	}

	before := map[int][]forecast.Issue{}
	for _, guest := range g.state.Guests {
		before[guest.VMID] = g.startObstacles(guest)
	}
	g.storages[change.To.ID] = change.To

	for _, guest := range g.state.Guests {
		for _, issue := range g.startObstacles(guest) {
			if !slices.ContainsFunc(before[guest.VMID], func(old forecast.Issue) bool { return old.Text == issue.Text }) {
				v.Impacts = append(v.Impacts, impact(engine.CannotStart, guest, "cannot start again: %s", issue.Text))
				break
			}
		}
	}
	if len(v.Impacts) > 0 {
		v.Refusal.Add(cluster.StorageMissing, "guests need what it removes; keep that in the file, or first move these guests or their disks")
	}
	return nil
}

// narrows returns whether a storage loses a node or a type of content, or is no longer shared.
func (g *gate) narrows(s engine.StorageChange) bool {
	losesNode := slices.ContainsFunc(g.state.NodeNames(), func(n string) bool { return s.Now.EnabledOn(n) && !s.To.EnabledOn(n) })
	losesContent := slices.ContainsFunc(s.Now.Content, func(kind string) bool { return !slices.Contains(s.To.Content, kind) })
	return losesNode || losesContent || s.Now.IsShared() && !s.To.IsShared()
}

// judgeCards names a running VM whose network cards change, which Proxmox VE does at once. It refuses a bridge that the node lacks.
func (g *gate) judgeCards(c engine.Change, v *engine.Verdict) error {
	if c.Effect.Bridges != nil {
		g.bridges[c.Node] = c.Effect.Bridges
	}
	if !g.inUse {
		return nil
	}

	for _, card := range c.Effect.Cards {
		guest, exists := g.state.Guest(card.VMID)
		if !exists {
			continue
		}
		if guest.IsOn() && !card.IsNew {
			v.Impacts = append(v.Impacts, impact(engine.LosesNetwork, guest, "can lose its connections, because %s changes at once", card.Name))
		}
		if card.Bridge == "" || slices.Contains(g.bridges[guest.Node], card.Bridge) {
			continue
		}

		active, err := OfNode(g.Op, guest.Node, pve.ReadBridges)
		if err != nil {
			return err
		}
		if !active[card.Bridge] {
			v.Refusal.Add(cluster.BridgeMissing, "%s has no active bridge %s; correct the name, or add it under bridges: of each node, "+
				"and run without --target", guest.Node, card.Bridge)
		}
	}
	return nil
}
