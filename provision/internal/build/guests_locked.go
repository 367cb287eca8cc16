package build

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// staleLockTimeout is how long a VM can have a lock without a task on its node. A migration ends with a task on the former node.
const staleLockTimeout = time.Minute

// whenUnlocked makes the changes of an existing VM wait while a task has locked it, because Proxmox VE would refuse them. The task can be
// a migration, so they follow the VM to another node.
func whenUnlocked(e *op.Env, g spec.Guest, is guest, changes []engine.Change) []engine.Change {
	lock := pve.GuestLock(is.vm.Lock)
	if is.node == "" || lock.IsOfCreation() {
		return changes
	}

	w := &lockWait{vm: pve.Guest{VMID: g.VMID, Kind: pve.KindVM, Name: g.Name, Node: is.node}}
	for i := range changes {
		c := &changes[i]
		c.FollowsGuest = true
		if !c.Writes() {
			continue
		}
		// A backup can reach the VM after the plan, while other nodes are changed.
		c.Busy = func(ctx context.Context) (string, error) { return w.holder(&op.Op{Env: e, Ctx: ctx}) }
		if lock.EndsWithTask() {
			c.Note = strings.TrimPrefix(c.Note+"; apply waits until the lock "+string(lock)+" of the VM ends", "; ")
		}
	}
	return changes
}

// A lockWait is the wait for the end of the lock of one VM.
type lockWait struct {
	vm          pve.Guest
	unheldSince time.Time // since when no task explains the lock; zero while one does
}

// holder describes what has locked the VM, or returns "". It fails for a lock that has outlived its task, because that never ends.
func (w *lockWait) holder(o *op.Op) (string, error) {
	node := w.vm.Node
	configs, err := op.From(o, node, pve.VMConfig(node, w.vm.VMID).List)
	if err != nil { // as after a migration; any other cause fails the change or the next plan too
		return "", o.Ctx.Err()
	}
	w.vm.Lock = pve.GuestLock(configs[0].Lock)
	if !w.vm.Lock.EndsWithTask() {
		return "", nil
	}

	tasks, err := op.OfNode(o, node, pve.RunningTasks)
	if err != nil {
		return "", err
	}
	var locking pve.LockingTasks
	holder := "a task" // a clone runs under the ID of its source
	for _, t := range tasks {
		locking.Add(t.Type)
		isOfGuest := string(t.ID) == fmt.Sprint(w.vm.VMID) || t.ID == "" // the backup of several guests has no ID
		if isOfGuest && !operation.IsHarmless(t) {
			holder = t.String()
		}
	}

	switch now := o.Clock.Now(); {
	case locking.Explain(w.vm.Lock):
		w.unheldSince = time.Time{}
	case w.unheldSince.IsZero():
		w.unheldSince = now
	case now.Sub(w.unheldSince) >= staleLockTimeout:
		err := fmt.Errorf("the VM is locked (%s), but no task runs that could have locked it", w.vm.Lock)
		return "", op.Advise(err, node, "%s", w.vm.LockAdvice())
	}
	return fmt.Sprintf("%s has locked %s", holder, w.vm), nil
}
