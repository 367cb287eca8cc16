package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
)

// containerProblems returns a problem for each running container whose root disk is full.
func containerProblems(s cluster.State) (all []cluster.Problem) {
	for _, use := range s.ContainerUses() {
		if !use.Disk.IsFull() {
			continue
		}

		g := use.Guest
		all = append(all, cluster.Problem{
			Code:        cluster.ContainerDiskFull,
			Severity:    cluster.Critical,
			Subject:     g.SID(),
			Text:        fmt.Sprintf("the root disk of %s on %s is %.0f %% full", g, g.Node, 100*use.Disk.Used),
			OtherAlerts: []cluster.Code{cluster.ContainerDiskNearFull},
		})
	}
	return all
}
