package faults

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
)

// noteLeftRing records that nodes have been outside of the corosync ring since they were last online.
func (t *Tracker) noteLeftRing(absent map[string]departure) {
	for node := range absent {
		if t.continuity[node] != cluster.WasOff {
			t.continuity[node] = cluster.LeftRing
		}
	}
}

// noteContinuity starts the record of each online node again, and records the absent nodes that are known to be off.
func (t *Tracker) noteContinuity(s cluster.State, absences []cluster.Absence) {
	hasAPI := s.HasQuorum() && s.Guests != nil // otherwise each member of corosync counts as online
	for _, n := range s.Nodes {
		if n.Online && hasAPI {
			t.continuity[n.Name] = cluster.StayedInRing
		}
	}

	for _, a := range absences {
		if a.Life == cluster.Dead {
			t.continuity[a.Node] = cluster.WasOff
		}
	}
}

// lacksPmxcfsSinceBoot reports whether pmxcfs has not worked on this node since its boot. The tracker records a boot only when it reads
// the configurations of the guests, so it then still has the boot before.
func (t *Tracker) lacksPmxcfsSinceBoot(r Reading) bool {
	if !slices.Contains(r.State.Down, cluster.ClusterService) || r.BootWithoutStarts.IsZero() || t.memory.Boot.IsZero() {
		return false
	}
	return t.ownReadAt.IsZero() && t.bootDiffers(&OwnGuests{Boot: r.BootWithoutStarts})
}
