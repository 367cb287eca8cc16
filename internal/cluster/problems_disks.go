package cluster

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// diskProblems returns the problems of failed root file systems, of lost disks, and of disks with I/O errors.
func (s State) diskProblems() (all []Problem) {
	for _, node := range s.FailedRoots {
		text := fmt.Sprintf("the root file system of %s is read-only or has errors", node)
		all = append(all, Problem{Code: RootFileSystemFailed, Severity: Critical, Subject: node, Text: text})
	}

	for _, d := range s.Disks {
		p := Problem{Severity: Warning, Subject: d.Node}
		switch {
		case d.Lost:
			p.Code = DiskLost
			p.Text = d.fullName() + " is missing or cannot be read"
			p.object = d.object()
		case d.IOErrors > 0:
			p.Code = DiskErrors
			p.Text = d.fullName() + " has had " + human.Count(d.IOErrors, "I/O error")
			p.object = joinNames(d.object(), "io")
		default:
			continue
		}
		all = append(all, p)
	}
	return all
}

// fullName names the disk with its serial number and its use, because another disk can have its path by now.
func (d Disk) fullName() string {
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
