package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

// SetGuests adds the guests, and counts those of each node.
func (s *State) SetGuests(all []pve.Guest) {
	s.Guests = append([]pve.Guest{}, all...)
	slices.SortFunc(s.Guests, func(a, b pve.Guest) int { return a.VMID - b.VMID })
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.Running = 0
		for _, g := range all {
			if g.Node != n.Name {
				continue
			}
			n.Guests++
			if g.IsOn() {
				n.Running++
			}
		}
	}
}

// Guest returns the guest with a VMID, and whether it exists.
func (s State) Guest(vmid int) (pve.Guest, bool) {
	if i, found := s.guestIndex(vmid); found {
		return s.Guests[i], true
	}
	// The binary search can miss the guest if a caller has changed the order of Guests.
	return lookup.First(s.Guests, func(g pve.Guest) bool { return g.VMID == vmid })
}

// guestIndex returns the index of a guest in Guests, which must be ordered by VMID.
func (s State) guestIndex(vmid int) (int, bool) {
	return slices.BinarySearchFunc(s.Guests, vmid, func(g pve.Guest, vmid int) int { return g.VMID - vmid })
}

// GuestByID returns the guest with an ID such as vm:100.
func (s State) GuestByID(id string) (pve.Guest, bool) {
	parsed, ok := pve.ParseGuestID(id)
	if !ok || parsed.Kind == "" { // a bare number is not accepted, because it can be the name of a node
		return pve.Guest{}, false
	}
	return s.Guest(parsed.VMID)
}

// NamedGuest returns an HA resource as people see it: vm:100 (mail). It is only the ID if the guest is not known.
func (s State) NamedGuest(sid string) string {
	g, _ := s.GuestByID(sid)
	return Guest{ID: sid, Name: g.Name}.String()
}

// NamedTask returns the type and the object of a task as people see them: qmstart vm:100 (mail).
func (s State) NamedTask(taskType, object string) string {
	if id, ok := pve.ParseGuestID(object); ok && pve.TaskType(taskType).IsAboutGuest() {
		if g, exists := s.Guest(id.VMID); exists {
			object = g.String()
		}
	}
	return strings.TrimSpace(taskType + " " + object)
}

// Running returns the guests of a node that have a process, also paused ones (see pve.Guest.IsOn).
func (s State) Running(node string) (out []pve.Guest) {
	for _, g := range s.Guests {
		if g.Node == node && g.IsOn() {
			out = append(out, g)
		}
	}
	return out
}

// MayMigrate reports whether a migration may be running: some guest has the lock or the HA state of a migration.
func (s State) MayMigrate() bool {
	moves := func(v pve.HAService) bool { return v.State.Phase() == pve.HAMoving }
	if s.HA != nil && slices.ContainsFunc(s.HA.Services, moves) {
		return true
	}
	return slices.ContainsFunc(s.Guests, func(g pve.Guest) bool { return g.Lock.IsOfMigration() })
}

// A HaltedVM is a VM whose QEMU process exists, but does not run the guest.
type HaltedVM struct {
	VMID           string
	Status         pve.GuestStatus
	AfterMigration time.Duration // how long it has been paused since its migration; 0 if no migration has paused it
	Silent         time.Duration // how long its QEMU has not answered, if Status is NoAnswer
}

// ID returns the ID of the VM.
func (vm HaltedVM) ID() pve.GuestID { return pve.GuestIDOfKind(pve.KindVM, vm.VMID) }

// NoAnswer is the Status of a HaltedVM whose QEMU does not answer.
const NoAnswer = "no-answer"
