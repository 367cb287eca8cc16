package qemu

import (
	"strings"
	"time"
)

// targetState is the state of a migration to this node. The VM goes through the states inmigrate, paused and running. With postcopy, the
// guest runs before all of its memory has arrived.
type targetState struct {
	begun     bool   // the process is, or was, the target of a migration
	result    string // "" until the migration has been counted
	cancelled bool   // QEMU has reported that the source cancelled the migration

	lastInmigrate time.Time      // the time of the last sample in the state inmigrate
	pausedFrom    time.Time      // the estimated end of the transfer; zero if not known
	lastPaused    time.Time      // the time of the last sample with a paused guest
	resumedAt     time.Time      // when the guest began to run on this node; zero until then
	pause         *time.Duration // the time from the end of the transfer until the guest ran; nil if not known
}

// migrating returns whether there is a migration without a result.
func (m *targetState) migrating() bool { return m.begun && m.result == "" }

// isCancelled reports whether a reply on the target shows that the source cancelled the migration. Only new versions of QEMU pass this on
// to the target.
func (m Migration) isCancelled() bool {
	return strings.HasPrefix(m.Status, "cancel") || strings.Contains(strings.ToLower(m.ErrorDesc), "cancel")
}

// updateTarget updates the state of the incoming migration from a sample, and counts the migration when it ends.
func (t *Tracker) updateTarget(p *process, s Sample) {
	m, status := &p.target, s.Migration.Status
	if s.VMState == stateInmigrate {
		m.begun, m.lastInmigrate = true, s.At
	}
	// The status "completed" without numbers shows that this process was the target of a migration; see sourcePhase.
	if p.isNew && status == statusCompleted && s.Migration.sourcePhase() == phaseIdle {
		m.begun = true // no sample saw the state inmigrate: the transfer ended before the first sample, or during it
	}

	switch {
	case m.result == Completed && m.resumedAt.IsZero(): // Advance counted the migration while the guest was still paused
		if s.VMState == stateRunning {
			t.noteResume(p, s)
		}
		m.lastPaused = s.At
	case !m.migrating(): // there is no incoming migration, or it was already counted
	case status == statusFailed, status == statusCancelled:
		result := Failed
		if s.Migration.isCancelled() {
			result = Cancelled
		}
		t.countIncoming(p, result)
	case s.VMState == stateRunning:
		t.noteResume(p, s)
		if status == statusCompleted {
			t.countIncoming(p, Completed)
		}
	case s.VMState != stateInmigrate: // the transfer has ended, and the guest waits to be resumed
		p.estimateTransferEnd(s)
		m.lastPaused = s.At
		p.pause(s.At)
	}
	m.cancelled = m.cancelled || s.Migration.isCancelled()
}

// estimateTransferEnd sets target.pausedFrom if s is the first sample after the end of the transfer.
func (p *process) estimateTransferEnd(s Sample) {
	m := &p.target
	switch {
	case !m.lastPaused.IsZero(): // an earlier sample has already shown the paused guest
	case !m.lastInmigrate.IsZero():
		m.pausedFrom = middle(m.lastInmigrate, s.At)
	case p.isFirstSample && s.At.Sub(p.last.At) <= maxSampleGap: // the transfer ended between the start of the process and its first sample
		m.pausedFrom = middle(p.last.At, s.At)
	}
}

// noteResume takes a sample in which the guest runs on the target. For the first such sample, it notes when the guest was resumed and how
// long it was paused. Both values are estimates, because the pause begins and ends between samples.
func (t *Tracker) noteResume(p *process, s Sample) {
	m := &p.target
	if !m.resumedAt.IsZero() {
		return
	}

	previousSample := m.lastInmigrate
	if !m.lastPaused.IsZero() {
		previousSample = m.lastPaused
	}
	isShortGap := !previousSample.IsZero() && s.At.Sub(previousSample) <= maxSampleGap
	resumedAt := s.At
	if isShortGap {
		resumedAt = middle(previousSample, s.At)
	}
	m.resumedAt = resumedAt
	t.resumed[p.vmid] = resumedAt

	// View.LongestPause gets only the part of the pause that was observed: from the first to the last sample with a paused guest. A pause
	// of maxPaused or more is left out, because a guest that waits this long was not resumed by the migration, but by something else.
	if certain := m.lastPaused.Sub(p.pausedSince); p.paused && certain < maxPaused {
		t.pauses = append(t.pauses, recentPause{vmid: p.vmid, length: certain})
	}

	// Counts.Pauses gets the best estimate.
	var pause time.Duration
	switch {
	case !m.pausedFrom.IsZero():
		pause = resumedAt.Sub(m.pausedFrom)
	case m.lastPaused.IsZero() && isShortGap: // the whole pause was between two samples
		pause = s.At.Sub(previousSample) / 2
	default:
		return
	}
	m.pause = &pause
	t.counts.Pauses = append(t.counts.Pauses, pause)
}

func (t *Tracker) countIncoming(p *process, result string) {
	p.target.result = result
	t.counts.Results[Outcome{Incoming, result}]++
	var numbers []any
	if p.target.pause != nil {
		numbers = append(numbers, "pause", p.target.pause.Round(time.Millisecond))
	}
	t.ended(p.vmid, Outcome{Incoming, result}, numbers...)
}

func middle(a, b time.Time) time.Time { return a.Add(b.Sub(a) / 2) }
