package cluster

import (
	"fmt"

	"github.com/quorate/quorate/internal/pve"
)

// hasReasonForLock reports whether a guest is hibernated, or is locked while a task may run on its node. A task that dies leaves its
// lock behind.
func (s State) hasReasonForLock(g pve.Guest) bool {
	tasks, known := s.Locking[g.Node]
	if !known {
		return g.Lock.IsSet()
	}

	return tasks.Explain(g.Lock)
}

// hasLeftOverLock reports whether a guest has the lock of a task, and it is certain that this task has ended.
func (s State) hasLeftOverLock(g pve.Guest) bool {
	if !g.Lock.EndsWithTask() || s.hasReasonForLock(g) {
		return false
	}
	if !g.Lock.IsOfMigration() {
		return true
	}

	// A guest arrives with its lock while the task still runs on the source.
	for _, n := range s.Nodes {
		if tasks, known := s.Locking[n.Name]; !known || tasks.Explain(g.Lock) {
			return false
		}
	}

	return true
}

// lockRisks are the running guests with a left-over lock.
func (s State) lockRisks() (all []Problem) {
	for _, g := range s.Guests {
		if g.Activity() != pve.Running || !s.hasLeftOverLock(g) || !s.hasCurrentStatus(g) {
			continue
		}
		all = append(all, Problem{
			Code:     GuestLockLeftOver,
			Severity: Warning,
			Subject:  g.SID(),
			Guests:   []Guest{guestOf(g)},
			Text:     fmt.Sprintf("%s has the lock %q, although no task runs, so it cannot be backed up or migrated", g, g.Lock),
			Next:     g.LockAdvice(),
			Fix:      g.LockAdvice(),
		})
	}

	return all
}
