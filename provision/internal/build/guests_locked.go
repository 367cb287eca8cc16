package build

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// whenUnlocked makes the changes of an existing VM wait while a task has locked it, because Proxmox VE would refuse them. The task can be
// a migration, so they follow the VM to another node.
func whenUnlocked(e *op.Env, g spec.Guest, is guest, changes []engine.Change) []engine.Change {
	lock := pve.GuestLock(is.vm.Lock)
	if is.node == "" || lock.IsOfCreation() {
		return changes
	}

	for i := range changes {
		c := &changes[i]
		c.FollowsGuest = true
		if c.Writes() && lock.EndsWithTask() {
			c.Busy = func(ctx context.Context) (string, error) { return lockingTask(&op.Op{Env: e, Ctx: ctx}, g, is.node) }
		}
	}
	return changes
}

// lockingTask describes the task that has locked a VM on a node, or returns "". Without such a task, the lock does not end by itself.
func lockingTask(o *op.Op, g spec.Guest, node string) (string, error) {
	tasks, err := op.OfNode(o, node, pve.RunningTasks)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(tasks, func(t pve.Task) bool {
		isOfGuest := string(t.ID) == fmt.Sprint(g.VMID) || t.ID == "" // the backup of several guests has no ID
		return isOfGuest && !operation.IsHarmless(t)
	})
	if i < 0 {
		return "", nil
	}

	// A backup of several guests goes on after it has unlocked this one.
	configs, err := op.From(o, node, pve.VMConfig(node, g.VMID).List)
	if err != nil || !pve.GuestLock(configs[0].Lock).IsSet() {
		return "", err
	}
	return fmt.Sprintf("%s has locked %s", tasks[i], guestText(g)), nil
}
