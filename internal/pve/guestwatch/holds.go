package guestwatch

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

const (
	// A lock may keep a guest from running for usualFactor times as long as usual, and at least for minLockLimit.
	usualFactor  = 3
	minLockLimit = 30 * time.Minute
	// minHold is how long this exporter must have seen a guest locked or asleep.
	minHold = 2 * time.Minute
	// lockDelay is how long after its stop a guest can get the lock of the task that has stopped it.
	lockDelay = 2 * time.Minute
)

// A hold is a time in which a guest sleeps, or is off or paused and has a lock.
type hold struct {
	Lock   pve.GuestLock `json:"lock,omitempty"` // "" while it sleeps
	Task   string        `json:"task,omitempty"` // the UPID of the task that has the lock, if that is known
	SeenAt time.Time     `json:"seenAt"`         // for the first time
	Since  time.Time     `json:"since"`
	Before pastState     `json:"before,omitempty"`
	// Limit is 0 if the guest need not run.
	Limit   time.Duration `json:"limit,omitempty"`
	IsStuck bool          `json:"stuck,omitempty"`

	lastSeenAt time.Time
}

// A pastState is that of a guest before its hold. Its value is saved.
type pastState string

const (
	wasUnknown    pastState = ""
	wasRunning    pastState = "running"
	wasNotRunning pastState = "notRunning"
)

// followHold begins, judges or ends the hold of a guest.
func (known *guest) followHold(g Guest, n Node, now time.Time) {
	lock, isHeld := holdOf(g, n)
	task := lockingTask(g, n)

	h := &known.Hold
	hasOtherTask := task.UPID != "" && h.Task != "" && task.UPID != h.Task
	isOther := h.SeenAt.IsZero() || lock != h.Lock || hasOtherTask
	hasNoGap := now.Sub(h.lastSeenAt).Abs() < lockDelay
	switch {
	case !isHeld:
		known.endHold(g, now)
	case isOther && hasNoGap && h.IsStuck:
		h.Lock = lock
	case isOther && hasNoGap:
		*h = hold{Lock: lock, SeenAt: now, Since: now, Before: h.Before}
	case isOther:
		*h = hold{Lock: lock, SeenAt: now, Since: now, Before: known.stateBefore(now)}
	}

	if isHeld {
		h.lastSeenAt = now
		h.Task = cmp.Or(task.UPID, h.Task)
		known.judgeHold(g, n, task, now)
	}
	if g.Activity() == pve.Running {
		known.ranAt = now
	}
	known.isKnown = true
}

// holdOf reports whether a guest is in a hold, and returns its lock. A guest that is off counts as down if no task explains its lock.
func holdOf(g Guest, n Node) (lock pve.GuestLock, isHeld bool) {
	switch activity := g.Activity(); {
	case g.Status == pve.StatusAsleep:
		return "", true
	case !g.Lock.IsSet(), g.Lock.TimeLimit() == 0, activity == pve.Running, activity == pve.Faulted, activity == pve.Unlisted:
		return "", false
	case activity == pve.Off && n.Tasks != nil && !n.Tasks.Running.Explain(g.Lock):
		return "", false
	}
	return g.Lock, true
}

// lockingTask returns the oldest running task that can have the lock of a guest. A node runs one backup at a time, and the later ones wait.
func lockingTask(g Guest, n Node) watch.RunningTask {
	if n.Tasks == nil || !g.Lock.IsSet() {
		return watch.RunningTask{}
	}
	for _, t := range n.Tasks.RunningTasks {
		isBackup := t.Type.Effect() == pve.BacksUp
		if isBackup == g.Lock.IsOfBackup() && mayInclude(t.NodeTask, g) && (isBackup || t.ID != "") {
			return t
		}
	}
	return watch.RunningTask{}
}

func (known *guest) stateBefore(now time.Time) pastState {
	switch {
	case !known.isKnown:
		return wasUnknown
	case now.Sub(known.ranAt) < lockDelay:
		return wasRunning
	}
	return wasNotRunning
}

func (known *guest) judgeHold(g Guest, n Node, task watch.RunningTask, now time.Time) {
	h := &known.Hold
	began := h.Since
	if h.Before == wasUnknown && task.UPID != "" {
		began = task.Start
		if task.ID != "" { // a task for several guests can have reached this one later
			h.Since = task.Start
		}
	}

	usual := cmp.Or(known.Usual[h.Lock], task.Usual)
	if h.Before == wasUnknown {
		usual = max(usual, task.Usual)
	}
	switch {
	case h.Lock == "" && g.MustRun:
		h.Limit = minHold
	case h.Lock == "", !h.shouldRun(g, n, task):
		h.Limit = 0
	case usual > 0:
		h.Limit = max(usualFactor*usual, minLockLimit)
	case n.Tasks != nil && !n.Tasks.Running.Explain(h.Lock): // nothing will continue the guest
		h.Limit = minLockLimit
	default:
		h.Limit = h.Lock.TimeLimit()
	}
	h.IsStuck = h.Limit > 0 && (h.IsStuck || now.Sub(h.SeenAt) >= minHold && now.Sub(began) >= h.Limit)
}

// shouldRun reports whether the guest would run without its lock.
func (h hold) shouldRun(g Guest, n Node, task watch.RunningTask) bool {
	if n.Tasks != nil {
		id := g.ID().Label()
		stopped := n.Tasks.Stopped[id]
		if stopped.After(n.Tasks.Started[id]) && stopped.Before(cmp.Or(task.Start, h.SeenAt)) && !g.IsOn() {
			return false
		}
	}

	if h.Before == wasUnknown {
		return g.MustRun && !h.Lock.IsOfCreation() || g.IsOn() || h.IsStuck
	}
	return h.Before == wasRunning
}

// endHold notes the duration of a lock after which the guest runs. One hang does not excuse the next, but a lasting change soon does.
func (known *guest) endHold(g Guest, now time.Time) {
	if h := known.Hold; h.Lock != "" && h.Before == wasRunning && h.Limit > 0 && g.Activity() == pve.Running {
		if known.Usual == nil {
			known.Usual = map[pve.GuestLock]time.Duration{}
		}
		known.Usual[h.Lock] = max(min(now.Sub(h.Since), h.Limit), known.Usual[h.Lock]/2).Round(time.Second)
	}
	known.Hold = hold{}
}

// stuck describes a hold that has passed its limit.
func (h hold) stuck(now time.Time) (_ pve.StuckGuest, isStuck bool) {
	reason := pve.StuckLocked
	if h.Lock == "" {
		reason = pve.StuckAsleep
	}
	return pve.StuckGuest{Reason: reason, Lasted: max(now.Sub(h.Since), 0)}, h.IsStuck
}
