package hawatch

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Counts is what a Tracker has counted since it was created.
type Counts struct {
	// These counters are by node, and start at 0 for each known node. A failover that succeeds too late counts in Failovers and in Failed.
	Fences    map[string]uint64 // confirmed fencings of the node
	Failovers map[string]uint64 // services that were restarted elsewhere after the node was lost
	Failed    map[string]uint64 // services that were not recovered from the lost node in time, or then entered the state "error"

	// Durations has the duration of each failover, oldest first. A failover lasts from the last status of the lost node's LRM to the first
	// status of the new node's LRM that shows the service running. An LRM writes its status every 5 s. The slice only grows.
	Durations []time.Duration

	// InProgress has the failovers in progress: by guest, the time since its node was lost. It is nil if the HA status is not trusted.
	InProgress map[string]time.Duration

	// Conditions are empty without quorum.
	Conditions []Condition
	// Late has the late failovers of the last 15 minutes.
	Late []LateFailover
}

// A Tracker counts fencing and failovers from successive snapshots of the HA state. It does no I/O, and uses HA.At as its clock. It is
// not safe for concurrent use.
//
// The manager moves a service away from a lost node only after it has fenced that node. So the new node of the service is enough evidence,
// and the tracker need not see the states "fence" and "recovery", which can be shorter than the time between two snapshots.
//
// A snapshot is trusted if it has quorum, and a status of the master that is at most 120 s old. The tracker counts no events in other
// snapshots. The time limits of failovers do not run while there are no trusted snapshots.
//
// No event may count twice after a restart of the exporter. So an event counts only if this tracker has seen the state before it: the
// fencing was not confirmed yet, the service was still on its lost node, or the service was not in the state "error" yet.
//
// Migrations, relocations, balancing, maintenance, orderly shutdowns and the loss of a node while HA is disarmed are not failovers. A
// failover that began before HA was disarmed continues.
type Tracker struct {
	begun       bool
	last        time.Time // the time of the last trusted snapshot
	wasDisarmed bool      // HA was disarmed in the last trusted snapshot
	nodes       map[string]*haNode
	services    map[string]*haService
	origins     map[string]haOrigin // by SID
	counts      Counts
	conditions  *haConditions
}

// An haNode is what the tracker remembers of a node.
type haNode struct {
	state    string
	lostAt   time.Time // the last sign of life of a lost node; zero while the node is online
	fencedAt time.Time // the time of the snapshot in which a fencing of the node was last confirmed
}

// An haService is what the tracker remembers of a service from the previous snapshot.
type haService struct {
	node, target string
	state        pve.HAState
	failed       bool        // a failure was counted, or the state "error" was seen, since the service last ran or lost its node
	failover     *haFailover // nil if there is none
}

// An haFailover is the failover of one service that is in progress.
type haFailover struct {
	node             string    // the node that was lost
	lostAt           time.Time // the last sign of life of that node
	began            time.Time // the time of the first snapshot of the failover
	phase            haPhase
	since            time.Time // when the phase began, plus each long gap between snapshots, so that gaps do not count
	phaseStartUnseen bool      // the phase began before the tracker started, so its duration is not known
	failed           bool      // the failover was counted in Counts.Failed
	untimed          bool      // the times are too inexact for Counts.Durations

	maybeStuck bool // the failover was stuck, or a part of it was not seen; it is then no LateFailover
}

// An haPhase is a step of a failover. The phases are in the order in which a failover passes them, so they can be compared.
type haPhase int

const (
	haLost      haPhase = iota // the manager has not decided to fence the node
	haFrozen                   // as haLost, and the service is frozen
	haFencing                  // the fencing is not confirmed
	haRecovery                 // the node is fenced, and the service has no new node yet
	haStarting                 // the service has a new node
	haSuspended                // as haStarting, but HA was disarmed
)

// limit returns how long a failover may stay in this phase before it counts as failed, or 0 for no limit. Normally haLost and haFencing
// last a minute each, and haRecovery lasts one round of the manager (10 s). haStarting needs no limit, because a start that fails ends in
// the state "error".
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
	haMaxGap       = 60 * time.Second // a longer gap between two snapshots does not count towards time limits
	haMaxTimingGap = 30 * time.Second // after a longer gap between two snapshots, the duration of a failover is unknown
)

// NewTracker returns a tracker that has seen no snapshot yet.
func NewTracker() *Tracker {
	return &Tracker{
		nodes:      map[string]*haNode{},
		services:   map[string]*haService{},
		conditions: newHAConditions(),
		counts:     Counts{Fences: map[string]uint64{}, Failovers: map[string]uint64{}, Failed: map[string]uint64{}},
	}
}

// Counts returns a copy of the counts. Durations may be shared and must not be changed.
func (t *Tracker) Counts() Counts {
	c := t.counts
	c.Fences = maps.Clone(c.Fences)
	c.Failovers = maps.Clone(c.Failovers)
	c.Failed = maps.Clone(c.Failed)
	c.InProgress = maps.Clone(c.InProgress)
	c.Conditions = t.conditions.list(maps.Keys(c.Fences)) // Fences keeps removed nodes, so their conditions end with a 0
	c.Late = slices.Clone(c.Late)
	c.Durations = slices.Clip(c.Durations)
	return c
}

// Observe counts the events of the next snapshot. It ignores a snapshot that is not newer than the last one.
func (t *Tracker) Observe(h pve.HA) {
	lrms := map[string]pve.HALRM{}
	for _, n := range h.Nodes {
		t.addNode(n.Name)
	}
	for _, l := range h.LRMs {
		t.addNode(l.Node)
		lrms[l.Node] = l
	}

	disarmed := h.Arming == pve.HADisarming || h.Arming == pve.HADisarmed
	s := haSnapshot{Tracker: t, ha: h, lrms: lrms, disarmed: disarmed}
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
func (t *Tracker) count(s haSnapshot) {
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
func (t *Tracker) addNode(name string) {
	for _, m := range []map[string]uint64{t.counts.Fences, t.counts.Failovers, t.counts.Failed} {
		m[name] += 0 // creates the entry, and keeps an existing count
	}
}
