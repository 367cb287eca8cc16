package op

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// haConfig is the configuration of HA, by name. Proxmox VE 8 has groups, and 9 has rules.
type haConfig struct {
	resources map[string]pve.HAResource
	groups    map[string]pve.HAGroup
	rules     map[string]pve.HARule
}

func (g *gate) readHA() (h haConfig, err error) {
	h = haConfig{groups: map[string]pve.HAGroup{}, rules: map[string]pve.HARule{}}
	if h.resources, err = From(g.Op, "", pve.HAResources().ByName); err != nil {
		return h, err
	}
	major, _, err := g.PVERelease(g.Member)
	switch {
	case err != nil:
	case major < 9:
		h.groups, err = From(g.Op, "", pve.HAGroups().ByName)
	default:
		h.rules, err = From(g.Op, "", pve.HARules().ByName)
	}
	return h, err
}

// relocations returns the guests that the HA manager moves with this configuration.
func (h haConfig) relocations(s cluster.State) []forecast.Relocation {
	resources := maps.Clone(h.resources)
	for sid, r := range resources {
		if h.groups[r.Group].NoFailback.V {
			r.Failback = pve.Bool{Known: true}
			resources[sid] = r
		}
	}
	rules := pve.RulesOfGroups(slices.Collect(maps.Values(h.groups)), resources)
	return forecast.Relocations(s, resources, slices.AppendSeq(rules, maps.Values(h.rules)))
}

// refuseDuringMaintenance refuses to let HA start a guest on a node in maintenance mode, such as one that `quorate maintenance` has left
// there. HA would move it to another node, whether it fits there or not.
func (g *gate) refuseDuringMaintenance(r pve.HAResource, v *engine.Verdict) {
	guest, _ := g.state.GuestByID(r.SID)
	node, _ := g.state.Node(guest.Node)
	old, isManaged := g.ha.resources[r.SID]
	wasStarted := isManaged && old.Request() == pve.HARequestStarted
	if node.HA == pve.HANodeMaintenance && r.Request() == pve.HARequestStarted && !wasStarted {
		v.Refusal.Add(cluster.NodeInMaintenance,
			"%s is in maintenance mode, so HA would move %s away; first run `quorate maintenance disable %[1]s`", node.Name, guest)
	}
}

// judgeHA names the guests that start, stop or move after a change of HA. It refuses to move a guest to where it cannot run.
func (g *gate) judgeHA(c engine.Change, v *engine.Verdict) error {
	e := c.Effect
	if !g.inUse || e.HAResource == nil && e.HAGroup == nil && e.HARule == nil {
		return nil
	}
	if g.ha == nil {
		h, err := g.readHA()
		if err != nil {
			return err
		}
		g.ha = &h
	}

	before := g.ha.relocations(g.stateAfterJoins())
	switch {
	case e.HAResource != nil:
		g.refuseDuringMaintenance(*e.HAResource, v)
		g.addStartOrStop(*e.HAResource, v)
		g.ha.resources[e.HAResource.SID] = *e.HAResource
	case e.HAGroup != nil:
		g.ha.groups[e.HAGroup.Name] = *e.HAGroup
	default:
		g.ha.rules[e.HARule.Name] = *e.HARule
	}

	for _, move := range g.ha.relocations(g.stateAfterJoins()) {
		isOld := func(old forecast.Relocation) bool {
			return old.Guest.VMID == move.Guest.VMID && slices.Equal(old.Targets, move.Targets)
		}
		if slices.ContainsFunc(before, isOld) {
			continue
		}
		if err := g.judgeMove(move, v); err != nil {
			return err
		}
	}
	return nil
}

// stateAfterJoins returns the state with the nodes that the plan joins, because a rule can prefer them.
func (g *gate) stateAfterJoins() cluster.State {
	s := g.state
	s.Nodes = slices.Clone(s.Nodes)
	for _, c := range g.Planned {
		if _, isMember := s.Node(c.Node); c.Step == "join" && c.Node != "" && !isMember {
			s.Nodes = append(s.Nodes, cluster.Node{Name: c.Node, Online: true})
		}
	}
	return s
}

// addStartOrStop names the guest of an HA resource if its new requested state starts or stops it.
func (g *gate) addStartOrStop(r pve.HAResource, v *engine.Verdict) {
	guest, exists := g.state.GuestByID(r.SID)
	old, isManaged := g.ha.resources[r.SID]
	isOff := !guest.IsOn() || isManaged && old.Request().KeepsOff()
	switch {
	case !exists, isManaged && old.Request() == r.Request():
	case !isOff && r.Request().KeepsOff():
		v.Impacts = append(v.Impacts, impact(engine.Stops, guest, "stops"))
	case isOff && r.Request() == pve.HARequestStarted:
		v.Impacts = append(v.Impacts, impact(engine.Starts, guest, "is off, and starts"))
		// From here on it counts as running, because a rule can move it after its start.
		g.state.Guests[slices.Index(g.state.Guests, guest)].Status = pve.StatusRunning
	}
}

func (g *gate) judgeMove(move forecast.Relocation, v *engine.Verdict) error {
	guest := move.Guest
	targets := human.Either(move.Targets)
	if guest.MovesLive() {
		v.Impacts = append(v.Impacts, impact(engine.Moves, guest, "moves from %s to %s, and keeps running", guest.Node, targets))
	} else {
		v.Impacts = append(v.Impacts, impact(engine.Restarts, guest, "moves from %s to %s, and restarts for that", guest.Node, targets))
	}

	if move.LacksMemory {
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory,
			"%s has too little free memory for %s; move other guests away first, or prefer another node", targets, guest)...)
	}
	if err := g.readNeeds(); err != nil {
		return err
	}
	for _, node := range move.Targets {
		if _, isMember := g.state.Node(node); !isMember { // it is checked after its join, when the gate is asked again
			continue
		}
		start, err := operation.StartOn(g.stateForStart(node), guest, node)
		if err != nil {
			return err
		}

		for _, issue := range start.Obstacles {
			v.Refusal.Add(issue.Code, "%s could not run on %s: %s; %s", guest, node, issue.Text, issue.Fix)
		}
		if guest.MovesLive() && start.LosesCPUFeatures != "" {
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, operation.AcceptCPU, operation.OtherCPU,
				"%s has the CPU type host, and can crash on %s, whose CPU has no %s; stop the VM first, or prefer another node",
				guest, node, start.LosesCPUFeatures)...)
		}
	}
	return nil
}
