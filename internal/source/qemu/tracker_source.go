package qemu

import (
	"cmp"
	"time"
)

// sourceState is the state of migrations from this node by one QEMU process.
type sourceState struct {
	current      *outgoing // nil if there is none
	lastRunning  time.Time // last sample with a running guest
	firstStopped time.Time // first sample after that; zero while the guest runs
}

// An outgoing is a migration from this node to another.
type outgoing struct {
	vmid     int
	start    time.Time // from the duration that QEMU reported; zero if it was never seen running
	guestRan bool      // before the migration
	postcopy bool
	passes   passes
	last     Migration // last reply with numbers
	sentAt   time.Time // last sample in which more bytes had been sent than before
	result   string    // as QEMU reported it, "" if its process ended before
}

// updateSource gets what a sample says about migrations from this node.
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

// newOutgoing returns a migration that started after the last sample.
func (p *process) newOutgoing(s Sample) *outgoing {
	return &outgoing{vmid: p.vmid, guestRan: p.isFirstSample || p.last.VMState == stateRunning || s.VMState == stateRunning}
}

func (t *Tracker) updateRunningMigration(p *process, s Sample) {
	m := p.source.current
	if m == nil {
		if s.Migration.TotalTime == nil {
			return // it is being prepared, or this is a snapshot with memory
		}
		m = p.newOutgoing(s)
		p.source.current = m
	}

	m.passes.update(s.Migration)
	m.postcopy = m.postcopy || s.Migration.isPostcopy()
	if s.Migration.TotalTime != nil {
		start := s.At.Add(-s.Migration.total())
		if m.start.IsZero() || start.Before(m.start) { // the earliest is the best, because replies can only be late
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

func (t *Tracker) endMigration(p *process, s Sample) {
	reply, m := s.Migration, p.source.current
	if m == nil {
		// QEMU also reports the result of a snapshot with memory here. Such a result has no duration, or no error description.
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

// endMigrationWithoutResult ends the current migration without a result, because its QEMU process has ended or does another one.
func (t *Tracker) endMigrationWithoutResult(p *process) {
	if m := p.source.current; m != nil {
		p.source.current = nil
		if p.last.VMState != stateRunning {
			t.noteSourceStop(p, m)
		}
		t.finish(m, "")
	}
}

// noteSourceStop notes when the guest stopped running on the source. QEMU reports it indirectly: the guest was paused for the
// downtime, at the end of the migration. With postcopy, it was paused earlier.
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

// finish notes the end of a migration. On a node of Proxmox VE, its task counts.
func (t *Tracker) finish(m *outgoing, result string) {
	m.result = result
	if t.countsTasks {
		t.finished[m.vmid] = m
	} else {
		t.countOutgoing(m, cmp.Or(result, Unknown))
	}
}

// TaskEnded counts a migration task of this node, which has ended. here says whether the VM runs here.
func (t *Tracker) TaskEnded(task Task, here bool) {
	m := t.finished[task.VMID]
	delete(t.finished, task.VMID)
	if m == nil { // QEMU ended before its last sample, or Proxmox VE refused the migration
		if !task.Live && !here {
			return // the guest was off
		}
		m = &outgoing{vmid: task.VMID}
	}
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

func (t *Tracker) countOutgoing(m *outgoing, result string) {
	t.counts.Results[Outcome{Outgoing, result}]++
	var numbers []any
	if m.last.TotalTime != nil {
		numbers = append(numbers, "duration", m.last.total())
		if m.result == Completed && result == Completed { // if QEMU ended before, its numbers are not final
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
