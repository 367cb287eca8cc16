package faults

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// OwnGuests is what only this node knows about its guests: from their files, its tasks and its journal.
type OwnGuests struct {
	Boot     time.Time
	ShutDown time.Time // the last shutdown of all guests before the boot; can be zero
	Guests   map[pve.GuestID]OwnGuest
}

// An OwnGuest has the times of the last events of a guest. They are zero once the task lists have rotated.
type OwnGuest struct {
	OnBoot                   bool
	Started, Stopped, Killed time.Time
	// Interrupted is true if the tasks show that it ran until the node failed, and StoppedBeforeBoot if they show the opposite.
	Interrupted, StoppedBeforeBoot bool
}

// An intent is whether people want a guest to run.
type intent struct {
	Wish    wish      `json:"wish,omitempty"`
	Since   time.Time `json:"since,omitzero"` // of the task that has set Wish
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

// endCounts is the time for which the end of a guest counts that does not start at boot. Nobody seems to miss it then.
const endCounts = 24 * time.Hour

// cause returns why the guest counts if it is off, or "".
func (i intent) cause() Cause {
	if i.OnBoot && i.Wish == wishRun {
		return StartsAtBoot
	}
	return i.EndedBy
}

// isNewBoot allows for corrections of the clock, from which the time of the boot is calculated.
func (t *Tracker) isNewBoot(own *OwnGuests) bool {
	return own.Boot.Sub(t.memory.Boot).Abs() > 30*time.Second
}

// intentOf returns the intent of a guest of this node after a reading.
func (t *Tracker) intentOf(id pve.GuestID, s status, r Reading) intent {
	now := r.State.At
	before, known := t.memory.Guests[id]
	own, exists := r.Own.Guests[id]
	i := before.Own
	switch {
	case !exists: // it has just moved away
		return i
	case t.memory.Boot.IsZero():
		i.Wish = wishRun
	case !known: // it was created, cloned or restored
		i.Wish = wishStop
	case before.Node != r.State.Reader && before.Ran:
		i.Wish = wishRun
	}

	started := own.Started.After(i.Since)
	switch {
	case own.Stopped.After(i.Since) && !own.Stopped.Before(own.Started):
		i = intent{Wish: wishStop, Since: own.Stopped}
	case started:
		i.Wish = wishRun
		i.Since = own.Started
	}
	if t.isNewBoot(r.Own) {
		i = i.afterBoot(own, r.Own, before.Ran || own.Interrupted && started)
	}

	settled := now.Sub(latest(i.Since, i.EndedAt)) >= statusSettles
	switch {
	case i.Wish == wishRun && own.Killed.After(i.Since): // a container can survive that
		i = intent{Wish: wishRun, Since: own.Killed, EndedBy: Killed, EndedAt: own.Killed}
	case s == running && (settled || i.Wish == wishRun && i.Since.After(i.EndedAt)): // not each start is a task
		i = intent{Wish: wishRun, Since: i.Since}
	case i.Wish != wishRun:
	case s == stopped && before.Ran && i.EndedBy == "" && !t.isNewBoot(r.Own):
		i.EndedBy = Ended
		i.EndedAt = now
	case now.Sub(i.EndedAt) > endCounts:
		i = intent{Wish: wishRun, Since: i.Since}
	}
	i.OnBoot = own.OnBoot
	return i
}

// afterBoot returns the intent in a new boot of the node. ran is the last known state of the guest before it.
func (i intent) afterBoot(g OwnGuest, node *OwnGuests, ran bool) intent {
	wasStopped := g.StoppedBeforeBoot || node.ShutDown.After(i.Since)
	switch {
	case i.Since.After(node.Boot):
	case g.OnBoot && g.Stopped.IsZero(): // the stops of the shutdown are not in Stopped
		i.Wish = wishRun
	case ran && wasStopped:
		i.Wish = wishStop
	case ran && i.Wish == wishRun && i.EndedBy == "":
		i.EndedBy = Interrupted
		i.EndedAt = node.Boot
	}
	return i
}
