package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

// lostDiskOf returns the lost disk that belongs to an OSD, named as in Alert.Object, or "" if the OSD has lost no disk.
func lostDiskOf(s cluster.State, o pve.OSD) string {
	hasOSD := func(node, use string) bool {
		return node == o.Node && slices.Contains(strings.Split(use, ", "), pve.OSDID(o.ID).String())
	}
	if d, found := lookup.First(s.Disks, func(d cluster.Disk) bool { return d.Lost && hasOSD(d.Node, d.Use) }); found {
		return d.Object()
	}

	// The exporter's state has only the disks of its own node in Disks.
	d, _ := lookup.First(s.Observed.LostDisks, func(d cluster.LostDisk) bool { return hasOSD(d.Node, d.Use) })
	return d.Object
}

// hardwareProblems returns the problems of lost disks, of degraded or broken local pools, and of exporters that fail to report their node.
func hardwareProblems(s cluster.State) (all []cluster.Problem) {
	all = slices.Concat(diskProblems(s), hangProblems(s), unreadFactProblems(s))

	for _, b := range s.Blind {
		text := fmt.Sprintf("%s of %s: %s; run `quorate check` there", b.What, b.Node, b.Why)
		all = append(all, cluster.Problem{Code: cluster.NotRead, Severity: cluster.Unknown, Subject: b.Node, Text: text})
	}

	return append(all, localPoolProblems(s)...)
}
