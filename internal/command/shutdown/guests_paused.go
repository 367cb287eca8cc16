package shutdown

import (
	"context"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// readQEMUStatus returns a VM with the status of its QEMU. The list of a node has "running" for each VM with a process.
func (s *session) readQEMUStatus(ctx context.Context, g pve.Guest) (pve.Guest, error) {
	status, err := pve.Read[struct {
		QEMU pve.GuestStatus `json:"qmpstatus"`
	}](ctx, s.api(g.Node), guestPath(g.Node, g.Kind, g.VMID, "status/current"))
	g.Status = status.QEMU

	return g, err
}

// startedByBackup reports whether a VM is off, and has a process only because a backup reads its disks.
func (s *session) startedByBackup(ctx context.Context, g pve.Guest) (bool, error) {
	if g.Kind != pve.KindVM || !g.Lock.IsOfBackup() {
		return false, nil
	}
	g, err := s.readQEMUStatus(ctx, g)

	return g.IsOff(), err
}

// resumeTries is how often a paused VM is asked to continue before it is stopped.
const resumeTries = 3

// resumeFirst resumes a VM that is paused or sleeps, and reports whether its shutdown must wait for that. Proxmox VE would not ask
// such a VM to shut down, but stop it at once (PVE::API2::Qemu, vm_shutdown). If that cannot be avoided, stop.isPaused is set.
func (v *shutdownRun) resumeFirst(ctx context.Context, g pve.Guest, stop *guestStop) (waits bool) {
	if g.Kind != pve.KindVM {
		return false
	}

	err := operation.Within(ctx, answerTimeout, func(ctx context.Context) (err error) {
		g, err = v.readQEMUStatus(ctx, g)
		return err
	})
	if err != nil { // a failed read must not delay the shutdown of a running VM, so the status from the beginning counts
		listed, _ := v.seen.Guest(g.VMID)
		g.Status = listed.Status
	}
	if g.Activity() != pve.Paused {
		return false
	}

	// A VM with the lock of a migration can run on another node too.
	if g.Lock.IsOfMigration() || stop.resumes >= resumeTries {
		stop.isPaused = true
		return false
	}

	stop.resumes++
	api, p := v.apiSkippingLock(g, pve.Params{})
	_ = operation.Within(ctx, answerTimeout, func(ctx context.Context) error { // the next round reads the result
		return api.Do(ctx, "POST", guestPath(g.Node, g.Kind, g.VMID, "status/resume"), p, nil)
	})

	return true
}

// apiPastLock returns the API and the parameters for a request to a VM that can be locked. Only root may skip the lock, and such a
// request has no reply.
func (v *shutdownRun) apiSkippingLock(g pve.Guest, p pve.Params) (pve.API, pve.Params) {
	if !g.Lock.IsSet() {
		return v.api(g.Node), p
	}
	p["skiplock"] = true

	return nodes.DetachedAPI(v.Nodes.Shell(g.Node)), p
}
