package pve

import (
	"fmt"
	"time"
)

// A GuestLock is the lock in the configuration of a guest, or "". A locked guest cannot be migrated or backed up.
type GuestLock string

// A lockHolder is what sets a lock, and removes it again.
type lockHolder int

const (
	unknownHolder   lockHolder = iota
	heldByTask                 // a task that works on the guest
	heldByCreation             // the task that creates the guest
	heldByBackup               // the task vzdump
	heldByMigration            // the migration task; after a migration to another cluster, the lock stays on the old copy
	heldByCommand              // a command of pct that runs without a task
	heldUntilStart             // the guest is hibernated
)

// A lockRow says what a lock means.
type lockRow struct {
	holder lockHolder
	limit  time.Duration // see TimeLimit
	// advice says what to do if no task holds the lock. It is a format for Sprintf with three arguments: the program (qm or pct), the VMID
	// and the node.
	advice string
}

const (
	shortWork = time.Hour
	longWork  = 6 * time.Hour // it goes through whole disks
)

const (
	unlockCommand    = "`%[1]s unlock %[2]d` on %[3]s"
	adviceUnlock     = "remove the lock with " + unlockCommand
	adviceIncomplete = "the guest can be incomplete: check its disks before you run " + unlockCommand
)

// guestLocks has the values of the option "lock" in qemu-server, src/PVE/QemuServer.pm, and in pve-container, src/PVE/LXC/Config.pm.
// qemu-server also sets three locks that its option does not list: restore in QemuServer.pm, and destroyed and import in
// src/PVE/API2/Qemu.pm.
var guestLocks = map[GuestLock]lockRow{
	"backup":          {heldByBackup, longWork, adviceUnlock},
	"snapshot":        {heldByTask, shortWork, adviceUnlock + ", and delete the unfinished snapshot"},
	"snapshot-delete": {heldByTask, shortWork, adviceUnlock + ", and delete the snapshot again"},
	"rollback":        {heldByTask, shortWork, "its disks can be from different times: run " + unlockCommand + ", and repeat the rollback"},
	"disk":            {heldByTask, longWork, adviceUnlock},
	"suspending":      {heldByTask, shortWork, adviceUnlock},
	"destroyed":       {heldByTask, longWork, "its removal is not complete: run " + unlockCommand + ", and remove it again"},

	"create":  {heldByCreation, longWork, adviceIncomplete},
	"clone":   {heldByTask, longWork, adviceIncomplete},
	"import":  {heldByTask, longWork, adviceIncomplete},
	"restore": {heldByTask, longWork, adviceIncomplete},

	"migrate": {heldByMigration, longWork, "it can have moved to another node or cluster, and must not run twice: " +
		"read the log of its last migration on %[3]s before you remove the lock"},

	"mounted": {heldByCommand, shortWork, "its file system is mounted on the node: end that with `%[1]s unmount %[2]d` on %[3]s"},
	"fstrim":  {heldByCommand, shortWork, "wait for the end of `%[1]s fstrim`, or, if it does not run, " + adviceUnlock},

	"suspended": {heldUntilStart, 0, "it is hibernated: start it with `%[1]s start %[2]d` on %[3]s"},
}

// GuestLocks returns all locks that this package knows, sorted.
func GuestLocks() []string { return sortedWords(guestLocks) }

// IsSet reports whether there is a lock.
func (l GuestLock) IsSet() bool { return l != "" }

// IsOfBackup reports whether a backup has set the lock.
func (l GuestLock) IsOfBackup() bool { return guestLocks[l].holder == heldByBackup }

// IsOfCreation reports whether the task that creates the guest has set the lock.
func (l GuestLock) IsOfCreation() bool { return guestLocks[l].holder == heldByCreation }

// IsOfMigration reports whether a migration has set the lock.
func (l GuestLock) IsOfMigration() bool { return guestLocks[l].holder == heldByMigration }

// IsOfHibernation reports whether the guest is hibernated: it is off on purpose, with its memory on a disk. If the lock is removed, the
// guest starts without that memory.
func (l GuestLock) IsOfHibernation() bool { return guestLocks[l].holder == heldUntilStart }

// EndsWithTask reports whether the lock is of a kind that a task sets and removes. Such a lock is stale if no task runs.
func (l GuestLock) EndsWithTask() bool {
	switch guestLocks[l].holder {
	case heldByTask, heldByCreation, heldByBackup, heldByMigration:
		return true
	}

	return false
}

// TimeLimit returns how long the lock may keep a guest from running, if no earlier duration is known. It is 0 for a lock without a limit.
func (l GuestLock) TimeLimit() time.Duration {
	if row, listed := guestLocks[l]; listed {
		return row.limit
	}
	return shortWork
}

// LockAdvice says what to do about the lock of the guest if no task holds it.
func (g Guest) LockAdvice() string {
	row, listed := guestLocks[g.Lock]
	if !listed {
		return "Quorate does not know this lock: find out what has set it before you remove it"
	}

	return fmt.Sprintf(row.advice, g.Program(), g.VMID, g.Node)
}

// LockingTasks counts the running tasks of a node that can lock a guest.
type LockingTasks struct{ Backups, Others int }

// Add counts a running task of type t, if such a task can lock a guest.
func (l *LockingTasks) Add(t TaskType) {
	switch {
	case t.Effect() == BacksUp:
		l.Backups++
	case t.CanLockGuest():
		l.Others++
	}
}

// Explain reports whether there is a normal reason for the lock of a guest: one of the counted tasks can hold it, or the guest is
// hibernated. It returns false if there is no lock.
func (l LockingTasks) Explain(lock GuestLock) bool {
	switch {
	case !lock.IsSet():
		return false
	case lock.IsOfHibernation():
		return true
	case lock.IsOfBackup() && l.Backups > 0:
		return true
	}

	return l.Others > 0
}
