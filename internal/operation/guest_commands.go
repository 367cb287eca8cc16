package operation

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// LockedText says why a guest with a lock cannot be moved, and what to do.
func LockedText(g pve.Guest) string {
	if g.Lock.EndsWithTask() {
		return fmt.Sprintf("%s is locked (%s); wait until its task ends, or, if no task runs, %s", g, g.Lock, g.LockAdvice())
	}

	return fmt.Sprintf("%s is locked (%s); %s", g, g.Lock, g.LockAdvice())
}

// UnlockGuest returns the command that removes the lock of a guest. It must run on the node of the guest.
func UnlockGuest(g pve.Guest) nodes.Command {
	return nodes.Change(g.Program(), "unlock", strconv.Itoa(g.VMID))
}
