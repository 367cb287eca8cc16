package operation

import (
	"strconv"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// GuestProgram returns the program of Proxmox VE that manages a guest.
func GuestProgram(g pve.Guest) string {
	if g.Kind == pve.KindContainer {
		return "pct"
	}
	return "qm"
}

// UnlockGuest returns the command that removes the lock of a guest. It must run on the node of the guest.
func UnlockGuest(g pve.Guest) nodes.Command {
	return nodes.Change(GuestProgram(g), "unlock", strconv.Itoa(g.VMID))
}
