package faults

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// failurePeriod is the time in which all failures of a part count as one, so that a burst does not look like a lasting fault.
	failurePeriod = 15 * time.Minute
	// seriesQuietTime without a failure ends a series.
	seriesQuietTime = 90 * time.Minute
	// endedSeriesRetention is as long as the rules look back for the last value.
	endedSeriesRetention = 24 * time.Hour
	// causeWindow is the longest time between a failure and the sign of its cause, in either order.
	causeWindow = 3 * time.Minute
	// A node that is absent for a time between these two probably reboots.
	shortestReboot, longestReboot = 20 * time.Second, 20 * time.Minute
	// osdReportTimeout is the time after which the monitors mark an OSD down that no other OSD has reported (mon_osd_report_timeout).
	osdReportTimeout = 15 * time.Minute
	// longestRepair is the time after which a node or a part that is still away counts as removed.
	longestRepair = 24 * time.Hour
)

// A PartKind is a kind of Part.
type PartKind string

// The kinds of parts.
const (
	Port       PartKind = "port"
	CephDaemon PartKind = "ceph"
	Service    PartKind = "service"
)

// A Part is a port or a daemon of this node.
type Part struct {
	Kind PartKind `json:"kind"`
	Name string   `json:"name"`           // such as eno1, osd.3 or corosync
	Link string   `json:"link,omitempty"` // the first corosync link that uses the port
}

func (p Part) isOSD() bool {
	_, err := pve.ParseOSDID(p.Name)
	return p.Kind == CephDaemon && err == nil
}

// A PartState is a part in one scrape.
type PartState struct {
	Part
	Up        bool
	Changes   float64 // a port's carrier changes, or the epoch in which an OSD came up, else 0; an increase shows a failure between two scrapes
	CephNeeds bool    // a network of Ceph has no other port
	Direct    bool    // the cable of the port ends at another node
}

// A PartLog has the last events of a daemon in the journal. A time is zero if there was no such event.
type PartLog struct {
	Part
	Crashed, Stopped time.Time
	Dead             bool // it has not started since the crash
}

// A FailureSeries is the failures of a part with less than 90 minutes between them.
type FailureSeries struct {
	Part
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`
	Periods int       `json:"periods"`        // of 15 minutes from First on that had a failure; 0 after the end
	Dead    bool      `json:"dead,omitempty"` // see PartLog
}

// partWatch finds failures. It is not saved, so a restart of the exporter or of its node never looks like one.
type partWatch struct {
	began    time.Time // the first scrape
	at       time.Time // of the last scrape
	last     map[Part]seenPart
	stopped  map[Part]time.Time
	pending  []partFailure // their cause can still appear
	rebootAt time.Time     // the last sign that another node reboots
	repairAt time.Time     // the same for longer work, in which its firmware can reset its ports many times
	cutOffAt time.Time     // the last sign that Ceph may not reach this node
}

func newPartWatch() partWatch {
	return partWatch{last: map[Part]seenPart{}, stopped: map[Part]time.Time{}}
}

type seenPart struct {
	PartState
	at      time.Time
	firstAt time.Time // of the first scrape that had the part
	changed bool      // since then
}

// next returns the part after a further scrape. p is zero before the first one.
func (p seenPart) next(s PartState, now time.Time) seenPart {
	if p.at.IsZero() {
		return seenPart{PartState: s, at: now, firstAt: now}
	}
	changed := p.changed || s.Up != p.Up || s.Changes != p.Changes
	return seenPart{PartState: s, at: now, firstAt: p.firstAt, changed: changed}
}

// isEarly reports whether the state of a Ceph daemon is one of the first that were read. After a boot, these can be from before it: the
// monitors begin with the maps that they had, in which each daemon is up, until they notice its restart.
func (p seenPart) isEarly() bool {
	age := p.at.Sub(p.firstAt)
	switch {
	case p.Kind != CephDaemon:
		return false
	case p.isOSD() && !p.changed:
		return age < osdReportTimeout+causeWindow
	}
	return age < causeWindow
}

// A partFailure has happened between two scrapes.
type partFailure struct {
	PartState
	after, before time.Time
	early         bool // see seenPart.isEarly, of the scrape before it
}

// ObserveParts takes the parts that a scrape has read, which need not be all.
func (t *Tracker) ObserveParts(now time.Time, states []PartState, logs []PartLog) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.followClock(now)

	w := &t.parts

	// A crash in the journal counts at once.
	for _, l := range logs {
		w.stopped[l.Part] = l.Stopped
		if !l.Crashed.After(now) && now.Sub(l.Crashed) < seriesQuietTime {
			t.countFailure(l.Part, l.Crashed)
		}
		t.noteDead(l)
	}

	// A failure between two scrapes becomes pending, because its cause can be seen later.
	for _, s := range states {
		// In a cluster of two nodes, nothing shows whether a cable ends at a switch or at the other node. So each counts as direct.
		if s.Kind == Port && len(t.ring.Members) == 2 {
			s.Direct = true
		}
		if last, seen := w.last[s.Part]; seen && s.hasFailedSince(last.PartState) {
			w.pending = append(w.pending, partFailure{PartState: s, after: last.at, before: now, early: last.isEarly()})
			if s.CephNeeds {
				w.cutOffAt = now
			}
		}
		w.last[s.Part] = w.last[s.Part].next(s, now)
	}

	// A pending failure counts if nothing has explained it in time.
	for w.hasDueFailure(now) {
		if f := w.pending[0]; !t.isExplained(f) {
			t.countFailure(f.Part, f.before)
		}
		w.pending = w.pending[1:]
	}
}

// followClock forgets the last scrapes after the clock was set back. Their times would hide all failures until then.
func (t *Tracker) followClock(now time.Time) {
	if t.parts.at.Sub(now) > maxClockSkew {
		t.parts = newPartWatch()
	}
	t.parts.at = now
	t.parts.began = cmp.Or(t.parts.began, now)
	t.dropFutureTimes(now)
}

func (s PartState) hasFailedSince(last PartState) bool {
	if s.Up != last.Up {
		return last.Up
	}
	return s.Changes > last.Changes
}

// isExplained reports whether a failure is normal work, or the effect of another one.
func (t *Tracker) isExplained(f partFailure) bool {
	w := &t.parts
	from := f.after.Add(-causeWindow)
	switch {
	case w.stopped[f.Part].After(from): // the daemon was stopped on purpose
		return true
	case f.Kind == CephDaemon && w.cutOffAt.After(from):
		return true
	case f.early && t.beganWithBoot():
		return true
	case f.Kind == Port: // a port loses its carrier when the node at the other end of its cable resets its own port
		return f.Direct && w.repairAt.After(from)
	case f.isOSD(): // the reboot of another node does not take an OSD down
		return false
	case f.Name == "corosync": // corosync does not answer while it waits for the quorum device
		return t.ring.QDevice.Configured && w.rebootAt.After(from)
	}
	return w.rebootAt.After(from)
}

// beganWithBoot reports whether the scrapes began soon after the boot of this node, and not with a restart of the exporter alone.
func (t *Tracker) beganWithBoot() bool { return t.parts.began.Sub(t.memory.Boot) < longestReboot }

// noteReboot notes that another node may reboot. That affects direct cables, the elections of Ceph and the quorum device.
// Without quorum, this node can be the one that is away.
func (t *Tracker) noteReboot(now time.Time) {
	for _, d := range t.memory.Absent {
		away := now.Sub(d.At)
		if shortestReboot <= away && away <= longestRepair {
			t.parts.repairAt = now
		}
		if shortestReboot <= away && away <= longestReboot {
			t.parts.rebootAt = now
			if !t.ring.Quorate {
				t.parts.cutOffAt = now
			}
		}
	}
}

// countFailure can get the same failure several times.
func (t *Tracker) countFailure(p Part, at time.Time) {
	i := slices.IndexFunc(t.memory.Failures, func(s FailureSeries) bool { return s.Part == p })
	if i < 0 {
		i = len(t.memory.Failures)
		t.memory.Failures = append(t.memory.Failures, FailureSeries{Part: p})
	}
	s := &t.memory.Failures[i]
	switch {
	case !at.After(s.Last): // already counted
		return
	case s.Periods == 0, t.parts.isOver(*s, at): // a new series begins
		s.First = at
		s.Periods = 1
	case at.Sub(s.First)/failurePeriod > s.Last.Sub(s.First)/failurePeriod: // the first failure in a further period
		s.Periods++
	}
	s.Last = at
	t.changes++
}

// noteDead saves whether a daemon is dead, because a new exporter can be scraped before it has read the journal.
func (t *Tracker) noteDead(l PartLog) {
	for i, s := range t.memory.Failures {
		if s.Part == l.Part && s.Dead != l.Dead {
			t.memory.Failures[i].Dead = l.Dead
			t.changes++
		}
	}
}

// endFailures ends each series whose part has been quiet.
func (t *Tracker) endFailures(r Reading) {
	cephIsSilent := r.State.Ceph != nil && r.State.Ceph.Silent
	var kept []FailureSeries
	for _, s := range t.memory.Failures {
		quiet := r.State.At.Sub(s.Last)
		unknown := s.Kind == CephDaemon && cephIsSilent
		if s.Periods == 0 && quiet > seriesQuietTime+endedSeriesRetention {
			continue
		}
		if t.parts.isOver(s, r.State.At) && !unknown {
			s.Periods = 0
			t.changes++
		}
		kept = append(kept, s)
	}
	t.memory.Failures = kept
}

// FailuresAreDue reports whether a scrape can change the failures although no part has changed.
func (t *Tracker) FailuresAreDue(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.parts.hasDueFailure(now) || slices.ContainsFunc(t.memory.Failures, func(s FailureSeries) bool { return t.parts.isOver(s, now) })
}

func (w *partWatch) hasDueFailure(now time.Time) bool {
	return len(w.pending) > 0 && now.Sub(w.pending[0].before) >= causeWindow
}

// isOver reports whether a series is over. A part that stays down is quiet, but not repaired.
func (w *partWatch) isOver(s FailureSeries, now time.Time) bool {
	down := s.Dead
	if last, scraped := w.last[s.Part]; scraped {
		down = !last.Up && now.Sub(last.at) < failurePeriod
	}
	wait := seriesQuietTime
	if down {
		wait = longestRepair
	}
	return s.Periods > 0 && now.Sub(s.Last) >= wait
}
