package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// Limits for the used fraction of a thin pool's metadata, as in the alerts ThinPoolMetadataNearFull and ThinPoolMetadataFull.
const (
	thinNearFull = 0.8
	thinFull     = 0.95
)

// A LocalPool is a ZFS pool or an LVM thin pool of a node.
type LocalPool struct {
	Node, Name   string
	ZFSState     string  // as in `zpool status`; "" for a thin pool
	ThinMetadata float64 // used fraction of the metadata of a thin pool, 0 to 1
	ThinFailed   bool
}

func (p LocalPool) isFull() bool { return p.ThinFailed || p.ThinMetadata > thinFull }

func (p LocalPool) isUnavailable() bool {
	return slices.Contains([]string{"suspended", "faulted", "unavail"}, p.ZFSState)
}

// isBroken reports whether guests cannot use their disks in the pool.
func (p LocalPool) isBroken() bool { return p.ThinFailed || p.ThinMetadata >= 1 || p.isUnavailable() }

// lostDiskOf returns the lost disk that belongs to an OSD, named as in Alert.Object, or "" if the OSD has lost no disk.
func (s State) lostDiskOf(o pve.OSD) string {
	hasOSD := func(node, use string) bool {
		return node == o.Node && slices.Contains(strings.Split(use, ", "), pve.OSDID(o.ID).String())
	}
	if d, found := find(s.Disks, func(d Disk) bool { return d.Lost && hasOSD(d.Node, d.Use) }); found {
		return d.object()
	}
	if s.Pager == nil {
		return ""
	}
	// The exporter's state has only the disks of its own node. The alerts show the lost disks of the other nodes.
	a, _ := find(s.Pager.Alerts, func(a Alert) bool { return a.Code == DiskLost && hasOSD(a.Node, a.DiskUse) })
	return a.Object
}

// hardwareProblems returns the problems of lost disks, of degraded or broken local pools, and of exporters that fail to report their node.
func (s State) hardwareProblems() (all []Problem) {
	all = s.diskProblems()

	for _, b := range s.Blind {
		text := fmt.Sprintf("%s of %s: %s; run `quorate check` there", b.What, b.Node, b.Why)
		all = append(all, Problem{Code: NotRead, Severity: Unknown, Subject: b.Node, Text: text})
	}

	for _, pool := range s.LocalPools {
		p := Problem{Severity: Critical, Subject: pool.Node, Text: fmt.Sprintf("ZFS pool %s on %s is %s", pool.Name, pool.Node, pool.ZFSState)}
		switch {
		case pool.isFull():
			p.Code = ThinPoolMetadataFull
			p.Text = fmt.Sprintf("thin pool %s on %s has failed, or its metadata is full", pool.Name, pool.Node)
		case pool.isUnavailable():
			p.Code = ZFSPoolUnavailable
			p.otherAlerts = []Code{ZFSPoolDegraded}
		case pool.ZFSState != "" && pool.ZFSState != "online":
			p.Code = ZFSPoolDegraded
			p.Severity = Warning
		default:
			continue
		}

		p.object = pool.Name
		if pool.isBroken() {
			p.Guests = s.guestsInPool(pool)
		}
		all = append(all, p)
	}
	return all
}
