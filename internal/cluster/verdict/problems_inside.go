package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// FileSystemSeverity rates a file system of a VM. It returns "" if its use is normal.
func FileSystemSeverity(s cluster.State, g pve.Guest, f pve.FileSystem) cluster.Severity {
	switch o := cluster.FileSystemObject(g, f); {
	case s.IsAboveLimit(cluster.VMDiskFull, o, f.Share()):
		return cluster.Critical
	case s.IsAboveLimit(cluster.VMDiskNearFull, o, f.Share()):
		return cluster.Warning
	}
	return ""
}

// fileSystemFindings returns a problem or a risk for each file system in a VM that has a severity.
func fileSystemFindings(s cluster.State, severity cluster.Severity) (all []cluster.Problem) {
	for _, g := range s.Guests {
		for _, f := range s.Inside[g.VMID].FileSystems {
			if FileSystemSeverity(s, g, f) != severity {
				continue
			}

			p := cluster.Problem{
				Code:     cluster.VMDiskNearFull,
				Severity: severity,
				Subject:  g.SID(),
				Object:   f.MountPoint,
				Text:     fmt.Sprintf("the file system %s in %s is %.0f %% full", f.MountPoint, g, 100*f.Share()),
				Used:     f.Share(),
			}
			if severity == cluster.Critical {
				p.Code = cluster.VMDiskFull
				p.OtherAlerts = []cluster.Code{cluster.VMDiskNearFull}
			}
			all = append(all, p)
		}
	}
	return all
}

// stuckProblems returns a problem for each guest that has not crashed, and does not work.
func stuckProblems(s cluster.State) (all []cluster.Problem) {
	for _, stuck := range s.Stuck {
		g, exists := s.Guest(stuck.VMID)
		if !exists {
			continue
		}

		p := cluster.Problem{
			Code:     cluster.GuestStuck,
			Severity: cluster.Critical,
			Subject:  g.SID(),
			Guests:   []cluster.Guest{cluster.GuestOf(g)},
			Since:    s.At.Add(-stuck.Lasted),
			OnlySeen: true,
		}
		switch stuck.Reason {
		case pve.StuckFrozen:
			p.Text = fmt.Sprintf("the file systems of %s were frozen and not thawed", g)
			p.Next = fmt.Sprintf("it cannot write until you run `qm guest cmd %d fsfreeze-thaw` on %s", g.VMID, g.Node)
		case pve.StuckLocked:
			p.Text = fmt.Sprintf("%s has the lock %q, and has not worked for far longer than usual", g, g.Lock)
			p.Next = "look at the log of its task on " + g.Node
		case pve.StuckAsleep:
			p.Text = fmt.Sprintf("%s should run, and has gone to sleep", g)
			p.Next = "it sleeps until you resume it"
		default:
			p.Text = fmt.Sprintf("%s seems to hang: it neither uses its disks nor sends, and its agent no longer answers", g)
			p.Next = "look at its console before you reset it"
		}
		all = append(all, p)
	}
	return all
}
