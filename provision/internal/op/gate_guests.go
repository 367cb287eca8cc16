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

// causesOfStart returns what decides whether a guest can start on a node.
func (c *comparison) causesOfStart(guest pve.Guest, issue forecast.Issue) (causes []cause) {
	for _, n := range c.planned.Failover.Guests[guest.VMID].Needs {
		if issue.Code == cluster.StorageMissing || issue.Code == cluster.LocalDisk {
			causes = append(causes, cause{storageSettings, n.Storage()})
		}
	}
	return append(causes, cause{guestSettings, guest.SID()})
}

// compareStarts refuses a plan after which a guest cannot start on its node. The guest would keep running, until its next start.
func (c *comparison) compareStarts(p guestPair) error {
	guest := p.after
	if c.isNew[guest.SID()] {
		return nil
	}
	if missing := c.after.NewlyMissingFeatures(guest, c.before); missing != nil {
		c.refuseStart(guest, forecast.Issue{Code: cluster.CPUMissing, Fix: "choose a CPU type that the nodes support",
			Text: fmt.Sprintf("the CPU of %s lacks %s", guest.Node, human.ShortList(missing))})
		return nil
	}

	before, after := c.before.NextStart(p.before, guest.Node), c.after.NextStart(guest, guest.Node)
	if issue, isNew := newObstacle(before, after); isNew {
		c.refuseStart(guest, issue)
		return nil
	}
	if len(after.Obstacles) > 0 {
		c.debug("a guest cannot start, but not because of the plan", "guest", guest.SID(), "why", after.Obstacles[0].Text)
	}
	if isOpen := len(after.Unread) > len(before.Unread); isOpen && c.live.Failover.Unread != nil {
		return fmt.Errorf("cannot check whether %s can start: %w", guest, c.live.Failover.Unread)
	}
	return nil
}

func newObstacle(before, after forecast.Start) (_ forecast.Issue, found bool) {
	for _, issue := range after.Obstacles {
		if !slices.ContainsFunc(before.Obstacles, func(old forecast.Issue) bool { return old.Text == issue.Text }) {
			return issue, true
		}
	}
	return forecast.Issue{}, false
}

func (c *comparison) refuseStart(guest pve.Guest, issue forecast.Issue) {
	v := c.verdictFor(c.causesOfStart(guest, issue)...)
	c.name(v, engine.CannotStart, guest, "cannot start again: %s", issue.Text)
	switch {
	case hasReason(v, issue.Code):
	case issue.Code == cluster.StorageMissing:
		v.Refusal.Add(issue.Code, "guests would lack a storage; keep it for them in the file, or first move these guests or their disks")
	case issue.Code == cluster.BridgeMissing:
		v.Refusal.Add(issue.Code, "%s has no such active bridge; correct the name, or add it under bridges: of each node, "+
			"and run without --target", guest.Node)
	default:
		v.Refusal.Add(issue.Code, "%s could not start again; %s", guest, issue.Fix)
	}
}

func hasReason(v *engine.Decision, code cluster.Code) bool {
	return slices.ContainsFunc(v.Refusal, func(r operation.Reason) bool { return r.Code == code })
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
	issue, isNew := newObstacle(c.before.NextStart(guest, guest.Node), c.after.NextStart(guest, guest.Node))
	if isNew && issue.Code == cluster.StorageMissing && !c.isNew[guest.SID()] && !c.live.IsOffline(guest.Node) {
		c.refuseStart(guest, issue)
	}

	for _, node := range targets {
		if _, isMember := c.state.Node(node); !isMember { // it is checked after its join, when the gate is asked again
			continue
		}
		start := c.after.Move(guest, node)
		for _, issue := range start.Obstacles {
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

// compareFailovers names the HA guests that are less likely to start after the loss of their node. It refuses that, unless the file asks
// for it with the state ignored or a restricted group.
func (c *comparison) compareFailovers(pairs []guestPair) (unread error) {
	var short []*engine.Decision // for the guests that lack only memory
	moreShort := 0
	for _, p := range pairs {
		guest := p.after
		before, wasProtected := c.before.FailoverOf(p.before)
		after, isProtected := c.after.FailoverOf(guest)
		if !guest.IsOn() || c.isNew[guest.SID()] {
			continue
		}
		if !wasProtected {
			if isProtected && !c.live.ha.manages(guest) {
				c.judgeNewResource(guest, after)
			}
			continue
		}
		if !isProtected {
			c.name(c.verdictFor(cause{guestResource, guest.SID()}), engine.NoFailover, guest, "has no failover any more, because HA ignores it")
			continue
		}

		if lacksOnlyMemory(before) && after.Outcome == forecast.Starts {
			moreShort--
		}
		if isOpen := after.Outcome == forecast.OutcomeUnknown && before.Outcome == forecast.Starts; isOpen && c.live.Failover.Unread != nil {
			unread = fmt.Errorf("cannot check the failover of %s: %w", guest, c.live.Failover.Unread)
		}
		if !after.Outcome.IsWorseThan(before.Outcome) {
			if after.Outcome != forecast.Starts {
				c.debug("the failover of a guest is not certain, but the plan does not make it worse", "guest", guest.SID(), "after", after.Result())
			}
			continue
		}

		issue := after.Reasons[slices.IndexFunc(after.Reasons, func(i forecast.Issue) bool { return i.Code != cluster.FailoverUnknown })]
		v := c.verdictFor(append(c.causesOfStart(guest, issue), causesOfMove(guest)...)...)
		c.name(v, engine.NoFailover, guest, "loses its failover: if %s fails, it %s: %s", guest.Node, after.Outcome.Words(), issue.Text)
		switch {
		case issue.Code == cluster.NoAllowedNode:
			c.debug("a guest loses its failover, as its rule in the file says", "guest", guest.SID())
		case lacksOnlyMemory(after):
			short = append(short, v)
			moreShort++
		case !hasReason(v, cluster.HAFailoverImpossible):
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptFailover, cluster.HAFailoverImpossible,
				"HA guests would lose their failover; %s", issue.Fix)...)
		}
	}

	// If memory is short in both states, the plan can only change which guest lacks it.
	for _, v := range short {
		if moreShort > 0 && !hasReason(v, cluster.NotEnoughMemory) {
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory,
				"the other nodes would lack the memory for a failover; choose less memory, or stop other guests")...)
		}
	}
	return unread
}

// judgeNewResource refuses to put a guest under HA whose disks no other node has. Without HA it starts again with its node. With HA, its
// configuration moves to another node, where it fails until a person moves it back.
func (c *comparison) judgeNewResource(guest pve.Guest, after forecast.Guest) {
	i := slices.IndexFunc(after.Reasons, func(i forecast.Issue) bool { return i.Code == cluster.LocalDisk || i.Code == cluster.StorageMissing })
	if i < 0 || after.Outcome != forecast.StaysOff {
		return
	}

	v := c.verdictFor(cause{guestResource, guest.SID()})
	c.name(v, engine.NoFailover, guest, "gets no failover: if %s fails, it %s: %s", guest.Node, after.Outcome.Words(), after.Reasons[i].Text)
	v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptFailover, cluster.HAFailoverImpossible,
		"HA would move guests to nodes without their disks; use a shared storage or replication, or a restricted group")...)
}

func lacksOnlyMemory(g forecast.Guest) bool {
	isOther := func(i forecast.Issue) bool {
		return i.Code != cluster.NotEnoughMemory && i.Code != cluster.FailoverUnknown
	}
	return g.Outcome == forecast.MayNotStart && !slices.ContainsFunc(g.Reasons, isOther)
}
