package hawatch

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A ConditionKind is a state of HA that is a fault if it lasts.
type ConditionKind string

// The kinds of conditions.
const (
	KindError    ConditionKind = "error"     // a service is in the state "error": the manager has given up on it
	KindFailover ConditionKind = "failover"  // a service of a lost node does not run yet
	KindLost     ConditionKind = "lost"      // a service has not run since the loss of the node, even if the manager has given up
	KindUnfenced ConditionKind = "unfenced"  // the manager has not begun to fence the lost node of a service
	KindFence    ConditionKind = "fence"     // the fencing of a node is not confirmed
	KindRecovery ConditionKind = "recovery"  // a service of a fenced node has no new node
	KindDisarmed ConditionKind = "disarmed"  // HA was disarmed during the failover of a service
	KindNoMaster ConditionKind = "no_master" // services must run, and there never was a master
	KindManager  ConditionKind = "manager"   // services must run, and the master does not write its status
	KindAgent    ConditionKind = "agent"     // the LRM of a node does not write its status
)

// A Subject identifies a condition. ID and Node are empty if they do not apply.
type Subject struct {
	Kind     ConditionKind
	ID, Node string
}

// A Condition says how long a condition has lasted. A condition of a service is reported only while it holds, and shortly after.
type Condition struct {
	Subject
	// Lasted is how long the condition has held without a break. While the condition holds, Lasted is at least one second, and when it is
	// known to be over, Lasted is 0. While another fault explains the condition, Lasted stays at one second, and it counts from the
	// beginning afterwards.
	Lasted time.Duration
}

const (
	// EndedRetention is how long a condition that is over is still reported, so that a scrape sees that it has ended.
	EndedRetention = 2 * time.Minute
	// haSettleTime applies to conditions that wait for a pmxcfs lock: after a node has joined or left, their timers stay reset for this
	// time. It is long enough for a scrape to see the reset.
	haSettleTime = time.Minute
	// haMaxLockWait limits these resets after a node has joined or left: the timer of a condition that began longer ago keeps running.
	// Without this limit, a flapping node would hide the condition forever.
	haMaxLockWait = 10 * time.Minute
)

// haFindings has the conditions that hold in one snapshot. The value says whether the timer of the condition runs. It is false if another
// fault explains the condition, or if the condition cannot be checked at the moment.
type haFindings map[Subject]bool

// An haTimer measures how long one condition has lasted.
type haTimer struct {
	first time.Time // the first snapshot with the condition
	since time.Time // when the timer began to run; zero while it does not run
	ended time.Time // when the condition ended; zero while it holds
}

// haConditions has the timers of all conditions. It is replaced after a loss of quorum or a long gap between two snapshots.
type haConditions struct {
	at             time.Time // of the last snapshot
	membersChanged time.Time // when an LRM last started or stopped writing its status
	manager        heartbeat
	agents         map[string]heartbeat
	timers         map[Subject]haTimer
}

func newHAConditions() *haConditions {
	return &haConditions{agents: map[string]heartbeat{}, timers: map[Subject]haTimer{}}
}

// A heartbeat shows whether an HA daemon still writes its status. It watches for changes of the timestamp, and not for its age, because the
// clock of the daemon's node can be wrong.
type heartbeat struct {
	written   time.Time
	changedAt time.Time // by the clock of this node
	alive     bool
}

// next returns the heartbeat after a snapshot at the time now, in which the status of the daemon has the timestamp written.
func (b heartbeat) next(written, now time.Time) heartbeat {
	if written.IsZero() { // keep the last timestamp, so that a missing status does not count as a change
		written = b.written
	}

	// The first timestamp counts as a sign of life only if it is close to our clock. If it is not, only a later change shows that
	// the daemon works.
	isFirstAndStale := b.written.IsZero() && now.Sub(written).Abs() > pve.HADeadAfter
	if !isFirstAndStale && !written.Equal(b.written) {
		b.changedAt = now
	}
	b.written = written
	b.alive = now.Sub(b.changedAt) <= pve.HADeadAfter
	return b
}

// observe updates the timers from a snapshot. The snapshot must have quorum, but the status of the master may be old or missing.
func (c *haConditions) observe(s haSnapshot) {
	c.observeHeartbeats(s.ha)
	found := c.find(s)
	c.at = s.ha.At

	// Start, reset or continue the timers of the conditions that hold.
	for subject, timerRuns := range found {
		t := c.timers[subject]
		if !c.holds(subject) {
			t = haTimer{first: c.at}
		}
		if !timerRuns || c.restartsLockWait(subject, t) {
			t.since = time.Time{}
		} else if t.since.IsZero() {
			t.since = c.at
		}
		c.timers[subject] = t
	}

	// Mark the other conditions as ended, and forget those that have ended long enough ago.
	for subject, t := range c.timers {
		if _, holds := found[subject]; !holds && t.ended.IsZero() {
			c.timers[subject] = haTimer{ended: c.at}
		}
	}
	maps.DeleteFunc(c.timers, func(_ Subject, t haTimer) bool { return !t.ended.IsZero() && c.at.Sub(t.ended) > EndedRetention })
}

// observeHeartbeats updates the heartbeats of the manager and the LRMs, and records when a node has joined or left.
func (c *haConditions) observeHeartbeats(h pve.HA) {
	if c.at.IsZero() { // this is the first snapshot, so this node itself may just have joined
		c.membersChanged = h.At
	}
	c.manager = c.manager.next(h.Updated, h.At)
	for _, l := range h.LRMs {
		before, known := c.agents[l.Node]
		c.agents[l.Node] = before.next(l.Updated, h.At)
		if known && c.agents[l.Node].alive != before.alive {
			c.membersChanged = h.At
		}
	}
}

// restartsLockWait reports whether the timer of a condition has to be reset because a node has just joined or left. This applies to fencing
// and to the takeover by a new master: both wait for a lock of pmxcfs to expire, and that wait begins again when the members change.
func (c *haConditions) restartsLockWait(subject Subject, t haTimer) bool {
	waitsForLock := subject.Kind == KindFence || subject.Kind == KindManager
	return waitsForLock && c.at.Sub(c.membersChanged) < haSettleTime && c.at.Sub(t.first) < haMaxLockWait
}

func (c *haConditions) holds(subject Subject) bool { return c.lasted(subject) > 0 }

// lasted returns the value for Condition.Lasted.
func (c *haConditions) lasted(subject Subject) time.Duration {
	t, known := c.timers[subject]
	switch {
	case !known, !t.ended.IsZero():
		return 0
	case t.since.IsZero():
		return time.Second
	}
	return max(time.Second, c.at.Sub(t.since))
}

// list returns the conditions in a fixed order. The conditions of the whole cluster and of the given nodes are always included, with Lasted
// 0 if they do not hold.
func (c *haConditions) list(nodes iter.Seq[string]) (all []Condition) {
	if c.at.IsZero() {
		return nil
	}

	subjects := map[Subject]bool{{Kind: KindManager}: true, {Kind: KindNoMaster}: true}
	for node := range nodes {
		subjects[Subject{Kind: KindFence, Node: node}] = true
		subjects[Subject{Kind: KindAgent, Node: node}] = true
	}
	for subject := range c.timers {
		subjects[subject] = true
	}

	for subject := range subjects {
		all = append(all, Condition{subject, c.lasted(subject)})
	}
	slices.SortFunc(all, func(a, b Condition) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Node, b.Node))
	})
	return all
}
