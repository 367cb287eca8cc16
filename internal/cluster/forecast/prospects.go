package forecast

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// Prospects is a cluster after the HA manager has started, stopped and moved its guests as a configuration says. Compare the Prospects of
// two configurations to learn what a change does.
type Prospects struct {
	cluster.State
	// Targets has the nodes among which the HA manager chooses for each guest that it moves, by VMID. In State, such a guest is on the one
	// with the most free memory.
	Targets map[int][]string

	forecaster *forecaster
	known      map[string]bool  // the SIDs of the services that the HA manager has today
	failovers  map[string]Guest // by SID; nil until they are needed
}

// ProspectsOf returns the prospects of changed, which is the live state with another configuration of its guests, its storages and HA. Both
// need HA and Failover.
func ProspectsOf(live, changed cluster.State) *Prospects {
	p := &Prospects{State: changed, Targets: map[int][]string{}, known: map[string]bool{}}
	p.Guests = withBalloons(changed)
	p.startAndStop()
	p.move()
	p.updateServices()

	live.Guests = withBalloons(live)
	had, has := neededMemory(live.Guests), neededMemory(p.Guests)
	p.Nodes = slices.Clone(p.Nodes)
	for i, n := range p.Nodes {
		p.Nodes[i].MemoryUsed = max(n.MemoryUsed+has[n.Name]-had[n.Name], 0)
	}

	p.forecaster = newForecaster(p.State)
	return p
}

// startAndStop gives each HA guest the state that its resource requests. HA does not start a guest in the state error.
func (p *Prospects) startAndStop() {
	hasFailed := map[string]bool{}
	for _, v := range p.HA.Services {
		hasFailed[v.SID] = v.State == pve.HAServiceError
	}

	for i, g := range p.Guests {
		switch r, isManaged := p.Failover.Resources[g.SID()]; {
		case !isManaged:
		case r.Request().KeepsOff():
			p.Guests[i].Status = pve.StatusStopped
		case r.Request() == pve.HARequestStarted && !g.IsOn() && !hasFailed[g.SID()]:
			p.Guests[i].Status = pve.StatusRunning
		}
	}
}

func (p *Prospects) move() {
	p.Targets = relocations(p.State)
	free := freeMemoryByNode(p.State)
	for i, g := range p.Guests {
		if targets := p.Targets[g.VMID]; targets != nil {
			node := slices.MaxFunc(targets, func(a, b string) int { return cmp.Compare(free[a], free[b]) })
			free[node] -= g.MemoryNeeded()
			p.Guests[i].Node = node
		}
	}
}

// updateServices makes the status of the HA manager agree with the resources and the guests.
func (p *Prospects) updateServices() {
	services := map[string]pve.HAService{}
	for _, v := range p.HA.Services {
		services[v.SID] = v
		p.known[v.SID] = true
	}

	for _, g := range p.Guests {
		r, isManaged := p.Failover.Resources[g.SID()]
		if !isManaged {
			continue
		}
		v := pve.HAService{SID: g.SID(), Known: true, Node: g.Node, Requested: r.Request(), State: pve.HAServiceStopped}
		if old := services[v.SID].State; old.Phase() == pve.HAHalted {
			v.State = old
		} else if g.IsOn() {
			v.State = pve.HAServiceStarted
		}
		services[v.SID] = v
	}

	ha := *p.HA
	ha.Services = slices.SortedFunc(maps.Values(services), func(a, b pve.HAService) int { return strings.Compare(a.SID, b.SID) })
	p.HA = &ha
}

// neededMemory returns the bytes that the running guests need, by node.
func neededMemory(guests []pve.Guest) map[string]int64 {
	needed := map[string]int64{}
	for _, g := range guests {
		if g.IsOn() {
			needed[g.Node] += g.MemoryNeeded()
		}
	}
	return needed
}

// NodesOf returns the nodes on which a guest of the State can end up.
func (p *Prospects) NodesOf(g pve.Guest) []string {
	if targets := p.Targets[g.VMID]; targets != nil {
		return targets
	}
	return []string{g.Node}
}

// NextStart returns whether a guest can be started on a node.
func (p *Prospects) NextStart(g pve.Guest, node string) Start {
	g.Status = pve.StatusStopped
	return p.forecaster.startOn(g, node)
}

// Move returns whether a guest can run on a node after a migration from g.Node.
func (p *Prospects) Move(g pve.Guest, node string) Start { return p.forecaster.startOn(g, node) }

// Overfilled returns the nodes whose guests need more memory than before, and more than the node has free for that.
func (p *Prospects) Overfilled(before *Prospects) (nodes []string) {
	had, has := neededMemory(before.Guests), neededMemory(p.Guests)
	free := freeMemoryByNode(before.State)
	for _, n := range p.Nodes {
		if n.Memory > 0 && has[n.Name]-had[n.Name] > free[n.Name] {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// NewObstacle returns a reason why a guest cannot start on its node that it did not have before, when it was the guest old.
func (p *Prospects) NewObstacle(g pve.Guest, before *Prospects, old pve.Guest) (_ Issue, found bool) {
	if missing := p.newlyMissingFeatures(g, before); missing != nil {
		return Issue{Code: cluster.CPUMissing, Fix: "choose a CPU type that the nodes support",
			Text: "the CPU of " + g.Node + " lacks " + human.ShortList(missing)}, true
	}

	// QEMU maps all memory at the start, also with a balloon, and Linux refuses more than it has.
	_, existed := before.Failover.Guests[g.VMID]
	grows := !existed || g.Memory > old.Memory
	if n, _ := p.Node(g.Node); g.Kind == pve.KindVM && grows && n.Memory > 0 && g.Memory > n.Memory {
		return Issue{Code: cluster.NotEnoughMemory, Fix: "choose less memory",
			Text: "it has " + human.Size(g.Memory) + " of memory, and " + n.Name + " has only " + human.Size(n.Memory)}, true
	}

	had := before.NextStart(old, g.Node).Obstacles
	return lookup.First(p.NextStart(g, g.Node).Obstacles, func(i Issue) bool {
		isImage := !existed && i.Code == cluster.FileMissing // Proxmox VE does not create the VM without it
		return !isImage && !slices.ContainsFunc(had, func(other Issue) bool { return other.Text == i.Text })
	})
}

// newlyMissingFeatures returns the CPU features that a VM needs and its node lacks, and that it did not need before. KVM provides some
// features that /proc/cpuinfo does not list. So except for the types x86-64-v2 and up, only instruction sets count.
func (p *Prospects) newlyMissingFeatures(g pve.Guest, before *Prospects) (missing []string) {
	name := p.Failover.Guests[g.VMID].CPUType
	flags := p.Failover.Nodes[g.Node].CPU.Flags
	if flags == nil {
		return nil
	}
	old := before.Failover.Guests[g.VMID].CPUType
	needed := slices.Concat(p.Failover.CPUTypes[old].Features, p.Failover.CPUTypes["kvm64"].Features)
	for _, feature := range featuresNotIn(featuresNotIn(p.Failover.CPUTypes[name].Features, flags), needed) {
		if strings.HasPrefix(name, "x86-64-v") || isInstructionSet(feature) {
			missing = append(missing, feature)
		}
	}
	return missing
}
