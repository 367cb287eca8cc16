package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A LastSeen is what was known about a guest before its node stopped reporting. Proxmox VE forgets the name and the status of the guest
// five minutes later.
type LastSeen struct {
	VMID int    `json:"vmid"`
	Kind string `json:"kind,omitempty"` // qemu or lxc
	Name string `json:"name"`
	Node string `json:"-"`
	Ran  bool   `json:"ran"`
	// Stopped is when the exporter saw it stop. It is zero if the guest runs, or if that is unknown.
	Stopped time.Time `json:"-"`
	// LostWith is set if another node has taken the guest over from a lost node. It names the lost node, and is cleared when that node is
	// back.
	LostWith string `json:"-"`
	// AwaitsBoot is true for a guest without HA that has "Start at boot", and ran until its node left the cluster or began to shut down.
	// It is false with the tag no-alert.
	AwaitsBoot bool `json:"-"`
}

// GuestShutdownTime is how long a node that shuts down can take to stop its guests, before it leaves the cluster.
const GuestShutdownTime = 10 * time.Minute

// GuestsOffWithNode returns the guests that should run, and that went down with a node that was shut down. It leaves out those for which
// the alerts file excuses GuestDown.
func (s State) GuestsOffWithNode(node string) (all []LastSeen) {
	if s.AbsenceOf(node).How != ShutDown {
		return nil
	}
	for _, seen := range s.LastSeen {
		if !seen.AwaitsBoot || seen.Node != node {
			continue
		}
		if g, _ := s.Guest(seen.VMID); !s.Excuses(GuestDown, GuestObject(g)) {
			all = append(all, seen)
		}
	}
	return all
}

// Guest returns the ID and the name of the guest.
func (g LastSeen) Guest() Guest {
	return Guest{ID: pve.GuestID{Kind: g.Kind, VMID: g.VMID}.String(), Name: g.Name}
}

// NotSeenRunning is the status of a guest on an offline node if no exporter remembers it as running. The guest may have been running
// anyway, because no exporter saw its status at the time of the loss.
const NotSeenRunning = pve.StatusForgotten

// WithLostGuests returns a copy of the state, completed with what the exporters and the pager remember of the guests. It restores their
// names. If a guest of an offline node was not seen running, its status becomes "stopped" if it is known to have been off, and otherwise
// NotSeenRunning.
func (s State) WithLostGuests() State {
	seen := map[int]LastSeen{}
	for _, g := range s.LastSeen {
		seen[g.VMID] = g
	}

	ranAtLoss := map[int]bool{}
	for _, g := range s.Observed.ranAtLoss {
		seen[g.VMID] = g
		ranAtLoss[g.VMID] = true
	}

	s.Guests = slices.Clone(s.Guests)
	for i := range s.Guests {
		g := &s.Guests[i]
		last, known := seen[g.VMID]
		g.Name = cmp.Or(g.Name, last.Name)
		if g.Activity() != pve.Unreported || !s.IsOffline(g.Node) {
			continue
		}

		isWitnessed := s.Observed.absences[g.Node].isWitnessed
		wasOff := known && !last.Ran
		if isWitnessed {
			wasOff = !ranAtLoss[g.VMID]
		}
		switch {
		case !isWitnessed && !last.Ran && s.missedLossOf(g.Node): // the guest can have started after it was last seen
			g.Status = NotSeenRunning
		case wasOff:
			g.Status = pve.StatusStopped
		case !known && s.HasAlertState():
			g.Status = NotSeenRunning
		}
	}
	return s
}

// missedLossOf reports whether a node is absent, and the exporter of SourceNode did not see it leave. The entries of LastSeen for that node can
// then be from long before the loss.
func (s State) missedLossOf(node string) bool {
	return slices.ContainsFunc(s.Absences, func(a Absence) bool { return a.Node == node && a.Since.IsZero() })
}
