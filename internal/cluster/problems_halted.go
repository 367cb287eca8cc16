package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A HaltedVM is a VM whose QEMU process exists, but does not run the guest.
type HaltedVM struct {
	VMID           string
	Status         pve.GuestStatus
	AfterMigration time.Duration // for which it has been paused since its migration, 0 if it was not paused by one
	Silent         time.Duration // for which its QEMU has not answered, with the Status NoAnswer
}

func (vm HaltedVM) id() pve.GuestID { return pve.GuestIDOfKind(pve.KindVM, vm.VMID) }

// NoAnswer is the Status of a HaltedVM whose QEMU does not answer.
const NoAnswer = "no-answer"

// maxQEMUSilence is the time after which such a VM is a problem, as in the alert VMStoppedByError.
const maxQEMUSilence = 10 * time.Minute

// maxResumeTime is the time in which Proxmox VE resumes a VM after its migration, as in the alert VMPausedAfterMigration.
const maxResumeTime = 30 * time.Second

// hasCurrentStatus reports whether the status of a guest is current. Proxmox VE repeats the last one of a lost node for minutes.
func (s State) hasCurrentStatus(g pve.Guest) bool { return s.HasQuorum() && !s.isOffline(g.Node) }

// haltedVMs adds to Halted the VMs that Proxmox VE lists as stopped by an error. That also covers nodes without an exporter.
func (s State) haltedVMs() []HaltedVM {
	all := slices.Clone(s.Halted)
	for _, g := range s.Guests {
		if g.Activity() != pve.Faulted || !s.hasCurrentStatus(g) {
			continue
		}
		if !slices.ContainsFunc(s.Halted, func(vm HaltedVM) bool { return vm.id().VMID == g.VMID }) {
			all = append(all, HaltedVM{VMID: strconv.Itoa(g.VMID), Status: g.Status})
		}
	}

	return all
}

// haltProblems are VMs that QEMU has stopped after an error, or that were not resumed after a migration. Others were paused or
// suspended on purpose.
func (s State) haltProblems() (all []Problem) {
	for _, vm := range s.haltedVMs() {
		g := Guest{ID: vm.id().String()}
		if known, ok := s.guestByID(g.ID); ok {
			g.Name = known.Name
		}

		p := Problem{Severity: Critical, Subject: g.ID, Guests: []Guest{g}}
		switch {
		case vm.Status == NoAnswer && vm.Silent <= maxQEMUSilence:
			continue
		case vm.Status == NoAnswer:
			p.Code = VMStoppedByError
			p.Since = s.At.Add(-vm.Silent)
			p.OnlySeen = true
			p.Text = fmt.Sprintf("%s seems to hang: its QEMU does not answer, but Proxmox VE shows it as running", g)
		case vm.Status.Activity() != pve.Paused:
			p.Code = VMStoppedByError
			p.Text = fmt.Sprintf("QEMU has stopped %s with the status %s", g, vm.Status)
			p.Next = "it does not continue by itself"
		case vm.AfterMigration > maxResumeTime && s.Pager == nil: // only the rules know whether it ran before
			p.Code = VMPausedAfterMigration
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

// statusProblems are the VMs that wait for a migration which has ended, and the guests with a status that is not in our table.
func (s State) statusProblems() (all []Problem) {
	for _, g := range s.Guests {
		var p Problem
		switch {
		case g.Activity() == pve.Unlisted:
			p = Problem{Code: NotRead, Severity: Unknown}
			p.Text = fmt.Sprintf("whether %s runs: Quorate does not know its status %q", g, g.Status)
		case s.isLeftByMigration(g):
			p = Problem{Code: GuestDown, Severity: Critical}
			p.Text = fmt.Sprintf("%s does not run: a migration has ended, and has left it in the status %s", g, g.Status)
			p.Next = "make sure that it runs on no other node or cluster before you resume or restart it"
		default:
			continue
		}

		if s.hasCurrentStatus(g) {
			p.Subject = g.SID()
			p.Guests = []Guest{guestOf(g)}
			all = append(all, p)
		}
	}

	return all
}

// isLeftByMigration reports whether a VM waits for the task of a migration that no longer runs.
func (s State) isLeftByMigration(g pve.Guest) bool {
	switch g.Activity() {
	case pve.Arriving: // HA can have moved its configuration to the target, and removed the lock
		return !s.hasReasonForLock(g)
	case pve.Departed: // after a success, the lock is gone some seconds before this status
		return s.hasLeftOverLock(g)
	}

	return false
}
