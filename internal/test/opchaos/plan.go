package opchaos

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// A plan is a cluster, what a person does with it, and what happens meanwhile.
type plan struct {
	seed   uint64
	shape  shape
	work   work
	events []event
}

type shape struct {
	nodes     int
	version   string
	policy    string // shutdown_policy of HA
	ceph      bool
	noout     bool // is set from the beginning
	wakeOnLAN bool
	upsNode   int
	bootTimes []time.Duration
	guests    []guestShape
}

const (
	clusterName = "lab"
	version8    = "8.4"
	version9    = "9.3"
)

type guestShape struct {
	home                       int // ID of its first node
	container, ha, onBoot, off bool
	passthrough, pinned        bool // a PCI device or an HA rule binds it to its node
	large                      bool // it fills its node, so it fits on no other one
	storage                    string
	order                      int
	up, down                   time.Duration // of its startup order
	stopTime, migrationTime    time.Duration
}

// work is what the person does.
type work struct {
	operation  string // "" if only the UPS acts
	from       int    // ID of the node with the terminal, 0 for a workstation
	node       int    // of a maintenance
	within     time.Duration
	pause      time.Duration // until the next command
	takesBack  bool          // after a failure, the person ends the operation instead of continuing it
	knowsLeave bool          // the first command has --leave for the guests that cannot move
	killedAt   int           // the process of Quorate that makes this write, counted from 1, is killed after it; 0 for none
	obstacle   string        // that a rolling update has to find before its first change
}

// Operations and obstacles.
const (
	opShutdown    = "shutdown"
	opMaintenance = "maintenance"
	opRolling     = "rolling-update"
	opStatus      = "status"

	brokenRepository = "a repository fails"
	newMajorVersion  = "a new major version"
)

// An event is a fault with its repair, or something that a person does. It does nothing if it is not possible at its time.
type event struct {
	action    string
	afterBoot bool // at counts from the first boot of a node, else from the beginning of the work
	at, lasts time.Duration
	pick      int // selects the node or the guest
}

const never = 1000 * time.Hour

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func oneIn(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }

func between(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)+1))).Truncate(time.Second)
}

// newPlan returns the plan of a seed. A third of the maintenances and updates have full nodes.
func newPlan(seed uint64) plan {
	p := newPlanWithRoom(seed)
	r := rand.New(rand.NewPCG(seed, 5))
	movesGuests := p.work.operation == opMaintenance || p.work.operation == opRolling
	if !movesGuests || !oneIn(r, 3) {
		return p
	}

	for home := 1; home <= p.shape.nodes; home++ {
		g := newGuestShape(r, p.shape, true)
		g.home = home
		g.large = true
		g.off = false
		g.container = false
		g.ha = g.ha || g.storage != localStorage && !g.passthrough && oneIn(r, 2)
		p.shape.guests = append(p.shape.guests, g)
	}
	return p
}

// newPlanWithRoom returns the plan of a seed without the guests that fill the nodes.
func newPlanWithRoom(seed uint64) plan {
	p := plan{seed: seed}
	p.work = newWork(rand.New(rand.NewPCG(seed, 1)))
	p.shape = newShape(rand.New(rand.NewPCG(seed, 2)))
	p.events = newEvents(rand.New(rand.NewPCG(seed, 3)), p.work)
	p.events = append(p.events, newRestarts(rand.New(rand.NewPCG(seed, 4)))...)
	return p
}

func newShape(r *rand.Rand) shape {
	s := shape{
		nodes:   oneOf(r, 3, 3, 3, 3, 4, 5),
		version: oneOf(r, version8, version9, version9),
		policy:  oneOf(r, "conditional", "conditional", "migrate", "migrate", "freeze", "failover"),
		ceph:    !oneIn(r, 5),
	}
	s.noout = s.ceph && oneIn(r, 10)
	s.upsNode = 1 + r.IntN(s.nodes)
	for range s.nodes {
		s.bootTimes = append(s.bootTimes, between(r, 20*time.Second, oneOf(r, time.Minute, time.Minute, 4*time.Minute)))
	}
	withHA := !oneIn(r, 6)
	for range 3 + r.IntN(6) {
		s.guests = append(s.guests, newGuestShape(r, s, withHA))
	}
	s.wakeOnLAN = oneIn(r, 3)
	return s
}

func newGuestShape(r *rand.Rand, s shape, withHA bool) guestShape {
	g := guestShape{
		home:          1 + r.IntN(s.nodes),
		container:     oneIn(r, 4),
		ha:            oneIn(r, 2) && withHA,
		onBoot:        oneIn(r, 2),
		off:           oneIn(r, 6),
		storage:       nfsStorage,
		order:         oneOf(r, 0, 0, 1, 2, 3),
		up:            oneOf(r, 0, 0, 0, 0, 20*time.Second),
		down:          oneOf(r, 0, 0, 0, 0, time.Minute, 5*time.Minute),
		stopTime:      between(r, 2*time.Second, oneOf(r, 15*time.Second, 15*time.Second, 40*time.Second)),
		migrationTime: between(r, 5*time.Second, 30*time.Second),
	}
	if s.ceph {
		g.storage = cephStorage
	}
	if !g.ha && oneIn(r, 4) {
		g.storage = localStorage
	}
	g.passthrough = !g.container && !g.ha && oneIn(r, 12)
	g.pinned = g.ha && oneIn(r, 12)
	return g
}

func newWork(r *rand.Rand) work {
	w := work{
		operation:  oneOf(r, "", "", "", "", "", opShutdown, opShutdown, opMaintenance, opRolling, opRolling),
		from:       r.IntN(4),
		node:       1 + r.IntN(3),
		within:     oneOf(r, 0, 0, 3*time.Minute, 8*time.Minute),
		pause:      between(r, 10*time.Second, 4*time.Minute),
		takesBack:  oneIn(r, 3),
		knowsLeave: oneIn(r, 2),
	}
	if w.operation == opRolling && oneIn(r, 6) {
		w.obstacle = oneOf(r, brokenRepository, newMajorVersion)
	}
	return w
}

func newEvents(r *rand.Rand, w work) (events []event) {
	if w.operation == "" {
		lasts := between(r, 40*time.Second, oneOf(r, 3*time.Minute, 6*time.Minute, 20*time.Minute))
		events = append(events, event{action: oneOf(r, "power-cut", "power-cut", "power-cut", "power-cut-old-battery"), lasts: lasts, pick: r.IntN(1000)})
	}
	var pool []action
	for _, a := range actions() {
		if a.operations == nil || slices.Contains(a.operations, w.operation) {
			pool = append(pool, slices.Repeat([]action{a}, a.weight)...)
		}
	}
	span := 4 * time.Minute
	if w.operation == opRolling {
		span = 15 * time.Minute
	}
	for range oneOf(r, 0, 1, 1, 2, 2, 2, 3, 3, 4) {
		a := oneOf(r, pool...)
		e := event{action: a.name, afterBoot: oneIn(r, 3), at: between(r, 0, span), lasts: between(r, 10*time.Second, a.longest), pick: r.IntN(1000)}
		if a.early {
			e.afterBoot = false
			e.at = between(r, 0, time.Minute)
		}
		events = append(events, e)
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Or(bit(a.afterBoot)-bit(b.afterBoot), cmp.Compare(a.at, b.at)) })
	return events
}

// shrink removes the events and guests that a failure does not need.
func shrink(p plan, fails func(plan) bool) plan {
	for shorter := true; shorter; {
		shorter = false
		for i := len(p.events) - 1; i >= 0; i-- {
			q := p
			if q.events = slices.Delete(slices.Clone(p.events), i, i+1); fails(q) {
				p, shorter = q, true
			}
		}
		for i := len(p.shape.guests) - 1; i >= 0; i-- {
			q := p
			if q.shape.guests = slices.Delete(slices.Clone(p.shape.guests), i, i+1); fails(q) {
				p, shorter = q, true
			}
		}
	}
	return p
}

func (p plan) String() string {
	var b strings.Builder
	s := p.shape
	fmt.Fprintf(&b, "    %d nodes of %s, Ceph %t, shutdown_policy %s, UPS at pve%d, Wake-on-LAN %t, boot times %v\n",
		s.nodes, s.version, s.ceph, s.policy, s.upsNode, s.wakeOnLAN, s.bootTimes)
	for i, g := range s.guests {
		fmt.Fprintf(&b, "    guest %d: %s\n", firstVMID+i, g.describe())
	}
	for _, e := range p.events {
		from := "the beginning"
		if e.afterBoot {
			from = "the first boot"
		}
		fmt.Fprintf(&b, "    event %s: %s after %s, for %s\n", e.action, e.at, from, e.lasts)
	}
	return b.String()
}

func (g guestShape) describe() string {
	text := fmt.Sprintf("on pve%d, storage %s, order %d, down %s, needs %s to stop", g.home, g.storage, g.order, cmp.Or(g.down, stopallTimeout), g.stopTime)
	for i, is := range []bool{g.container, g.ha, g.onBoot, g.off, g.passthrough, g.pinned, g.large} {
		if is {
			text += ", " + []string{"container", "HA", "onboot", "off", "PCI device", "pinned", "large"}[i]
		}
	}
	return text
}
