package qemu

import (
	"maps"
	"slices"
	"time"
)

const (
	// maxPaused is the time after which a guest that is still paused on the target counts as migrated.
	maxPaused = time.Minute
	// switchoverRetention is the time for which the times of a switchover are shown.
	switchoverRetention = 10 * time.Minute
	// maxSilence is the time for which a migrating VM that does not answer is sampled as often as one that does.
	maxSilence = 10 * time.Second
	// newProcessTime is the time for which a new process is sampled often, because a guest may migrate to it.
	newProcessTime = 3 * time.Second
	// maxSampleGap is the longest time between two samples in which the time of a change is estimated.
	maxSampleGap = time.Second
)

// A Tracker counts migrations and their results. Its input are the samples of the QEMU monitors and the tasks of Proxmox
// VE. It does no I/O, takes the time from its caller and is not safe for concurrent use.
//
// On a node of Proxmox VE, each migration to another node has one task, which counts when it has ended. The monitor adds the
// numbers. Elsewhere, the result that QEMU reports counts, unless it is in the first sample of a process that may be older
// than the Tracker.
type Tracker struct {
	countsTasks bool // the tasks of Proxmox VE count, see TaskEnded
	began       time.Time
	processes   map[int]*process  // that have answered
	finished    map[int]*outgoing // the last migration of each VM from this node, until its task counts
	stopped     map[int]time.Time // when a guest stopped running here, because it migrated
	resumed     map[int]time.Time // when a guest started to run here after its migration
	movedPaused map[int]time.Time // when a guest left that was paused before its migration
	pauses      []recentPause
	counts      Counts
	// ended is called for each counted migration, with what is known about it as names and values.
	ended func(vmid int, o Outcome, numbers ...any)
}

// A recentPause is the part of the pause of a migration that this node has measured.
type recentPause struct {
	vmid   int
	length time.Duration
	at     time.Time // of the first Advance after it
}

type process struct {
	vmid          int
	isNew         bool   // it started after the Tracker
	isFirstSample bool   // no sample was read before; last contains only the start time
	last          Sample // the previous one
	silent        bool   // it has not answered since
	target        targetState
	source        sourceState

	paused      bool // by a migration
	pausedSince time.Time
}

func NewTracker(now time.Time) *Tracker {
	results := map[Outcome]uint64{}
	for _, o := range Outcomes() {
		results[o] = 0
	}
	return &Tracker{
		began: now, ended: func(int, Outcome, ...any) {}, counts: Counts{Results: results}, processes: map[int]*process{},
		finished: map[int]*outgoing{}, stopped: map[int]time.Time{}, resumed: map[int]time.Time{}, movedPaused: map[int]time.Time{},
	}
}

func (t *Tracker) Sampled(vmid int, s Sample) {
	if m := &s.Migration; m.Downtime != nil && m.TotalTime != nil && *m.Downtime > max(*m.TotalTime, 1) {
		m.Downtime = nil // after postcopy, QEMU sometimes reports the uptime of the machine
	}

	p := t.processes[vmid]
	if p == nil || !s.Started.Equal(p.last.Started) {
		t.Gone(vmid)
		p = &process{vmid: vmid, isNew: s.Started.After(t.began), isFirstSample: true, last: Sample{At: s.Started}}
		t.processes[vmid] = p
	}

	t.updateTarget(p, s)
	if !p.target.begun || p.target.result == Completed { // after a failure, QEMU still reports about the same migration
		t.updateSource(p, s)
	}

	switch {
	case s.VMState == stateRunning:
		p.paused = false
	case s.VMState == statePostmigrate && p.isFirstSample: // only a migration from this node leads to this state
		p.pause(s.At)
	}

	p.last = s
	p.isFirstSample = false
	p.silent = false
}

// pause notes that a migration has paused the guest.
func (p *process) pause(at time.Time) {
	if !p.paused {
		p.paused, p.pausedSince = true, at
	}
}

// Silent says that a VM runs but does not answer.
func (t *Tracker) Silent(vmid int) {
	if p := t.processes[vmid]; p != nil {
		p.silent = true
	}
}

// Gone says that the QEMU process of a VM has ended.
func (t *Tracker) Gone(vmid int) {
	p := t.processes[vmid]
	if p == nil {
		return
	}
	if p.target.migrating() {
		result := Failed
		if p.target.cancelled {
			result = Cancelled
		}
		t.countIncoming(p, result)
	}
	t.endMigrationWithoutResult(p)
	delete(t.processes, vmid)
}

// Advance counts migrations whose time limit has passed, and removes old times.
func (t *Tracker) Advance(at time.Time) {
	for _, p := range t.processes {
		awaitsResume := p.target.migrating() && p.paused && p.last.Migration.Status == statusCompleted
		if awaitsResume && at.Sub(p.pausedSince) >= maxPaused {
			t.countIncoming(p, Completed) // the guest was paused before the migration, or Proxmox VE could not resume it
		}
	}

	isExpired := func(_ int, then time.Time) bool { return at.Sub(then) > switchoverRetention }
	maps.DeleteFunc(t.stopped, isExpired)
	maps.DeleteFunc(t.resumed, isExpired)
	maps.DeleteFunc(t.movedPaused, isExpired)

	for i, p := range t.pauses {
		if p.at.IsZero() {
			t.pauses[i].at = at
		}
	}
	t.pauses = slices.DeleteFunc(t.pauses, func(p recentPause) bool { return isExpired(p.vmid, p.at) })
}

// Migrating returns whether a VM migrates or prepares to.
func (t *Tracker) Migrating(vmid int) bool {
	p := t.processes[vmid]
	if p == nil {
		return false
	}
	return p.target.migrating() || p.last.Migration.sourcePhase() == phaseRunning
}

// Resting returns whether a guest ran in its last sample, and did not migrate.
func (t *Tracker) Resting(vmid int) bool {
	p := t.processes[vmid]
	return p != nil && p.last.VMState == stateRunning && p.source.current == nil && !t.Migrating(vmid)
}

// SampleOften returns whether a VM should be sampled at short intervals: it migrates, or may do so.
func (t *Tracker) SampleOften(vmid int, at time.Time) bool {
	p := t.processes[vmid]
	if p == nil {
		return false
	}
	if p.silent && at.Sub(p.last.At) > maxSilence {
		return false
	}

	isNewProcess := at.Sub(p.last.Started) < newProcessTime
	// A guest that a migration has just paused will soon be resumed, or its QEMU process will end.
	isInSwitchover := p.paused && at.Sub(p.pausedSince) < maxPaused
	return t.Migrating(vmid) || isNewProcess || isInSwitchover
}
