package faults

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// OwnGuests is what only this node knows about its guests: from their files, its tasks and its journal.
type OwnGuests struct {
	Boot     time.Time
	ShutDown time.Time         // the last shutdown of all guests before the boot; can be zero
	Tasks    *pve.LockingTasks // that run; nil if they are unknown
	Guests   map[pve.GuestID]OwnGuest
}

// hasNoReasonFor reports whether it is known that no task explains a lock. own can be nil.
func (own *OwnGuests) hasNoReasonFor(lock pve.GuestLock) bool {
	return own != nil && own.Tasks != nil && !own.Tasks.Explain(lock)
}

// An OwnGuest has the times of the last events of a guest. They are zero once the task lists have rotated.
type OwnGuest struct {
	OnBoot                   bool
	Started, Stopped, Killed time.Time
	// MayStopLater is true if Stopped is the end of a shutdown that has given up waiting for the guest.
	MayStopLater bool
	// Interrupted is true if the tasks show that it ran until the node failed, and StoppedBeforeBoot if they show the opposite.
	Interrupted, StoppedBeforeBoot bool
}

// An intent is whether people want a guest to run.
type intent struct {
	Wish    wish      `json:"wish,omitempty"`
	Since   time.Time `json:"since,omitzero"`    // of the event that has set Wish
	SeenOff bool      `json:"seenOff,omitempty"` // since then
	OnBoot  bool      `json:"onBoot,omitempty"`
	EndedBy Cause     `json:"endedBy,omitempty"` // if it has ended without a task
	EndedAt time.Time `json:"endedAt,omitzero"`
}

// A wish is "" for a guest that has come from another node while it was off.
type wish string

const (
	wishRun  wish = "run"
	wishStop wish = "stop"
)

const (
	// guestEndRetention is the time for which the end of a guest counts that does not start at boot, unless it has a critical alert.
	guestEndRetention = 24 * time.Hour
	// maxStatusAge is longer than Proxmox VE repeats the last status of a guest if pvestatd hangs.
	maxStatusAge = 6 * time.Minute
	// slowShutdownTime is the time after a shutdown that has timed out in which the end of the guest counts as its result.
	slowShutdownTime = 15 * time.Minute
)

// cause returns why the guest counts if it is off, or "".
func (i intent) cause() Cause {
	if i.OnBoot && i.Wish == wishRun {
		return StartsAtBoot
	}
	if i.EndedBy == NodeLost && !i.Since.After(i.EndedAt) { // nobody has tried to start it here
		return ""
	}
	return i.EndedBy
}

// bootDiffers allows for small corrections of the clock, from which the time of the boot is calculated.
func (t *Tracker) bootDiffers(own *OwnGuests) bool {
	return own.Boot.Sub(t.memory.Boot).Abs() > 30*time.Second
}

// intentOf returns the intent of a guest of this node after a reading.
func (t *Tracker) intentOf(id pve.GuestID, s status, r Reading) intent {
	now := r.State.At
	i := t.intentBefore(id, r.State.Reader)
	own, exists := r.Own.Guests[id]
	if !exists { // it moves just now
		return i
	}

	// The clock can have been set back.
	horizon := now.Add(time.Minute)
	if i.Since.After(horizon) {
		i.Since = now.Add(-time.Minute)
	}
	isNew := func(at time.Time) bool { return at.After(i.Since) && at.Before(horizon) }

	ran := t.memory.Guests[id].Ran

	// Apply the tasks that have stopped or started the guest since the last event.
	unseenStart := isNew(own.Started)
	if isNew(own.Stopped) {
		i = intent{Wish: wishStop, Since: own.Stopped}
	}
	if isNew(own.Started) {
		i.Wish = wishRun
		i.Since = own.Started
	}

	// Apply a reboot of the node. Only the first reading of an exporter can show one: later, a new boot time means that the clock was set.
	if t.ownReadAt.IsZero() && t.bootDiffers(r.Own) {
		wasShutDown := r.Own.ShutDown.After(latest(i.Since, t.memory.Boot))
		restarts := own.OnBoot || t.memory.Guests[id].HA == pve.HARequestStarted
		ranUnseen := own.Interrupted && unseenStart
		i = i.afterBoot(own, r.Own.Boot, restarts, ran || ranUnseen, wasShutDown)
		ran = false
	}

	// Apply a kill for lack of memory. A container can survive it; withStatus clears EndedBy if the guest still runs.
	if i.Wish == wishRun && isNew(own.Killed) {
		i = intent{Wish: wishRun, Since: own.Killed, EndedBy: Killed, EndedAt: own.Killed}
	}

	// Apply the current status.
	if s == running && i.awaitsShutdown(own, now) {
		s = unknown
	}
	i = i.withStatus(s, ran, now)
	i.OnBoot = own.OnBoot
	return i
}

// intentBefore returns the intent of the last reading. If the guest is new here, older tasks are of an earlier stay, or of another guest.
func (t *Tracker) intentBefore(id pve.GuestID, self string) intent {
	before, known := t.memory.Guests[id]
	var arrived time.Time
	if !t.ownReadAt.IsZero() {
		arrived = t.ownReadAt.Add(-time.Minute)
	}
	switch {
	case t.memory.Boot.IsZero():
		return intent{Wish: wishRun}
	case !known: // it was created, cloned or restored
		return intent{Wish: wishStop, Since: arrived, SeenOff: true}
	case before.Node == self:
		return before.Own
	case before.Ran && t.onlineSince[before.Node].IsZero(): // it was taken from a dead node
		return intent{Wish: wishRun, Since: arrived, EndedBy: NodeLost, EndedAt: arrived}
	case before.Ran:
		return intent{Wish: wishRun, Since: arrived}
	}
	return intent{Since: arrived, SeenOff: true}
}

// awaitsShutdown reports whether a guest that still runs can be on its way down, for example because it installs updates first.
func (i intent) awaitsShutdown(g OwnGuest, now time.Time) bool {
	return g.MayStopLater && i.Wish == wishStop && !i.SeenOff && now.Sub(g.Stopped) <= slowShutdownTime
}

// withStatus returns the intent of a guest that has a status now. ran is its last one.
func (i intent) withStatus(s status, ran bool, now time.Time) intent {
	switch {
	case s == running && i.trustsRunning(now): // whoever has started the guest, it should run from now on
		return intent{Wish: wishRun, Since: i.Since}
	case i.Wish != wishRun:
		i.SeenOff = i.SeenOff || s == stopped
	case s == stopped && ran && i.EndedBy == "": // it has just stopped without a task
		i.EndedBy = Ended
		i.EndedAt = now
	case i.EndedBy != Killed && i.EndedBy != NodeLost && now.Sub(i.EndedAt) > guestEndRetention: // an old end is forgotten
		return intent{Wish: wishRun, Since: i.Since}
	}
	return i
}

// trustsRunning reports whether the status "running" is from after the last stop or end of the guest. Not each start is a task.
func (i intent) trustsRunning(now time.Time) bool {
	if i.Wish != wishRun {
		return i.SeenOff || now.Sub(i.Since) > maxStatusAge
	}
	return i.Since.After(i.EndedAt) || now.Sub(i.EndedAt) >= statusSettleTime
}

// afterBoot returns the intent in a new boot of the node. restarts is true if the boot or HA should start the guest, and ran is its last
// known state before the boot.
func (i intent) afterBoot(g OwnGuest, boot time.Time, restarts, ran, wasShutDown bool) intent {
	if i.Since.After(boot) {
		return i
	}

	wasStopped := wasShutDown || g.StoppedBeforeBoot
	switch {
	case ran && wasStopped:
		i.Wish = wishStop
	case ran && i.Wish == wishRun && i.EndedBy == "":
		i.EndedBy = Interrupted
		i.EndedAt = boot
	}
	if restarts && g.Stopped.IsZero() { // the stops of the shutdown are not in Stopped
		i.Wish = wishRun
	}
	return i
}
