package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// ContainerDiskSeverity rates the root disk of a running container. It returns "" if its use is normal.
func ContainerDiskSeverity(s cluster.State, g pve.Guest, disk cluster.ContainerDisk) cluster.Severity {
	switch o := cluster.GuestObject(g); {
	case disk.IsFull() && !s.Excuses(cluster.ContainerDiskFull, o):
		return cluster.Critical
	case s.IsAboveLimit(cluster.ContainerDiskNearFull, o, disk.Used):
		return cluster.Warning
	}
	return ""
}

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
