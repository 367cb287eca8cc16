package pve

import "io/fs"

// A PlacedGuest is a guest and the node that has its configuration.
type PlacedGuest struct {
	ID   string // qemu/100
	Node string
}

// ReadPlacedGuests returns all guests of the cluster by VMID, from the file .vmlist. It does not walk through the directories of the nodes,
// because that could miss a guest that moves at that moment.
func ReadPlacedGuests(etcPVE fs.FS) (map[int]PlacedGuest, error) {
	listed, err := readGuestList(etcPVE)
	all := map[int]PlacedGuest{}
	for _, g := range listed {
		id := GuestID{Kind: g.Type, VMID: int(g.VMID)}
		all[id.VMID] = PlacedGuest{ID: id.Label(), Node: g.Node}
	}
	return all, err
}
