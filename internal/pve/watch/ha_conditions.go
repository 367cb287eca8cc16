package watch

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// An HAConditionKind is a state of HA that is a fault if it lasts.
type HAConditionKind string

// The kinds of conditions.
const (
	HAError    HAConditionKind = "error"     // the manager has given up a service
	HAFailover HAConditionKind = "failover"  // a service of a lost node does not run yet
	HAUnfenced HAConditionKind = "unfenced"  // the manager has not begun to fence the lost node of a service
	HAFence    HAConditionKind = "fence"     // the fencing of a node is not confirmed
	HARecovery HAConditionKind = "recovery"  // a service of a fenced node has no new one
	HADisarmed HAConditionKind = "disarmed"  // HA was disarmed during the failover of a service
	HANoMaster HAConditionKind = "no_master" // services must run, and there never was a master
	HAManager  HAConditionKind = "manager"   // services must run, and the master does not write its status
	HAAgent    HAConditionKind = "agent"     // the LRM of a node does not write its status
)

// An HASubject identifies a condition. ID and Node are empty if they do not apply.
type HASubject struct {
	Kind     HAConditionKind
	ID, Node string
}

// An HACondition is the state of a condition. That of a service is reported only while it holds, and shortly after.
type HACondition struct {
	HASubject
	// Lasted is the time for which the condition was seen without a break and without another cause. It is at least a second
	// while the condition is not known to be over, and 0 afterwards.
	Lasted time.Duration
}

const (
	// haEndedRetention is the time for which a condition that is over is still reported, so that a scrape gets its end.
	haEndedRetention = 2 * time.Minute
	// haSettleTime is the time after a node has joined or left in which the time of a wait for a lock does not run. A scrape must see that.
	haSettleTime = time.Minute
	// haMaxLockWait is the age of a condition from which its time no longer begins again. A node that flaps must not hide it.
	haMaxLockWait = 10 * time.Minute
)

// haFindings has the conditions of one snapshot. The value is false if the time of a condition does not run, because it has
// another cause or cannot be checked now.
type haFindings map[HASubject]bool

type haTimer struct {
	first time.Time // first snapshot with the condition
	since time.Time // from which its time runs; zero while it does not
	ended time.Time // zero while it holds
}

// haConditions measures conditions during one time with quorum.
type haConditions struct {
	at             time.Time // of the last snapshot
	membersChanged time.Time // when an LRM last began or ceased to write
	manager        heartbeat
	agents         map[string]heartbeat
	timers         map[HASubject]haTimer
}

func newHAConditions() *haConditions {
	return &haConditions{agents: map[string]heartbeat{}, timers: map[HASubject]haTimer{}}
}

// A heartbeat follows the status of a daemon. It looks for changes of its time, because the clock of its node can be wrong.
type heartbeat struct {
	written   time.Time
	changedAt time.Time // by the clock of this node
	alive     bool
}

func (b heartbeat) next(written, now time.Time) heartbeat {
	if written.IsZero() { // a status that is missing is no sign of life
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

// observe updates the conditions. The snapshot has quorum, but need not be trusted.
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
	maps.DeleteFunc(c.timers, func(_ HASubject, t haTimer) bool { return !t.ended.IsZero() && c.at.Sub(t.ended) > haEndedRetention })
}

func (c *haConditions) observeHeartbeats(h pve.HA) {
	if c.at.IsZero() { // this node itself can just have joined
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

// restartsLockWait returns whether a condition is a wait for a lock of pmxcfs, whose time begins again when a node joins or leaves.
func (c *haConditions) restartsLockWait(subject HASubject, t haTimer) bool {
	waitsForLock := subject.Kind == HAFence || subject.Kind == HAManager
	return waitsForLock && c.at.Sub(c.membersChanged) < haSettleTime && c.at.Sub(t.first) < haMaxLockWait
}

func (c *haConditions) holds(subject HASubject) bool { return c.lasted(subject) > 0 }

func (c *haConditions) lasted(subject HASubject) time.Duration {
	t, known := c.timers[subject]
	switch {
	case !known, !t.ended.IsZero():
		return 0
	case t.since.IsZero():
		return time.Second
	}
	return max(time.Second, c.at.Sub(t.since))
}

// list returns the conditions in a fixed order. Those of the cluster and of these nodes are included also if they do not hold.
func (c *haConditions) list(nodes iter.Seq[string]) (all []HACondition) {
	if c.at.IsZero() {
		return nil
	}

	subjects := map[HASubject]bool{{Kind: HAManager}: true, {Kind: HANoMaster}: true}
	for node := range nodes {
		subjects[HASubject{Kind: HAFence, Node: node}] = true
		subjects[HASubject{Kind: HAAgent, Node: node}] = true
	}
	for subject := range c.timers {
		subjects[subject] = true
	}

	for subject := range subjects {
		all = append(all, HACondition{subject, c.lasted(subject)})
	}
	slices.SortFunc(all, func(a, b HACondition) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Node, b.Node))
	})
	return all
}
