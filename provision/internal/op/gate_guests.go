package op

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// A guestPair is a guest before and after the plan, each time after the HA manager has acted. A new VM is off before.
type guestPair struct {
	before, after pve.Guest
	moves         bool // the plan makes HA move it
}

func (c *comparison) guestPairs() []guestPair {
	old := map[int]pve.Guest{}
	for _, guest := range c.before.Guests {
		old[guest.VMID] = guest
	}

	pairs := make([]guestPair, len(c.after.Guests))
	for i, guest := range c.after.Guests {
		before, exists := old[guest.VMID]
		if !exists {
			before = c.planned.Guests[i]
		}
		targets := c.after.Targets[guest.VMID]
		pairs[i] = guestPair{before: before, after: guest, moves: targets != nil && !slices.Equal(targets, c.before.Targets[guest.VMID])}
	}
	return pairs
}

// compareGuests asks where each guest runs, whether it can start there and fail over, and whether the nodes have its memory. It returns an
// error if a failed read leaves an answer open that the plan changes.
func (c *comparison) compareGuests() (unread error) {
	pairs := c.guestPairs()
	for _, p := range pairs {
		c.compareStates(p)
		if p.moves {
			unread = cmp.Or(unread, c.judgeMove(p))
		} else {
			unread = cmp.Or(unread, c.compareStarts(p))
		}
	}
	c.compareMemory(pairs)
	c.compareCasualties()
	return cmp.Or(c.compareFailovers(pairs), c.judgeHostCPUs(pairs), unread)
}

// compareStates names a guest that starts or stops. It refuses to let HA start a guest on a node in maintenance mode, such as one that
// `quorate maintenance` has left there. HA would move it to another node, whether it fits there or not.
func (c *comparison) compareStates(p guestPair) {
	guest := p.before
	v := c.verdictFor(cause{guestResource, guest.SID()})
	switch {
	case p.before.IsOn() && p.after.IsOff():
		c.name(v, engine.Stops, guest, "stops")
	case !p.before.IsOn() && p.after.IsOn():
		c.name(v, engine.Starts, guest, "is off, and starts")
	}

	node, _ := c.live.Node(guest.Node)
	if node.HA == pve.HANodeMaintenance && c.planned.ha.keepsStarted(guest) && !c.live.ha.keepsStarted(guest) {
		v.Refusal.Add(cluster.NodeInMaintenance,
			"%s is in maintenance mode, so HA would move %s away; first run `quorate maintenance disable %[1]s`", node.Name, guest)
	}
}

// verdictOfStart returns the verdict of the change that causes an issue of a guest, or else of one of some other causes.
func (c *comparison) verdictOfStart(guest pve.Guest, issue forecast.Issue, others ...cause) *engine.Decision {
	var causes []cause
	for _, n := range c.planned.Failover.Guests[guest.VMID].Needs {
		if issue.Code == cluster.StorageMissing || issue.Code == cluster.LocalDisk {
			causes = append(causes, cause{storageSettings, n.Storage()})
		}
	}
	return c.verdictFor(slices.Concat(causes, []cause{{guestSettings, guest.SID()}}, others)...)
}

// compareStarts refuses a plan after which a guest cannot start on its node. The guest would keep running, until its next start.
func (c *comparison) compareStarts(p guestPair) error {
	guest := p.after
	if issue, isNew := c.after.NewObstacle(guest, c.before, p.before); isNew {
		c.refuseStart(c.verdictOfStart(guest, issue), guest, issue)
		return nil
	}

	before, after := c.before.NextStart(p.before, guest.Node), c.after.NextStart(guest, guest.Node)
	if len(after.Obstacles) > 0 {
		c.debug("a guest cannot start, but not because of the plan", "guest", guest.SID(), "why", after.Obstacles[0].Text)
	}
	if isOpen := len(after.Unread) > len(before.Unread); isOpen && c.live.Failover.Unread != nil {
		return fmt.Errorf("cannot check whether %s can start: %w", guest, c.live.Failover.Unread)
	}
	return nil
}

func (g *gate) refuseStart(v *engine.Decision, guest pve.Guest, issue forecast.Issue) {
	if g.isNew[guest.SID()] {
		v.Impacts = append(v.Impacts, impact(engine.CannotStart, guest, "cannot start: %s", issue.Text))
	} else {
		v.Impacts = append(v.Impacts, impact(engine.CannotStart, guest, "cannot start again: %s", issue.Text))
	}

	switch issue.Code {
	case cluster.StorageMissing:
		v.Refusal.Add(issue.Code, "guests would lack a storage; keep it for them in the file, or first move these guests or their disks")
	case cluster.BridgeMissing:
		v.Refusal.Add(issue.Code, "%s has no such active bridge; correct the name, or add it under bridges: of each node, "+
			"and run without --target", guest.Node)
	case cluster.NotEnoughMemory:
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, cluster.AcceptMemory, issue.Code,
			"the guest could not start with this memory; correct memory: in the file")...)
	default:
		v.Refusal.Add(issue.Code, "guests could not start; %s", issue.Fix)
	}
}

// judgeMove names a guest that HA moves, and refuses to move it to where it cannot run.
func (c *comparison) judgeMove(p guestPair) error {
	guest := p.after
	live, _ := c.planned.Guest(guest.VMID)
	guest.Node = live.Node
	targets := c.after.Targets[guest.VMID]

	v := c.verdictFor(causesOfMove(guest)...)
	switch to := human.Either(targets); {
	case c.live.IsOffline(guest.Node):
		c.name(v, engine.Starts, guest, "starts on %s, because %s is offline", to, guest.Node)
	case guest.MovesLive():
		c.name(v, engine.Moves, guest, "moves from %s to %s, and keeps running", guest.Node, to)
	default:
		c.name(v, engine.Restarts, guest, "moves from %s to %s, and restarts for that", guest.Node, to)
	}

	// The storages change first, and a migration needs them on both nodes.
	issue, isNew := c.after.NewObstacle(guest, c.before, p.before)
	if isNew && issue.Code == cluster.StorageMissing && !c.isNew[guest.SID()] && !c.live.IsOffline(guest.Node) {
		c.refuseStart(c.verdictOfStart(guest, issue), guest, issue)
	}

	for _, node := range targets {
		if _, isMember := c.state.Node(node); !isMember { // it is checked after its join, when the gate is asked again
			continue
		}
		start := c.after.Move(guest, node)
		for _, issue := range start.Obstacles {
			c.name(v, engine.CannotStart, guest, "cannot start on %s: %s", node, issue.Text)
			v.Refusal.Add(issue.Code, "%s could not run on %s: %s; %s", guest, node, issue.Text, issue.Fix)
		}
		if err := c.live.Failover.Nodes[node].Unread; err != nil && start.Unknown {
			return fmt.Errorf("cannot check whether %s can run on %s: %w", guest, node, err)
		}
	}
	return nil
}

// judgeHostCPUs refuses to move a running VM to a CPU that lacks some of its instructions. It reads these VMs again, because a migration
// keeps the CPU type with which a VM runs, and not that of its next start.
func (c *comparison) judgeHostCPUs(pairs []guestPair) error {
	var moving []pve.Guest
	for _, p := range pairs {
		if live, _ := c.planned.Guest(p.after.VMID); p.moves && live.MovesLive() && !c.isNew[live.SID()] {
			moving = append(moving, live)
		}
	}
	if moving == nil {
		return nil
	}

	s := c.state
	s.IgnoresRunningMachines = true
	if err := c.checks.ReadStarts(c.Ctx, &s, moving, s.NodeNames()); err != nil {
		return err
	}
	startOn := forecast.Starter(s)
	for _, guest := range moving {
		for _, node := range c.after.Targets[guest.VMID] {
			start := startOn(guest, node)
			if err := cmp.Or(s.Failover.Nodes[node].Unread, s.Failover.Nodes[guest.Node].Unread); err != nil && start.UnknownCPU {
				return fmt.Errorf("cannot check whether %s can run on %s: %w", guest, node, err)
			}
			if start.LosesCPUFeatures != "" {
				v := c.verdictFor(causesOfMove(guest)...)
				v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, operation.AcceptCPU, operation.OtherCPU,
					"%s has the CPU type host, and can crash on %s, whose CPU has no %s; stop the VM first, or prefer another node",
					guest, node, start.LosesCPUFeatures)...)
			}
		}
	}
	return nil
}

// compareMemory refuses a plan whose guests need more memory on a node than it has free.
func (c *comparison) compareMemory(pairs []guestPair) {
	for _, node := range c.after.Overfilled(c.before) {
		var names []string
		var causes []cause
		for _, p := range pairs {
			sid := p.after.SID()
			switch {
			case p.after.Node != node || !p.after.IsOn():
				continue
			case p.moves:
				causes = append(causes, causesOfMove(p.after)...)
			case !p.before.IsOn():
				causes = append(causes, cause{guestResource, sid})
			case p.after.Memory > p.before.Memory:
				causes = append(causes, cause{guestSettings, sid})
			default:
				continue
			}
			names = append(names, p.after.String())
		}
		if names == nil {
			c.debug("a node lacks memory for a guest that HA moves without the plan too", "node", node)
			continue
		}

		v := c.verdictFor(causes...)
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory,
			"%s has too little free memory for %s; move other guests away first, or choose less memory or another node",
			node, human.ShortList(names))...)
	}
}
