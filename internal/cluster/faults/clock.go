package faults

import (
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// maxClockSkew is how far a valid time can be ahead of the time of a reading: a scrape takes time, and the clocks of nodes differ.
const maxClockSkew = 3 * time.Minute

// isAhead reports whether a time is too far in the future, which means that the clock has been set back since it was recorded. Round(0)
// strips the monotonic reading, so that wall-clock times are compared.
func isAhead(at, now time.Time) bool { return at.Round(0).Sub(now) > maxClockSkew }

// dropFutureTimes corrects the recorded times after the clock was set back. It keeps the faults themselves.
//
// A time in the future becomes zero if zero means "unknown" in its field. In the other fields, zero would mean that a fault is over, or
// would end a wait at once. These fields get the current time. Boot times are not changed, because they only identify a boot.
func (t *Tracker) dropFutureTimes(now time.Time) {
	changed := false
	replace := func(at, with time.Time) time.Time {
		if !isAhead(at, now) {
			return at
		}
		changed = true
		return with
	}

	m := &t.memory
	m.Began = replace(m.Began, now)
	m.RingChanged = replace(m.RingChanged, time.Time{})
	m.QuorumLost = replace(m.QuorumLost, time.Time{})
	for node, d := range m.Absent {
		d.At = replace(d.At, time.Time{})
		m.Absent[node] = d
	}

	for id, g := range m.Guests {
		before := g
		g.Off.Since = replace(g.Off.Since, now)
		g.Off.Until = replace(g.Off.Until, now)
		g.Off.Due = replace(g.Off.Due, now)

		// Own.Since is set to one minute ago, so that the tasks of the last minute still count as new. Own.EndedAt stays before or after
		// Own.Since as it was, because their order shows whether the guest was started again after its end.
		startedAgain := g.Own.Since.After(g.Own.EndedAt)
		g.Own.Since = replace(g.Own.Since, now.Add(-time.Minute))
		if startedAgain {
			g.Own.EndedAt = replace(g.Own.EndedAt, g.Own.Since.Add(-time.Second))
		} else {
			g.Own.EndedAt = replace(g.Own.EndedAt, latest(now, g.Own.Since))
		}
		if g != before {
			m.Guests[id] = g
		}
	}

	for i, s := range m.Failures {
		if isAhead(s.Last, now) { // move First too, so that the series keeps its length
			m.Failures[i].First = now.Add(-s.Last.Sub(s.First))
		}
		m.Failures[i].Last = replace(s.Last, now)
	}

	for _, times := range []map[string]time.Time{m.Silent, t.onlineSince, t.offlineAt, t.remoteReadAt, t.onlineAt} {
		for node, at := range times {
			times[node] = replace(at, now)
		}
	}
	for id, at := range t.backupAt {
		t.backupAt[id] = replace(at, now)
	}
	for _, at := range []*time.Time{&t.ringAt, &t.ownReadAt, &t.newRingAt, &t.tokenLostAt, &t.stalledAt} {
		*at = replace(*at, now)
	}

	if changed {
		t.changes++
	}
}

// followSetClock adapts the memory of a remote exporter whose clock was set. The boots and the tasks of the nodes then move with that clock,
// and would look like a reboot and like new tasks.
func (t *Tracker) followSetClock(r Reading) {
	for node, n := range r.Nodes {
		step := wait.ClockStep(t.remoteReadAt[node], r.State.At)
		if n.Own == nil || step.Abs() < time.Second {
			continue
		}

		// The boot stays if the clock has only caught up with a pause of our machine.
		moved := n.Own.Boot.Sub(t.memory.Boots[node])
		if (moved - step).Abs() > bootTolerance {
			continue
		}

		t.memory.Boots[node] = n.Own.Boot
		t.changes++
		for id, g := range t.memory.Guests {
			if g.Node == node {
				g.Own.Since = movedUnlessZero(g.Own.Since, moved)
				g.Own.EndedAt = movedUnlessZero(g.Own.EndedAt, moved)
				t.memory.Guests[id] = g
			}
		}
	}
}

func movedUnlessZero(at time.Time, d time.Duration) time.Time {
	if at.IsZero() {
		return at
	}
	return at.Round(0).Add(d)
}
