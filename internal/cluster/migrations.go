package cluster

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// MayMigrate reports whether a guest has the lock or the HA state of a migration.
func (s State) MayMigrate() bool {
	moves := func(v pve.HAService) bool { return v.State.Phase() == pve.HAMoving }
	if s.HA != nil && slices.ContainsFunc(s.HA.Services, moves) {
		return true
	}
	return slices.ContainsFunc(s.Guests, func(g pve.Guest) bool { return g.Lock.IsOfMigration() })
}

// IsKnownOffline reports whether a node is known to be offline. Without quorum, it can be the reader that is cut off.
func (s State) IsKnownOffline(node string) bool { return s.HasQuorum() && s.isOffline(node) }
