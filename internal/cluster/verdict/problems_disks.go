package verdict

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// diskProblems returns the problems of failed root file systems, of lost disks, and of disks with I/O errors.
func diskProblems(s cluster.State) (all []cluster.Problem) {
	for _, node := range s.FailedRoots {
		text := fmt.Sprintf("the root file system of %s is read-only or has errors", node)
		all = append(all, cluster.Problem{Code: cluster.RootFileSystemFailed, Severity: cluster.Critical, Subject: node, Text: text})
	}

	for _, d := range s.Disks {
		p := cluster.Problem{Severity: cluster.Warning, Subject: d.Node}
		switch {
		case d.Lost:
			p.Code = cluster.DiskLost
			p.Text = fullDiskName(d) + " is missing or cannot be read"
			p.Object = d.Object()
		case d.IOErrors > 0:
			p.Code = cluster.DiskErrors
			p.Text = fullDiskName(d) + " has had " + human.Count(d.IOErrors, "I/O error")
			p.Object = cluster.JoinObject(d.Object(), "io")
		default:
			continue
		}
		all = append(all, p)
	}
	return all
}

// fullDiskName names the disk with its serial number and its use, because another disk can have its path by now.
func fullDiskName(d cluster.Disk) string {
	var details []string
	if d.Model != "" {
		details = append(details, d.Model)
	}
	if d.Serial != "" {
		details = append(details, "serial "+d.Serial)
	}
	if d.Use != "" {
		details = append(details, "used for "+d.Use)
	}

	name := cmp.Or(d.Path, d.Device) + " on " + d.Node
	if details == nil {
		return name
	}
	return name + " (" + strings.Join(details, ", ") + ")"
}
