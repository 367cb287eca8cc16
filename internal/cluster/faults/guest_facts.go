package faults

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

// A LostGuest is a guest that ran on a node that is absent now. Its Outlook says what HA does with it.
type LostGuest struct {
	ID         pve.GuestID
	Name, Node string
	forecast.Outlook
}

// An OffGuest is a guest that is off although nobody has stopped it, or whose outage has ended a few minutes ago.
type OffGuest struct {
	ID         pve.GuestID
	Name, Node string
	Cause      Cause
	Since      time.Time // since when the guest is off; zero if the outage has ended
	NoAlert    bool      // it has the tag no-alert
	// FailsOnNewNode is true if the guest was taken over from a lost node, and has not run although a task has tried to start it.
	FailsOnNewNode bool
	Evidence       OutageEvidence
}

// AddTo adds a guest that is still off to s.Ended or s.Missing. It leaves out the causes that the verdict finds without the
// tracker.
func (g OffGuest) AddTo(s *cluster.State) {
	end := cluster.GuestEnd{VMID: g.ID.VMID, At: g.Since}
	switch {
	case g.Since.IsZero():
	case g.Cause == Ended:
		s.Ended = append(s.Ended, end)
	case g.Cause == StartsAtBoot, g.FailsOnNewNode:
		s.Missing = append(s.Missing, end)
	case g.Cause == Interrupted && s.Remote: // a remote state has no pager, whose alert would name the guest
		end.IsInterrupted = true
		s.Missing = append(s.Missing, end)
	}
}

// addGuests adds the facts about guests to f. f.Absences must be set already.
func (t *Tracker) addGuests(f *TrackerResult, r Reading) {
	s := r.State
	services := r.managedServices()
	f.ShouldRun = map[pve.GuestID]bool{}
	for id, g := range t.memory.Guests {
		if g.Name != "" { // a guest without a name was never listed with a status
			f.Guests = append(f.Guests, cluster.LastSeen{
				VMID:       id.VMID,
				Kind:       id.Kind,
				Name:       g.Name,
				Node:       g.Node,
				Ran:        g.Ran,
				Stopped:    g.Stopped,
				LostWith:   g.LostWith,
				AwaitsBoot: t.awaitsBoot(id, g, r),
			})
		}

		if !s.HasQuorum() && !g.staysOn(s.SourceNode) { // without quorum, the data about HA guests and guests of other nodes can be outdated
			continue
		}
		if should, known := g.Own.shouldRun(); r.Own != nil && known {
			f.ShouldRun[id] = should
		}
		if r.isUndecided(id, g) {
			f.Undecided = append(f.Undecided, id.VMID)
		}

		// A guest that was running when its node was lost may still run: a node that was only cut off comes back with its guests.
		mayStillRun := g.Off.Cause == NodeLost && g.Ran
		if g.Off.Cause != "" && !mayStillRun {
			off := OffGuest{ID: id, Name: cmp.Or(g.Off.Name, g.Name), Node: g.Node, Cause: g.Off.Cause, NoAlert: g.NoAlert}
			if g.Off.isOngoing() {
				off.Since = g.Off.Since
				off.FailsOnNewNode = g.failsOnNewNode(s)
				off.Evidence = r.evidenceOf(id, g, services[id.String()])
			}
			f.Off = append(f.Off, off)
		}
	}
	slices.SortFunc(f.Guests, func(a, b cluster.LastSeen) int { return a.VMID - b.VMID })

	if f.Absences != nil {
		f.AddTo(&s)
		f.Lost = t.lostGuests(s, r.Agents)
	}

	f.RanOn = map[string]int{}
	for _, a := range f.Absences {
		count := t.memory.Absent[a.Node].Guests
		isKnown := count > 0 || t.hasReadGuestsOf(a.Node, r)
		if a.How == cluster.Failed && isKnown {
			f.RanOn[a.Node] = count
		}
	}
}

// awaitsBoot returns the value of cluster.LastSeen.AwaitsBoot. Without the tasks of the absent node, a stop shortly before the shutdown
// is a part of it.
func (t *Tracker) awaitsBoot(id pve.GuestID, g guest, r Reading) bool {
	d, isAbsent := t.memory.Absent[g.Node]
	startsAtBoot := g.Own.OnBoot || r.OnBootOfOffline[id]
	switch {
	case !isAbsent, !startsAtBoot, g.HA != "", g.NoAlert:
		return false
	case g.Ran:
		return true
	case g.Own.Wish == wishStop && g.Own.Since.Before(r.Nodes[g.Node].Signs.StopAllBegan), t.wasStoppedBeforeSpare(id, g.Node):
		return false
	}
	return !d.At.IsZero() && d.At.Sub(g.Stopped).Abs() <= cluster.GuestShutdownTime
}

// hasReadGuestsOf reports whether the list of guests is known, and each guest of a node has had a status in it.
func (t *Tracker) hasReadGuestsOf(node string, r Reading) bool {
	for _, g := range t.memory.Guests {
		if g.Node == node && g.Name == "" {
			return false
		}
	}
	return r.State.Guests != nil
}

// lostGuests returns the guests of absent nodes that ran there or wait for their failover, each with what HA does about it.
func (t *Tracker) lostGuests(s cluster.State, agents []pve.HALRM) (all []LostGuest) {
	reboots := map[string]bool{}
	for _, l := range agents {
		reboots[l.Node] = l.Mode == pve.LRMModeRestart
	}

	outlooks := forecast.Outlooks(s)
	for id, g := range t.memory.Guests {
		outlook, waitsForHA := outlooks[id.String()]
		isAbsent := slices.ContainsFunc(s.Absences, func(a cluster.Absence) bool { return a.Node == g.Node })
		// Before a reboot of their node, HA stops guests and freezes them. Those guests are not lost.
		isFrozenForReboot := !g.Ran && reboots[g.Node] && outlook.Outcome == forecast.StaysOff
		switch {
		case !isAbsent:
			continue
		case waitsForHA && !isFrozenForReboot: // the outlook stays as it is
		case !g.Ran, g.HA != "" && g.HA != pve.HARequestStarted:
			continue
		case g.HA == "":
			outlook.Outcome = forecast.WithoutHA
		default:
			outlook.Outcome = forecast.OutcomeUnknown
		}
		all = append(all, LostGuest{ID: id, Name: g.Name, Node: g.Node, Outlook: outlook})
	}
	return all
}
