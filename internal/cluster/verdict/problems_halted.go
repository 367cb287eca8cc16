package verdict

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// MaxQEMUSilence is how long QEMU may fail to answer before its VM is a problem. The alert VMStoppedByError has the same limit.
const MaxQEMUSilence = 10 * time.Minute

// MaxResumeTime is the time in which Proxmox VE resumes a VM after its migration, as in the alert VMPausedAfterMigration.
const MaxResumeTime = 30 * time.Second

// hasCurrentStatus reports whether the status of a guest is current. Proxmox VE repeats the last one of a lost node for minutes.
func hasCurrentStatus(s cluster.State, g pve.Guest) bool {
	return s.HasQuorum() && !s.IsOffline(g.Node)
}

// haltedVMs returns Halted, plus the VMs that Proxmox VE lists with an error status. That covers nodes without an exporter too.
func haltedVMs(s cluster.State) []cluster.HaltedVM {
	all := slices.Clone(s.Halted)
	for _, g := range s.Guests {
		if g.Activity() != pve.Faulted || !hasCurrentStatus(s, g) {
			continue
		}
		if !slices.ContainsFunc(s.Halted, func(vm cluster.HaltedVM) bool { return vm.ID().VMID == g.VMID }) {
			all = append(all, cluster.HaltedVM{VMID: strconv.Itoa(g.VMID), Status: g.Status})
		}
	}

	return all
}

// haltProblems returns a problem for each VM that hangs, that QEMU has stopped after an error, or that was not resumed after a migration.
// All other halted VMs were paused or suspended on purpose.
func haltProblems(s cluster.State) (all []cluster.Problem) {
	for _, vm := range haltedVMs(s) {
		g := cluster.Guest{ID: vm.ID().String()}
		if known, ok := s.GuestByID(g.ID); ok {
			g.Name = known.Name
		}

		p := cluster.Problem{Severity: cluster.Critical, Subject: g.ID, Guests: []cluster.Guest{g}}
		switch {
		case vm.Status == cluster.NoAnswer && vm.Silent <= MaxQEMUSilence:
			continue
		case vm.Status == cluster.NoAnswer:
			p.Code = cluster.VMStoppedByError
			p.Since = s.At.Add(-vm.Silent)
			p.OnlySeen = true
			p.Text = fmt.Sprintf("%s seems to hang: its QEMU does not answer, but Proxmox VE shows it as running", g)
		case vm.Status.Activity() != pve.Paused:
			p.Code = cluster.VMStoppedByError
			p.Text = fmt.Sprintf("QEMU has stopped %s with the status %s", g, vm.Status)
			p.Next = "it does not continue by itself"
		case vm.AfterMigration > MaxResumeTime && !s.HasAlertState():
			// This case applies only without a pager. With one, its alert reports the VM instead, because only the alert rules know whether
			// the VM ran before the migration.
			p.Code = cluster.VMPausedAfterMigration
			p.Since = s.At.Add(-vm.AfterMigration)
			p.Text = fmt.Sprintf("%s has been paused since its migration", g)
			p.Next = "it stays paused until you resume it"
		default:
			continue
		}
		all = append(all, p)
	}

	return all
}

// statusProblems returns a problem for each VM that still waits for a migration which has ended, and for each guest with a status that
// Quorate does not know.
func statusProblems(s cluster.State) (all []cluster.Problem) {
	for _, g := range s.Guests {
		var p cluster.Problem
		switch {
		case g.Activity() == pve.Unlisted:
			p = cluster.Problem{Code: cluster.NotRead, Severity: cluster.Unknown}
			p.Text = fmt.Sprintf("whether %s runs: Quorate does not know its status %q", g, g.Status)
		case isLeftByMigration(s, g):
			p = cluster.Problem{Code: cluster.GuestDown, Severity: cluster.Critical}
			p.Text = fmt.Sprintf("%s does not run: a migration has ended, and has left it in the status %s", g, g.Status)
			p.Next = "make sure that it runs on no other node or cluster before you resume or restart it"
		default:
			continue
		}

		if hasCurrentStatus(s, g) {
			p.Subject = g.SID()
			p.Guests = []cluster.Guest{cluster.GuestOf(g)}
			all = append(all, p)
		}
	}

	return all
}

// isLeftByMigration reports whether a VM waits for the task of a migration that no longer runs.
func isLeftByMigration(s cluster.State, g pve.Guest) bool {
	switch g.Activity() {
	case pve.Arriving:
		// The VM counts as left behind even if it has no lock, because HA can have moved its configuration to the target and removed the
		// lock.
		return !s.HasReasonForLock(g)
	case pve.Departed:
		// After a successful migration, this status lasts some seconds longer than the lock. So only a lock that is left over counts.
		return s.HasLeftOverLock(g)
	}

	return false
}
