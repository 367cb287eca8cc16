package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
)

// migrationProblems returns a problem for each running migration whose target is offline. Its task fails only minutes later.
func migrationProblems(s cluster.State) (all []cluster.Problem) {
	for _, m := range s.Migrations {
		if m.Ended() || s.IsOffline(m.Source) || !s.IsOffline(m.Target) {
			continue
		}
		all = append(all, cluster.Problem{
			Code:     cluster.MigrationTargetOffline,
			Severity: cluster.Warning,
			Subject:  m.Guest.String(),
			Cause:    nodeDown(m.Target),
			Text:     fmt.Sprintf("%s is being migrated from %s to %s, which is offline", m.Guest.Named(m.Name), m.Source, m.Target),
			Next:     "if the task fails, the guest normally stays on " + m.Source,
		})
	}
	return all
}
