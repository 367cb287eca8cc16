package cluster

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
)

// FileSystemObject returns a file system of a VM as the alerts file names it.
func FileSystemObject(g pve.Guest, f pve.FileSystem) normal.Object {
	o := GuestObject(g)
	o.MountPoint = f.MountPoint
	return o
}

// UnseenVMs are the running VMs whose file systems are unknown for one reason.
type UnseenVMs struct {
	Why    pve.NotSeen
	Guests []pve.Guest
}

// VMsNotSeen returns the running VMs whose file systems are unknown, the largest group first. An exporter on a node has only those of
// that node.
func (s State) VMsNotSeen() (all []UnseenVMs) {
	byReason := map[pve.NotSeen][]pve.Guest{}
	for _, g := range s.Guests {
		if why := s.Inside[g.VMID].NotSeen; why != "" {
			byReason[why] = append(byReason[why], g)
		}
	}

	for why, guests := range byReason {
		all = append(all, UnseenVMs{Why: why, Guests: guests})
	}
	slices.SortFunc(all, func(a, b UnseenVMs) int { return cmp.Or(len(b.Guests)-len(a.Guests), cmp.Compare(a.Why, b.Why)) })
	return all
}
