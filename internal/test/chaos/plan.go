package chaos

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// A plan is a cluster and what happens to it.
type plan struct {
	seed   uint64
	shape  shape
	events []event // in the order of their time
	// aftermath is the time after the last event.
	aftermath time.Duration
	// timing selects one of several sets of times at which the rule groups are evaluated.
	timing int
	// name is that of a stored or written plan in testdata/known.txt.
	name string
}

type shape struct {
	nodes, guestsPerNode, osdsPerNode int // no Ceph without OSDs
	links                             int
	ha, qdevice                       bool
	master                            int           // index of the node that is the first HA master
	bootTime                          time.Duration // from a reset until the services start
	clockAhead                        time.Duration // of Prometheus, compared with the nodes
	setup                             setup
	secondWayOut                      bool // messages also leave a node without its management network

	// What the exporters measure. Each costs time, so most sequences lack it.
	watchesPorts  bool // the collector network
	probesLinks   bool // of corosync
	cephDetails   bool // latencies
	readsHardware bool // local pools and sensors
}

// An event is a fault with its repair, or a piece of normal work. It does nothing if it is not possible at its time.
type event struct {
	at, lasts time.Duration
	action    string
	pick      int // selects the node, guest or daemon
}

const (
	warmUp     = 6 * time.Minute
	eventsLast = 50 * time.Minute
	// longAftermath is longer than each time limit of a message.
	longAftermath = 30 * time.Minute
	never         = 24 * time.Hour
)

// newRandom returns the random numbers of a seed for one purpose, so that a change of one does not change the others.
func newRandom(seed uint64, purpose string) *rand.Rand {
	h := fnv.New64()
	h.Write([]byte(purpose))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func between(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)+1))).Truncate(tick)
}

func newShape(r *rand.Rand) shape {
	s := shape{
		nodes:         oneOf(r, 1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 6, 7),
		guestsPerNode: oneOf(r, 1, 2, 2, 3),
		links:         oneOf(r, 1, 2, 2),
		bootTime:      between(r, 45*time.Second, 6*time.Minute),
		setup:         oneOf(r, onNodes, onNodes, onNodes, outsidePlain),
		secondWayOut:  r.IntN(2) == 0,
		watchesPorts:  r.IntN(3) == 0,
	}
	if s.nodes == 1 {
		s.setup = oneOf(r, onNodes, outsidePlain, outsidePlain)
	}
	if s.setup != onNodes {
		s.clockAhead = oneOf(r, 0, 0, 45*time.Second)
	}
	s.qdevice = s.nodes%2 == 0 && r.IntN(3) > 0
	s.ha = (s.nodes > 2 || s.qdevice) && r.IntN(4) > 0
	if s.nodes > 2 {
		s.osdsPerNode = oneOf(r, 0, 1, 2, 2)
	}
	return s
}

func newPlan(seed uint64) plan {
	if seed%pairsEvery == 0 {
		return newPairsPlan(seed)
	}
	p := plan{seed: seed, shape: newShape(newRandom(seed, "shape")), aftermath: longAftermath}
	p.shape.master = int(seed % uint64(p.shape.nodes))
	r := newRandom(seed, "events")
	onlyWork := r.IntN(10) == 0
	var usual, rare []action
	for _, a := range where(actions(), func(a action) bool { return a.fits(p.shape) && (a.work || !onlyWork) }) {
		if a.rare {
			rare = append(rare, slices.Repeat([]action{a}, a.weight)...)
		} else {
			usual = append(usual, slices.Repeat([]action{a}, a.weight)...)
		}
	}
	pick := 0
	for at := warmUp + newPause(r); at <= warmUp+eventsLast; at += newPause(r) {
		a := oneOf(r, usual...)
		if r.IntN(3) == 0 && rare != nil {
			a = oneOf(r, rare...)
		}
		if a.needs != nil {
			a.needs(&p.shape)
		}
		if r.IntN(3) > 0 {
			pick = r.IntN(420)
		}
		p.events = append(p.events, event{at: at, lasts: newLength(r, a), action: a.name, pick: pick})
	}
	if !onlyWork {
		p = withMissedFault(p)
	}
	return withNearMisses(p)
}

// newPause returns the time between two events. Most faults of the alerts need a second event during the first one.
func newPause(r *rand.Rand) time.Duration {
	return between(r, 0, oneOf(r, time.Minute, 5*time.Minute, 15*time.Minute, 30*time.Minute))
}

func newLength(r *rand.Rand, a action) time.Duration {
	lasts := between(r, 20*time.Second, oneOf(r, 2*time.Minute, 10*time.Minute, 20*time.Minute, 30*time.Minute))
	switch {
	case r.IntN(12) == 0:
		return never
	case a.least > 0 && r.IntN(5) > 0:
		return a.least + lasts/2/tick*tick
	}
	return lasts
}

// end returns the length of the sequence.
func (p plan) end() time.Duration {
	end := warmUp
	for _, e := range p.events {
		end = max(end, e.at)
		if e.lasts != never {
			end = max(end, e.at+e.lasts)
		}
	}
	return end + p.aftermath
}

func (s shape) String() string {
	parts := []string{fmt.Sprintf("%d nodes with %d guests, %d OSDs and %d links each", s.nodes, s.guestsPerNode, s.osdsPerNode, s.links)}
	if s.ha {
		parts = append(parts, "HA")
	}
	if s.qdevice {
		parts = append(parts, "a quorum device")
	}
	parts = append(parts, s.setup.String())
	if s.clockAhead > 0 {
		parts = append(parts, fmt.Sprintf("the clock of Prometheus %s ahead", s.clockAhead))
	}
	return strings.Join(append(parts, fmt.Sprintf("a boot takes %s", s.bootTime)), ", ")
}

// shrink returns a plan for which fails is still true, and from which no single event can be removed.
func shrink(p plan, fails func(plan) bool) plan {
	for size := max(len(p.events)/2, 1); ; size = cmp.Or(size/2, 1) {
		before := len(p.events)
		for end := len(p.events); end > 0; end -= size {
			shorter := p
			shorter.events = slices.Delete(slices.Clone(p.events), max(end-size, 0), end)
			if fails(shorter) {
				p = shorter
			}
		}
		if size == 1 && len(p.events) == before {
			return p
		}
	}
}
