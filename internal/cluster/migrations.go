package cluster

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// MayMigrate reports whether a migration may be running: some guest has the lock or the HA state of a migration.
func (s State) MayMigrate() bool {
	moves := func(v pve.HAService) bool { return v.State.Phase() == pve.HAMoving }
	if s.HA != nil && slices.ContainsFunc(s.HA.Services, moves) {
		return true
	}
	return slices.ContainsFunc(s.Guests, func(g pve.Guest) bool { return g.Lock.IsOfMigration() })
}

// IsKnownOffline reports whether a node is known to be offline. That needs quorum: without it, Reader may be the node that is cut off.
func (s State) IsKnownOffline(node string) bool { return s.HasQuorum() && s.isOffline(node) }

// migrationProblems returns a problem for each running migration whose target is offline. Its task fails only minutes later.
func (s State) migrationProblems() (all []Problem) {
	for _, m := range s.Migrations {
		if m.Ended() || s.isOffline(m.Source) || !s.isOffline(m.Target) {
			continue
		}
		all = append(all, Problem{
			Code:     MigrationTargetOffline,
			Severity: Warning,
			Subject:  m.Guest.String(),
			Cause:    nodeDown(m.Target),
			Text:     fmt.Sprintf("%s is being migrated from %s to %s, which is offline", m.Guest.Named(m.Name), m.Source, m.Target),
			Next:     "if the task fails, the guest normally stays on " + m.Source,
		})
	}
	return all
}
