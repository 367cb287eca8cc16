package qemu

import (
	"maps"
	"slices"
	"time"
)

const (
	// maxPaused is the time after which a guest that is still paused on the target counts as migrated.
	maxPaused = time.Minute
	// switchoverRetention is how long the View shows when a migrated guest stopped and resumed, and how long it was paused.
	switchoverRetention = 10 * time.Minute
	// maxSilence is how long a migrating VM is still sampled often after its last answer.
	maxSilence = 10 * time.Second
	// newProcessTime is how long a new QEMU process is sampled often, because it may be the target of a migration.
	newProcessTime = 3 * time.Second
	// maxSampleGap is the longest gap between two samples from which the time of a change is estimated. The change is assumed to be in the
	// middle of the gap.
	maxSampleGap = time.Second
)

// A Tracker counts migrations and their results. Its input is the samples of the QEMU monitors and the tasks of Proxmox VE. It does no
// I/O, takes the time from its caller and is not safe for concurrent use.
//
// On a node of Proxmox VE, each outgoing migration has one task. The migration is counted when this task has ended, and the samples only
// add numbers such as the duration.
//
// Without tasks, the migration is counted when QEMU reports its result. There is one exception: if a QEMU process is older than the
// Tracker, a result in its first sample is ignored, because that migration may have ended long ago.
type Tracker struct {
	countsTasks bool // outgoing migrations are counted in TaskEnded, and not from the results of QEMU
	began       time.Time
	processes   map[int]*process  // the QEMU processes that have answered at least once, by VMID
	finished    map[int]*outgoing // the last outgoing migration of each VM, kept until its task has ended
	stopped     map[int]time.Time // when a guest stopped running here, because it migrated
	resumed     map[int]time.Time // when a guest started to run here after its migration
	movedPaused map[int]time.Time // when a guest left this node, if it was already paused before its migration
	pauses      []recentPause
	counts      Counts
	// ended is called for each counted migration. numbers are key-value pairs for the log, such as the duration.
	ended func(vmid int, o Outcome, numbers ...any)
}

// A recentPause is how long a migration has paused a guest, as far as this node could measure: the downtime on the source, or the wait
// for the resume on the target.
type recentPause struct {
	vmid   int
	length time.Duration
	at     time.Time // set by the first call of Advance after the pause; the age of the entry counts from here
}

// A process is the state of one QEMU process. A VM gets a new process when it starts or migrates to this node.
type process struct {
	vmid          int
	isNew         bool   // the process started after the Tracker
	isFirstSample bool   // the current sample is the first; last then has only the start of the process, in At
	last          Sample // the previous sample
	silent        bool   // a request has failed since the last sample
	target        targetState
	source        sourceState

	paused      bool // a migration has paused the guest
	pausedSince time.Time
	// arrivedPaused is true if a migration started the process before the Tracker, and the guest has been paused in each sample.
	arrivedPaused bool
}

// NewTracker returns a Tracker that counts the migrations which end after now.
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

// Sampled takes a new sample of a VM.
func (t *Tracker) Sampled(vmid int, s Sample) {
	if m := &s.Migration; m.Downtime != nil && m.TotalTime != nil && *m.Downtime > max(*m.TotalTime, 1) {
		m.Downtime = nil // impossible value: after postcopy, QEMU sometimes reports the machine's uptime as the downtime
	}

	// A different start time means that the VM has a new QEMU process.
	p := t.processes[vmid]
	if p == nil || !s.Started.Equal(p.last.Started) {
		t.Gone(vmid)
		p = &process{vmid: vmid, isNew: s.Started.After(t.began), isFirstSample: true, last: Sample{At: s.Started}}
		t.processes[vmid] = p
	}

	t.updateTarget(p, s)
	// A process that began as a target can be a source only after the incoming migration has completed. Until then, and after a failure,
	// query-migrate is about the incoming migration.
	if !p.target.begun || p.target.result == Completed {
		t.updateSource(p, s)
	}

	switch {
	case s.VMState == stateRunning:
		p.paused = false
	case s.VMState == statePostmigrate && p.isFirstSample: // only a migration from this node leads to this state
		p.pause(s.At)
	}

	wasTarget := s.Migration.Status == statusCompleted && s.Migration.sourcePhase() == phaseIdle
	if p.isFirstSample {
		p.arrivedPaused = wasTarget && !p.isNew
	}
	p.arrivedPaused = p.arrivedPaused && s.VMState == statePaused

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

// Silent notes that the QEMU process of a VM exists, but does not answer.
func (t *Tracker) Silent(vmid int) {
	if p := t.processes[vmid]; p != nil {
		p.silent = true
	}
}

// Gone notes that the QEMU process of a VM has ended. An incoming migration that has no result yet counts as failed or cancelled.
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

// Advance does the work that depends only on the time. It counts an incoming migration as completed if the guest has stayed paused for
// maxPaused after the transfer, and it forgets the switchovers that are older than switchoverRetention.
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
