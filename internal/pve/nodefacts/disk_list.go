package nodefacts

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// wornOut is the wear from which a disk is a risk, as in the alert DiskWearOut.
const wornOut = 0.85

// addDisks adds the fact of SMART, and one that lets the replacement of a bad disk show soon: while a node has such a disk, its disks are
// listed without smartctl, and SMART is read again when that list changes.
func addDisks(r *Reader) *Values[[]Disk] {
	var lists *Values[[]string]

	smart := Disks()
	smart.IsOutdated = func(n Node, disks []Disk, readAt time.Time) bool { // the Reader has its lock
		list := lists.byNode[n.Name]
		return list != nil && list.Read.At.After(readAt) && !slices.Equal(list.Value, diskNames(disks))
	}
	health := Add(r, smart)

	lists = Add(r, Fact[[]string]{
		Key:   keyOfDiskList,
		Name:  "the list of disks",
		Lane:  OfDisks,
		Every: 5 * time.Minute,
		Read:  readDiskList,
		Wanted: func(n Node) bool { // the Reader has its lock
			last := health.byNode[n.Name]
			return last != nil && slices.ContainsFunc(last.Value, Disk.needsReplacement)
		},
		Unwanted: "no disk of the node is failing or worn out",
		RunsLVM:  true,
	})
	return health
}

func (d Disk) needsReplacement() bool { return d.IsFailing() || d.Wear != nil && *d.Wear >= wornOut }

func readDiskList(ctx context.Context, api pve.API, node string, _ []string) ([]string, error) {
	rows, err := pve.Read[[]diskRow](ctx, api, pve.NodePath(node, "disks/list?skipsmart=1"))
	if err != nil {
		return nil, err
	}

	var disks []Disk
	for _, row := range rows {
		disks = append(disks, row.disk())
	}
	return diskNames(disks), nil
}

// diskNames returns a sorted list that changes if a disk is added, removed or replaced.
func diskNames(disks []Disk) (names []string) {
	for _, d := range disks {
		names = append(names, d.Model+" "+d.identity())
	}
	slices.Sort(names)
	return names
}
