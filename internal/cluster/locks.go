package cluster

import "github.com/quorate/quorate/internal/pve"

// HasReasonForLock reports whether a guest has a lock that is legitimate: the guest is hibernated, or a task that can hold the lock may be
// running on its node. The lock itself does not prove that its task runs, because a task that dies leaves its lock behind. If the tasks of
// the node are unknown, any lock counts as legitimate.
func (s State) HasReasonForLock(g pve.Guest) bool {
	tasks, known := s.Locking[g.Node]
	if !known {
		return g.Lock.IsSet()
	}

	return tasks.Explain(g.Lock)
}

// HasLeftOverLock reports whether a guest has the lock of a task, and it is certain that this task has ended.
func (s State) HasLeftOverLock(g pve.Guest) bool {
	if !g.Lock.EndsWithTask() || s.HasReasonForLock(g) {
		return false
	}
	if !g.Lock.IsOfMigration() {
		return true
	}

	// A migrating guest appears on the target with its lock while the task still runs on the source. So check the tasks of all nodes.
	for _, n := range s.Nodes {
		if tasks, known := s.Locking[n.Name]; !known || tasks.Explain(g.Lock) {
			return false
		}
	}

	return true
}
