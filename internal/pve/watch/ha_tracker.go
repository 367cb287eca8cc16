package watch

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

type HACounts struct {
	// These count from 0 for each known node. A failover that succeeds too late counts in Failovers and in Failed.
	Fences    map[string]uint64 // confirmed
	Failovers map[string]uint64 // services that run on another node after this one was lost
	Failed    map[string]uint64 // services that were not recovered in time, or came to the state error on this node

	// Durations are the times of failovers, oldest first: from the last status of the lost node's LRM to the first one of the
	// new node's LRM with the running service. The LRM writes its status every 5 s. The slice only grows.
	Durations []time.Duration

	// InProgress has the time since the loss of the node for each current failover, if the HA status is trusted.
	InProgress map[string]time.Duration

	// Conditions are empty without quorum.
	Conditions []HACondition
	// Late has the late failovers of the last 15 minutes.
	Late []LateFailover
}

// An HATracker counts fencing and failovers from successive snapshots. It does no I/O, and HA.At is its time. It is not
// safe for concurrent use.
//
// A service only leaves a lost node after that was fenced. So the tracker need not see the states "fence" and "recovery",
// which can be shorter than the time between two snapshots: the new node of the service is enough.
//
// Snapshots without quorum, without a master, or with a status of the master older than 120 s count nothing. Time limits do
// not run meanwhile, nor while snapshots are missing.
//
// After a restart of the exporter, an event only counts if its beginning was seen: the fencing before its confirmation, the
// service on the lost node, the service before its error. So nothing counts twice.
//
// Migrations, relocations, balancing, maintenance, orderly shutdowns and the loss of a node while HA is disarmed are no
// failovers. A failover that began before HA was disarmed continues.
type HATracker struct {
	begun       bool
	last        time.Time // At of the last trusted snapshot
	wasDisarmed bool      // in that snapshot
	nodes       map[string]*haNode
	services    map[string]*haService
	counts      HACounts
	conditions  *haConditions
}

type haNode struct {
	state    string
	lostAt   time.Time // last sign of life, zero while the node is online
	fencedAt time.Time // snapshot with the last confirmation
}

type haService struct {
	node, target string
	state        pve.HAState
	errored      bool        // the error has counted, or is older than the tracker
	failover     *haFailover // nil if there is none
}

type haFailover struct {
	node             string    // that was lost
	lostAt           time.Time // its last sign of life
	began            time.Time // first snapshot of the failover
	phase            haPhase
	since            time.Time // first snapshot of the phase, plus the time without snapshots
	phaseStartUnseen bool      // the phase is older than the tracker, so its duration is not known
	failed           bool      // it has counted as failed
	untimed          bool      // the duration is not known well enough

	maybeStuck bool // it was stuck, or a part of it was not seen
}

type haPhase int

const (
	haLost      haPhase = iota // the manager has not decided to fence the node
	haFrozen                   // as haLost, and the service is frozen
	haFencing                  // the fencing is not confirmed
	haRecovery                 // fenced, without a new node
	haStarting                 // the service has a new node
	haSuspended                // as haStarting, but HA was disarmed
)

// limit returns the time after which a failover in this phase has failed, 0 if there is none. In a normal failover, haLost
// and haFencing last a minute each, and haRecovery one round of 10 s. A start that fails ends in the state error.
func (p haPhase) limit() time.Duration {
	switch p {
	case haStarting:
		return 0
	case haRecovery:
		return time.Minute
	}
	return 3 * time.Minute
}

const (
	haMaxGap       = 60 * time.Second // between two snapshots, for time limits to run
	haMaxTimingGap = 30 * time.Second // between two snapshots, for the duration of a failover to be known
)

func NewHATracker() *HATracker {
	return &HATracker{
		nodes:      map[string]*haNode{},
		services:   map[string]*haService{},
		conditions: newHAConditions(),
		counts:     HACounts{Fences: map[string]uint64{}, Failovers: map[string]uint64{}, Failed: map[string]uint64{}},
	}
}

// Counts returns a copy of the counts. Durations may be shared and must not be changed.
func (t *HATracker) Counts() HACounts {
	c := t.counts
	c.Fences = maps.Clone(c.Fences)
	c.Failovers = maps.Clone(c.Failovers)
	c.Failed = maps.Clone(c.Failed)
	c.InProgress = maps.Clone(c.InProgress)
	c.Conditions = t.conditions.list(maps.Keys(c.Fences)) // also of removed nodes, so that their alerts end
	c.Late = slices.Clone(c.Late)
	c.Durations = slices.Clip(c.Durations)
	return c
}

// Observe counts the events of the next snapshot. It ignores a snapshot that is not newer than the last one.
func (t *HATracker) Observe(h pve.HA) {
	lrms := map[string]pve.HALRM{}
	for _, n := range h.Nodes {
		t.addNode(n.Name)
	}
	for _, l := range h.LRMs {
		t.addNode(l.Node)
		lrms[l.Node] = l
	}

	disarmed := h.Arming == pve.HADisarming || h.Arming == pve.HADisarmed
	s := haSnapshot{HATracker: t, ha: h, lrms: lrms, disarmed: disarmed}
	switch {
	case !h.Trusted():
		t.counts.InProgress = nil
	case t.begun && !h.At.After(t.last):
		return
	default:
		t.count(s)
	}
	t.counts.Late = slices.DeleteFunc(t.counts.Late, func(l LateFailover) bool { return h.At.Sub(l.End) > haLateRetention })

	// Conditions are timed only while the cluster is observed without a break, so they start again after a loss of quorum or a gap.
	if !h.Quorate || h.At.Sub(t.conditions.at) > haMaxGap {
		t.conditions = newHAConditions()
	}
	if h.Quorate {
		t.conditions.observe(s)
	}
}

// count counts the events of a trusted snapshot.
func (t *HATracker) count(s haSnapshot) {
	if t.begun {
		s.gap = s.ha.At.Sub(t.last)
	}
	s.observeNodes()
	s.observeServices()

	t.begun = true
	t.last = s.ha.At
	t.wasDisarmed = s.disarmed

	t.counts.InProgress = map[string]time.Duration{}
	for sid, service := range t.services {
		if service.failover != nil {
			id := pve.HAService{SID: sid}.ID()
			t.counts.InProgress[id] = max(0, t.last.Sub(service.failover.lostAt))
		}
	}
}

// addNode starts the counters of a node at 0, so that the first event is an increase.
func (t *HATracker) addNode(name string) {
	for _, m := range []map[string]uint64{t.counts.Fences, t.counts.Failovers, t.counts.Failed} {
		m[name] += 0
	}
}
