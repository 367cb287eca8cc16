package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

const (
	// guestStartupPeriod is the time after a boot in which all guests of a node have started.
	guestStartupPeriod = 15 * time.Minute
	// startAllDelay is the time after a boot in which the task "Start all" has begun. The alert GuestDown waits as long.
	startAllDelay = 3 * time.Minute
)

// IsOff reports whether a guest without HA is off without an explanation. These are explanations: the guest is a template, is hibernated,
// is locked by a running task or has the tag no-alert; or its node is offline, does not answer, or still starts its guests and has not tried this one.
func (s State) IsOff(g pve.Guest) bool {
	return s.IsOffOrAwaitsStart(g) && (!s.mayStartGuests(g.Node) || s.hasFailedToStart(g))
}

// IsOffOrAwaitsStart is IsOff without the explanation that the node of the guest still starts its guests.
func (s State) IsOffOrAwaitsStart(g pve.Guest) bool {
	return g.IsOff() && s.isWatched(g) && !s.HasReasonForLock(g)
}

// hasFailedToStart reports whether the last start of a guest has failed, on its node and since the boot of that node.
func (s State) hasFailedToStart(g pve.Guest) bool {
	n, _ := s.Node(g.Node)
	return slices.ContainsFunc(s.AllGuestFailures(), func(f GuestFailure) bool {
		return f.Guest == g.SID() && f.Node == g.Node && f.Cause != OutOfMemory && s.At.Sub(f.At) < n.UpFor()
	})
}

// IsOffElsewhere reports whether a guest of another node than SourceNode is off, and only that node can say why. A lock of a task is no
// explanation, because it can be left over. Nor is a recent boot, because "Start all" may have ended.
func (s State) IsOffElsewhere(g pve.Guest) bool {
	return g.Node != s.SourceNode && g.IsOff() && s.isWatched(g) && !g.Lock.IsOfHibernation()
}

// isWatched reports whether it can be a problem of its own that a guest without HA is off.
func (s State) isWatched(g pve.Guest) bool {
	n, _ := s.Node(g.Node)
	if g.Template || !n.Online || s.Unreachable(g.Node) {
		return false
	}

	isWithoutHA := s.HA != nil && !s.UnderHA(g)
	return isWithoutHA && !HasNoAlertTag(g)
}

// mayStartGuests reports whether a node has just booted, and its guests may wait for their turn in "Start all".
func (s State) mayStartGuests(node string) bool {
	n, _ := s.Node(node)
	tasks, known := s.Locking[node]
	return n.UpFor() <= startAllDelay || StartsGuests(n.UpFor(), !known || tasks != pve.LockingTasks{})
}

// StartsGuests reports whether a task of a node can be "Start all", in which guests wait for their turn. upFor is the time since its boot.
func StartsGuests(upFor time.Duration, runsTask bool) bool {
	return runsTask && upFor < guestStartupPeriod
}

// HasNoAlertTag reports whether the user has tagged a guest as one that may be off.
func HasNoAlertTag(g pve.Guest) bool { return slices.Contains(strings.Split(g.Tags, ";"), "no-alert") }

// AddCrashed adds a guest to Crashed if it has the option "Start at boot" and is off, although no task has stopped it since its last start.
// started and stopped are the times of its last start task and stop task. The alert GuestDown has the same conditions, but can also fire if
// the time of the last start is unknown.
func (s *State) AddCrashed(g pve.Guest, onBoot bool, started, stopped time.Time) {
	const settled = 3 * time.Minute // for this long after a start, Proxmox VE can still show the guest as stopped
	if s.IsOff(g) && onBoot && started.After(stopped) && (s.At.Sub(started) > settled || s.hasFailedToStart(g)) {
		s.addCrashed(g, started)
	}
}

// AddFailedStart is AddCrashed for a guest with "Start at boot" whose last task is a start that has failed. It reports whether that was
// since the boot of its node. Otherwise it adds nothing.
func (s *State) AddFailedStart(g pve.Guest, at time.Time) bool {
	n, _ := s.Node(g.Node)
	counts := s.IsOffOrAwaitsStart(g) && s.At.Sub(at) < n.UpFor()
	if counts {
		s.addCrashed(g, at)
	}
	return counts
}

func (s *State) addCrashed(g pve.Guest, started time.Time) {
	s.Crashed = append(s.Crashed, g)
	if s.lastStarts == nil {
		s.lastStarts = map[int]time.Time{}
	}
	s.lastStarts[g.VMID] = started
}

// taskListDelay is how long after the stop of a guest its stop task can take to end and to appear in the task lists.
const taskListDelay = 30 * time.Second

// CrashedGuests returns Crashed, plus the crashed guests that only the tracker of faults knows. Crashed lacks these because their last task
// was a stop, although they have run since. The result is ordered by VMID.
func (s State) CrashedGuests() []pve.Guest {
	all := slices.Clone(s.Crashed)
	listed := map[int]bool{}
	for _, g := range all {
		listed[g.VMID] = true
	}

	for _, end := range s.Missing {
		g, _ := s.Guest(end.VMID)
		isOff := s.IsOff(g) && (s.At.Sub(end.At) > taskListDelay || s.hasFailedToStart(g))
		if end.IsInterrupted { // it waits neither for "Start all" nor for a stop task
			isOff = s.IsOffOrAwaitsStart(g)
		}
		if isOff && !listed[g.VMID] {
			listed[g.VMID] = true
			all = append(all, g)
		}
	}

	slices.SortFunc(all, func(a, b pve.Guest) int { return a.VMID - b.VMID })
	return all
}

// HasRunSinceBoot reports whether a crashed guest is known to have run since the last boot of its node.
func (s State) HasRunSinceBoot(g pve.Guest) bool {
	n, _ := s.Node(g.Node)
	boot := s.At.Add(-n.UpFor())
	if s.lastStarts[g.VMID].After(boot) {
		return true
	}

	// No task has started the guest since the boot. If it never ran, the tracker has had it as missing since about the boot. So a clearly
	// later time shows that it ran in between.
	end, _ := lookup.First(s.Missing, func(end GuestEnd) bool { return end.VMID == g.VMID })
	return end.At.After(boot.Add(guestStartupPeriod))
}

// A GuestEnd is the time at which a guest stopped without a task: it crashed, or was shut down from inside. For a guest without the option
// "Start at boot", that can be on purpose.
type GuestEnd struct {
	VMID int       `json:"vmid"`
	At   time.Time `json:"at"`
	// IsInterrupted is set if the guest ran when its node failed, and the boot of that node does not start it.
	IsInterrupted bool `json:"-"`
}

// EndedGuests returns when each guest in s.Ended has stopped, by VMID. It omits guests that run again or have the
// tag no-alert, and guests that stopped so recently that their stop task may not be listed yet.
func (s State) EndedGuests() map[int]time.Time {
	ends := map[int]time.Time{}
	for _, end := range s.Ended {
		if g, _ := s.Guest(end.VMID); g.IsOff() && !HasNoAlertTag(g) && s.At.Sub(end.At) > taskListDelay {
			ends[end.VMID] = end.At
		}
	}
	return ends
}
