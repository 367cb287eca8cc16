package faults

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// failurePeriod is the time in which all failures of a part count as one, so that a short burst does not look like a lasting fault.
	failurePeriod = 15 * time.Minute
	// seriesQuietTime is the time without a failure after which a FailureSeries ends.
	seriesQuietTime = 90 * time.Minute
	// endedSeriesRetention is how long an ended series is still reported, with 0 periods. The alert rules look back this far for the last
	// value of a series.
	endedSeriesRetention = 24 * time.Hour
	// causeWindow is the longest time between a failure and the event that explains it. Either can be seen first.
	causeWindow = 3 * time.Minute
	// A node that has been absent for between shortestReboot and longestReboot is probably rebooting.
	shortestReboot, longestReboot = 20 * time.Second, 20 * time.Minute
	// osdReportTimeout is how long the monitors wait before they mark a silent OSD down, if no other OSD reports its failure
	// (mon_osd_report_timeout).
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
	Up bool
	// Changes increases if the part has failed between two scrapes. It is the number of carrier changes of a port, or the epoch in which an
	// OSD came up. It is 0 for other parts. So a monitor, manager or quorum device that is away only between two scrapes is missed, unless
	// the journal shows its crash.
	Changes   float64
	CephNeeds bool // the part is the only port of a Ceph network
	Direct    bool // the cable of the port ends at another node
}

// A PartLog has the last events of a daemon in the journal. A time is zero if there was no such event.
type PartLog struct {
	Part
	Crashed, Stopped time.Time
	Dead             bool // the daemon has not started since the crash
}

// A FailureSeries is a sequence of failures of one part, with less than 90 minutes between one and the next.
type FailureSeries struct {
	Part
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`
	Periods int       `json:"periods"`        // how many 15-minute periods since First had a failure; 0 once the series has ended
	Dead    bool      `json:"dead,omitempty"` // see PartLog
}

// partWatch finds failures by comparing each scrape with the last one. It is not saved, so a restart of the exporter or of its node never
// looks like a failure.
type partWatch struct {
	began    time.Time // time of the first scrape
	at       time.Time // time of the last scrape
	last     map[Part]seenPart
	stopped  map[Part]time.Time
	pending  []partFailure // failures that are not counted yet, because their cause can still appear
	rebootAt time.Time     // when another node last seemed to be rebooting
	repairAt time.Time     // when another node last seemed to be in repair, during which its firmware can reset its ports many times
	cutOffAt time.Time     // when this node last seemed to be cut off from Ceph
}

func newPartWatch() partWatch {
	return partWatch{last: map[Part]seenPart{}, stopped: map[Part]time.Time{}}
}

// A seenPart is the state of a part in the last scrape that had it.
type seenPart struct {
	PartState
	at      time.Time
	firstAt time.Time // of the first scrape that had the part
	changed bool      // the state has changed since firstAt
}

// next returns the seenPart after a further scrape. For the first scrape of a part, p is zero.
func (p seenPart) next(s PartState, now time.Time) seenPart {
	if p.at.IsZero() {
		return seenPart{PartState: s, at: now, firstAt: now}
	}
	changed := p.changed || s.Up != p.Up || s.Changes != p.Changes
	return seenPart{PartState: s, at: now, firstAt: p.firstAt, changed: changed}
}

// isEarly reports whether the state of a Ceph daemon may still be from before the boot of the cluster, because it was read soon after the
// first scrape. The monitors start with their old maps, in which each daemon is up. They mark a daemon down only when they notice its
// restart, and that change is not a failure.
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

// A partFailure is a failure that has happened between two scrapes. The field after is the time of the earlier scrape, and the field before
// that of the later one.
type partFailure struct {
	PartState
	after, before time.Time
	early         bool // seenPart.isEarly was true in the scrape before the failure
}

// ObserveParts counts the failures of this node's ports and daemons. states and logs are what one scrape has read, and need not cover all
// parts.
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

// followClock records the time of a scrape. If the clock was set back, it forgets the earlier scrapes: their times are in the future, and
// would hide all failures until the clock has caught up.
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

// isExplained reports whether a failure is not the fault of the part: it follows from planned work, such as a stop or a reboot, or from
// another failure.
func (t *Tracker) isExplained(f partFailure) bool {
	w := &t.parts
	from := f.after.Add(-causeWindow)
	switch {
	case w.stopped[f.Part].After(from): // the daemon was stopped on purpose
		return true
	case f.Kind == CephDaemon && w.cutOffAt.After(from): // this node was cut off from Ceph
		return true
	case f.early && t.beganWithBoot(): // the daemon was only up in the monitors' map from before the boot
		return true
	case f.Kind == Port:
		// A port loses its carrier when the node at the other end of its cable resets its own port. So a direct port is not reported as
		// flapping while another node is in repair. A port in a mesh with a spanning tree is not recognized as direct, and the reboot of
		// its neighbour counts as a failure.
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

// noteReboot records that another node may be rebooting or in repair. That explains failures of direct cables, of Ceph monitors in an
// election, and of the quorum device. If this node has no quorum, it can be the one that is cut off, also from Ceph.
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

// countFailure adds a failure to the series of a part. A failure that is not newer than the last one is ignored, so the same failure can be
// passed several times.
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

// noteDead stores in the saved memory whether a daemon is dead. It must be saved, because a restarted exporter can be scraped before it has
// read the journal again.
func (t *Tracker) noteDead(l PartLog) {
	for i, s := range t.memory.Failures {
		if s.Part == l.Part && s.Dead != l.Dead {
			t.memory.Failures[i].Dead = l.Dead
			t.changes++
		}
	}
}

// endFailures ends each series whose part has not failed for long enough, and removes old ended series. The series of a Ceph daemon does
// not end while Ceph does not answer.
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

// FailuresAreDue reports whether the next scrape changes the failures only because time has passed: a pending failure is counted, or a
// series ends.
func (t *Tracker) FailuresAreDue(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.parts.hasDueFailure(now) || slices.ContainsFunc(t.memory.Failures, func(s FailureSeries) bool { return t.parts.isOver(s, now) })
}

// hasDueFailure reports whether the oldest pending failure has waited long enough for a cause.
func (w *partWatch) hasDueFailure(now time.Time) bool {
	return len(w.pending) > 0 && now.Sub(w.pending[0].before) >= causeWindow
}

// isOver reports whether a series should end now. A part that stays down has no new failures, but is not repaired, so its series ends only
// after longestRepair.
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
