package faults

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A LostGuest ran on a node that is absent now.
type LostGuest struct {
	ID         pve.GuestID
	Name, Node string
	cluster.Outlook
}

// An OffGuest does not run on its node, although nobody has stopped it.
type OffGuest struct {
	ID         pve.GuestID
	Name, Node string
	Cause      Cause
	Since      time.Time // zero in the first minutes after the end of that
}

// AddTo adds the end of the guest to a state, unless the verdict sees its cause without the tracker.
func (g OffGuest) AddTo(s *cluster.State) {
	end := cluster.GuestEnd{VMID: g.ID.VMID, At: g.Since}
	switch {
	case g.Since.IsZero():
	case g.Cause == Ended:
		s.Ended = append(s.Ended, end)
	case g.Cause == StartsAtBoot:
		s.Missing = append(s.Missing, end)
	}
}

// addGuests adds the facts about guests. f has the absences.
func (t *Tracker) addGuests(f *Facts, r Reading) {
	s := r.State
	f.ShouldRun = map[pve.GuestID]bool{}
	for id, g := range t.memory.Guests {
		if g.Name != "" { // else its status was never known
			f.Guests = append(f.Guests, cluster.LastSeen{VMID: id.VMID, Name: g.Name, Ran: g.Ran, Stopped: g.Stopped})
		}

		if !s.HasQuorum() && !g.staysOn(s.Reader) { // its files can be old
			continue
		}
		if cause := g.Own.cause(); r.Own != nil && g.Own.Wish != "" {
			f.ShouldRun[id] = cause != "" && cause != Ended
		}

		// A guest that was running when its node was lost may still run: a node that was only cut off comes back with its guests.
		mayStillRun := g.Off.Cause == NodeLost && g.Ran
		if g.Off.Cause != "" && !mayStillRun {
			off := OffGuest{ID: id, Name: g.Name, Node: g.Node, Cause: g.Off.Cause}
			if g.Off.isOngoing() {
				off.Since = g.Off.Since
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
		if a.How == cluster.Failed {
			f.RanOn[a.Node] = t.memory.Absent[a.Node].Guests
		}
	}
}

func (t *Tracker) lostGuests(s cluster.State, agents []pve.HALRM) (all []LostGuest) {
	reboots := map[string]bool{}
	for _, l := range agents {
		reboots[l.Node] = l.Mode == pve.LRMModeRestart
	}

	outlooks := s.Outlooks()
	for id, g := range t.memory.Guests {
		outlook, waitsForHA := outlooks[id.String()]
		isAbsent := slices.ContainsFunc(s.Absences, func(a cluster.Absence) bool { return a.Node == g.Node })
		// Before a reboot of their node, HA stops guests and freezes them. Those guests are not lost.
		isFrozenForReboot := !g.Ran && reboots[g.Node] && outlook.Outcome == cluster.StaysOff
		switch {
		case !isAbsent:
			continue
		case waitsForHA && !isFrozenForReboot: // the outlook stays as it is
		case !g.Ran, g.HA != "" && g.HA != pve.HARequestStarted:
			continue
		case g.HA == "":
			outlook.Outcome = cluster.WithoutHA
		default:
			outlook.Outcome = cluster.OutcomeUnknown
		}
		all = append(all, LostGuest{ID: id, Name: g.Name, Node: g.Node, Outlook: outlook})
	}
	return all
}
