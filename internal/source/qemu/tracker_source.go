package qemu

import (
	"cmp"
	"time"
)

// sourceState is the state of one QEMU process as the source of migrations.
type sourceState struct {
	current      *outgoing // the running migration; nil if there is none
	lastRunning  time.Time // the time of the last sample in which the guest ran
	firstStopped time.Time // the time of the first sample in which the guest had stopped; zero while it runs
}

// An outgoing is a migration from this node to another.
type outgoing struct {
	vmid     int
	start    time.Time // calculated from the elapsed time that QEMU reports; zero if no sample saw the migration run
	guestRan bool      // the guest was running, not paused, before the migration
	postcopy bool
	passes   passes
	last     Migration // the last reply that had numbers
	sentAt   time.Time // last sample in which more bytes had been sent than before
	result   string    // the final status from QEMU; "" if no sample has shown one
}

// updateSource updates the state of the outgoing migration from a sample.
func (t *Tracker) updateSource(p *process, s Sample) {
	switch {
	case s.VMState == stateRunning:
		p.source.lastRunning, p.source.firstStopped = s.At, time.Time{}
	case p.source.firstStopped.IsZero():
		p.source.firstStopped = s.At
	}

	phase := s.Migration.sourcePhase()
	if m := p.source.current; m != nil {
		if phase == phaseEnded && s.Migration.total() == 0 && s.VMState == stateFinishMigrate {
			return // QEMU 7.2 reports "completed" before it has the numbers
		}
		if phase == phaseIdle || m.last.isSupersededBy(s.Migration) {
			t.endMigrationWithoutResult(p)
		}
	}

	switch phase {
	case phaseRunning:
		t.updateRunningMigration(p, s)
	case phaseEnded:
		t.endMigration(p, s)
	}
}

// newOutgoing returns the state for a migration that s shows for the first time.
func (p *process) newOutgoing(s Sample) *outgoing {
	return &outgoing{vmid: p.vmid, guestRan: p.isFirstSample || p.last.VMState == stateRunning || s.VMState == stateRunning}
}

// updateRunningMigration takes a sample that shows a running outgoing migration.
func (t *Tracker) updateRunningMigration(p *process, s Sample) {
	m := p.source.current
	if m == nil {
		if s.Migration.TotalTime == nil {
			return // the migration is still being prepared, or QEMU saves a snapshot with memory
		}
		m = p.newOutgoing(s)
		p.source.current = m
	}

	m.passes.update(s.Migration)
	m.postcopy = m.postcopy || s.Migration.isPostcopy()
	if s.Migration.TotalTime != nil {
		start := s.At.Add(-s.Migration.total())
		// If a reply is delayed, the start that is calculated from it is too late. So the earliest estimate is the best.
		if m.start.IsZero() || start.Before(m.start) {
			m.start = start
		}
	}

	if ram := s.Migration.RAM; ram != nil {
		if m.last.RAM == nil || ram.Transferred == unknown || ram.Transferred != m.last.RAM.Transferred {
			m.sentAt = s.At
		}
		m.last = s.Migration
	} else {
		m.last.Status = s.Migration.Status // replies about a failed or cancelled migration have no numbers
	}
}

// endMigration takes a sample that shows the result of an outgoing migration. QEMU repeats the last result in each reply, so a result
// counts only if a running migration was seen before, or if the result is new.
func (t *Tracker) endMigration(p *process, s Sample) {
	reply, m := s.Migration, p.source.current
	if m == nil {
		// query-migrate also reports the result of a snapshot with memory, which is no migration. A completed snapshot has no duration, and
		// a failed one has no error description.
		isCompletedSnapshot := reply.Status == statusCompleted && reply.total() == 0
		isFailedSnapshot := reply.Status == statusFailed && reply.ErrorDesc == ""
		mayPredateTracker := p.isFirstSample && !p.isNew
		if isCompletedSnapshot || isFailedSnapshot || mayPredateTracker || reply.hasSameResult(p.last.Migration) {
			return
		}
		m = p.newOutgoing(s)
	}

	p.source.current = nil
	if m.guestRan && s.VMState != stateRunning {
		p.pause(s.At)
	}
	if reply.Status == statusCompleted {
		m.last = reply
		t.noteSourceStop(p, m)
	}
	t.finish(m, reply.Status)
}

// endMigrationWithoutResult ends the current outgoing migration, if there is one, when QEMU can no longer report its result: the process
// has ended, or it already reports another migration or none.
func (t *Tracker) endMigrationWithoutResult(p *process) {
	if m := p.source.current; m != nil {
		p.source.current = nil
		if p.last.VMState != stateRunning {
			t.noteSourceStop(p, m)
		}
		t.finish(m, "")
	}
}

// noteSourceStop notes when the guest stopped running on this node. QEMU does not report that time, but the guest is paused for the
// downtime at the end of the migration. So the time is the end of the migration minus the downtime.
//
// This calculation is wrong for postcopy, which pauses the guest earlier. For postcopy, or if QEMU's numbers are missing, the time is
// estimated from the samples.
func (t *Tracker) noteSourceStop(p *process, m *outgoing) {
	if !m.guestRan {
		t.movedPaused[p.vmid] = p.last.At
	}
	at := p.source.lastRunning
	switch {
	case !m.postcopy && !m.start.IsZero() && m.last.Status == statusCompleted && m.last.Downtime != nil:
		at = m.start.Add(m.last.total() - milliseconds(*m.last.Downtime))
	case at.IsZero():
		return
	case !p.source.firstStopped.IsZero():
		at = middle(at, p.source.firstStopped)
	}
	t.stopped[p.vmid] = at
}

// finish notes the result that QEMU has reported for an outgoing migration, or "" for none. If the tasks of Proxmox VE are read, the
// migration is counted later in TaskEnded. Otherwise it is counted now.
func (t *Tracker) finish(m *outgoing, result string) {
	m.result = result
	if t.countsTasks {
		t.finished[m.vmid] = m
	} else {
		t.countOutgoing(m, cmp.Or(result, Unknown))
	}
}

// TaskEnded counts the outgoing migration of a task that has ended. here says whether the VM still has a QEMU process on this node.
func (t *Tracker) TaskEnded(task Task, here bool) {
	m := t.finished[task.VMID]
	delete(t.finished, task.VMID)
	if m == nil { // no sample has shown a migration: QEMU ended too quickly, or Proxmox VE refused to migrate
		if !task.Live && !here {
			return // an offline migration, which is not counted
		}
		m = &outgoing{vmid: task.VMID}
	}
	// If no sample has shown the completion, QEMU's downtime was not read, so take it from the task log.
	if m.result != Completed && task.Downtime != nil {
		m.last.Downtime = new(task.Downtime.Milliseconds())
	}

	// A task can fail although QEMU has completed the migration. If only the cleanup failed, the migration counts as completed. But if the
	// task could not finish the copy of local disks, it has resumed the VM on this node, and the migration has failed.
	result := task.result()
	p := t.processes[task.VMID]
	runsHereAgain := here && p != nil && p.last.VMState == stateRunning
	wasRolledBack := !task.OK && runsHereAgain
	if m.result == Completed && !wasRolledBack {
		result = Completed
	}
	t.countOutgoing(m, result)
}

// countOutgoing adds an outgoing migration with its result and its numbers to the totals.
func (t *Tracker) countOutgoing(m *outgoing, result string) {
	t.counts.Results[Outcome{Outgoing, result}]++
	var numbers []any
	if m.last.TotalTime != nil {
		numbers = append(numbers, "duration", m.last.total())
		if m.result == Completed && result == Completed { // the duration is final only if QEMU itself has reported the completion
			t.counts.Durations = append(t.counts.Durations, m.last.total())
		}
	}
	if m.last.Downtime != nil {
		downtime := milliseconds(*m.last.Downtime)
		numbers = append(numbers, "downtime", downtime)
		if result == Completed {
			t.counts.Downtimes = append(t.counts.Downtimes, downtime)
			t.pauses = append(t.pauses, recentPause{vmid: m.vmid, length: downtime})
		}
	}
	if m.last.RAM != nil && m.last.RAM.Transferred != unknown {
		numbers = append(numbers, "bytes", m.last.RAM.Transferred)
		t.counts.TransferredBytes += float64(m.last.RAM.Transferred)
	}

	t.ended(m.vmid, Outcome{Outgoing, result}, numbers...)
}
