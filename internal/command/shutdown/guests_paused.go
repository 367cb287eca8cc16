package shutdown

import (
	"context"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// readQEMUStatus returns the VM g with the status that QEMU reports. The guest list of a node is not exact enough: it shows
// "running" for each VM that has a process, even a paused one.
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

// resumeFirst resumes a VM that is paused or sleeps. Otherwise Proxmox VE would stop the VM at once, instead of asking it to shut down
// (PVE::API2::Qemu, vm_shutdown). waits is true if resumeFirst has sent the request to resume; the caller then asks the VM to shut
// down in its next round. If the VM cannot or must not be resumed, resumeFirst sets stop.isPaused.
func (v *shutdownRun) resumeFirst(ctx context.Context, g pve.Guest, stop *guestStop) (waits bool) {
	if g.Kind != pve.KindVM {
		return false
	}

	err := operation.Within(ctx, answerTimeout, func(ctx context.Context) (err error) {
		g, err = v.readQEMUStatus(ctx, g)
		return err
	})
	// A failed read must not delay the shutdown of a running VM, so use the status from the beginning of the shutdown.
	if err != nil {
		listed, _ := v.seen.Guest(g.VMID)
		g.Status = listed.Status
	}
	if g.Activity() != pve.Paused {
		return false
	}

	// A VM with the lock of a migration is never resumed, because it may be running on another node too.
	if g.Lock.IsOfMigration() || stop.resumes >= resumeTries {
		stop.isPaused = true
		return false
	}

	stop.resumes++
	api, p := v.apiSkippingLock(g, pve.Params{})
	_ = operation.Within(ctx, answerTimeout, func(ctx context.Context) error { // the next round shows whether it worked
		return api.Do(ctx, "POST", guestPath(g.Node, g.Kind, g.VMID, "status/resume"), p, nil)
	})

	return true
}

// apiSkippingLock returns the API and the parameters for a request to a VM. If the VM is locked, it adds skiplock. Only root may use
// that parameter, so the request then goes through pvesh over SSH, and returns no result.
func (v *shutdownRun) apiSkippingLock(g pve.Guest, p pve.Params) (pve.API, pve.Params) {
	if !g.Lock.IsSet() {
		return v.api(g.Node), p
	}
	p["skiplock"] = true

	return nodes.DetachedAPI(v.Nodes.Shell(g.Node)), p
}
