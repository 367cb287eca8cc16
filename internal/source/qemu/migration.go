package qemu

import (
	"strings"
	"time"

	"github.com/digitalocean/go-qemu/qmp/raw"

	"github.com/quorate/quorate/internal/pve"
)

// A Sample is the state of a VM, as its monitor reported it.
type Sample struct {
	At        time.Time // when the reply to query-migrate arrived
	VMState   string    // query-status: running, paused, inmigrate, postmigrate, finish-migrate, …
	Migration Migration
	Started   time.Time // when QEMU created its socket
}

// Migration is the reply to query-migrate. Its numbers are those of the current or the last migration from this node, and start again
// with the next one.
//
// A field that QEMU did not send, or sent with an unreadable value, is nil. Inside RAM, an unreadable number is -1.
//
// The field Status hides the field of that name in raw.MigrationInfo, because go-qemu cannot decode the statuses of newer QEMU versions.
type Migration struct {
	raw.MigrationInfo
	Status    string `json:"status"`
	ErrorDesc string `json:"error-desc"` // set after a failure, and also while a postcopy migration is interrupted
}

// Statuses of query-migrate on the source, from QEMU 7.2 to 11.
const (
	statusSetup      = "setup"
	statusWaitUnplug = "wait-unplug"
	statusCompleted  = "completed"
	statusFailed     = "failed"
	statusCancelled  = "cancelled"
	// StatusOther replaces a status that is not in Statuses.
	StatusOther = "other"
)

// Statuses returns the values of Running.Status, in the order of a migration.
func Statuses() []string {
	return []string{
		statusSetup, statusWaitUnplug, "active", "pre-switchover", "device",
		"postcopy-device", "postcopy-active", "postcopy-paused", "postcopy-recover-setup", "postcopy-recover",
		"cancelling", "failing", StatusOther,
	}
}

// States of a VM, from query-status.
const (
	stateRunning       = "running"
	statePaused        = "paused"
	stateInmigrate     = "inmigrate"
	stateFinishMigrate = "finish-migrate"
	statePostmigrate   = "postmigrate"
)

// A phase classifies a reply to query-migrate by what it says about migrations away from this node.
type phase int

const (
	phaseIdle    phase = iota // no migration from this node
	phaseRunning              // a migration from this node is running
	phaseEnded                // the last migration from this node has ended
	phaseUnclear              // a migration runs, but the reply does not show whether this node is its source or its target
)

// sourcePhase returns the phase of m. The status alone is not enough, because QEMU also reports one on the target, where it stays
// "completed" after the migration. But only the source reports numbers.
func (m Migration) sourcePhase() phase {
	hasNumbers := m.TotalTime != nil || m.RAM != nil
	switch m.Status {
	case "", "none":
		return phaseIdle
	case statusCompleted:
		if !hasNumbers {
			return phaseIdle
		}
		return phaseEnded
	case statusFailed, statusCancelled:
		return phaseEnded
	case statusSetup, statusWaitUnplug, "cancelling", "failing":
		return phaseRunning
	}
	if !hasNumbers {
		return phaseUnclear
	}
	return phaseRunning
}

func (m Migration) isPostcopy() bool { return strings.HasPrefix(m.Status, "postcopy") }

// total is the duration of the migration, or -1 ms if it is not known.
func (m Migration) total() time.Duration {
	if m.TotalTime == nil {
		return milliseconds(-1)
	}
	return milliseconds(*m.TotalTime)
}

// hasSameResult reports whether two replies are about the same finished migration. An empty error description matches any other, because
// QEMU can report the status "failed" before it has the description.
func (m Migration) hasSameResult(other Migration) bool {
	if m.Status != other.Status || m.total() != other.total() {
		return false
	}
	isSameError := m.ErrorDesc == other.ErrorDesc || m.ErrorDesc == "" || other.ErrorDesc == ""
	return m.Status != statusFailed || isSameError
}

// isSupersededBy reports whether next is about a later migration than m. Within one migration, the elapsed time and the number of passes
// over the memory never decrease.
func (m Migration) isSupersededBy(next Migration) bool {
	if next.TotalTime != nil && next.total() < m.total() {
		return true
	}
	return m.RAM != nil && next.RAM != nil && next.RAM.DirtySyncCount != unknown && next.RAM.DirtySyncCount < m.RAM.DirtySyncCount
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// passes tracks the passes of a migration over the guest's memory. Each pass sends the pages that the guest has changed since the
// previous pass.
type passes struct {
	count        int64 // passes that have started
	left, before int64 // the bytes left to send at the start of this pass and of the previous one; -1 if not known
}

// update notes the remaining bytes if m is the first reply of a new pass.
func (p *passes) update(m Migration) {
	if m.RAM == nil || m.RAM.DirtySyncCount <= p.count {
		return
	}
	before := int64(-1)
	if p.count >= 2 { // the first pass sends all memory, so a comparison with it says nothing about progress
		before = p.left
	}
	p.count = m.RAM.DirtySyncCount
	p.left = m.RAM.Remaining
	p.before = before
}

// convergenceMargin is the margin of the two tests for convergence. A pass must be at least 10 % smaller than the previous pass, or the
// dirty rate must be at least 10 % below the throughput. The margin is needed because these values are equal to within a few percent in a
// migration that never ends.
const convergenceMargin = 0.9

// converging reports whether the migration will end: the guest changes its memory more slowly than QEMU sends it, or this pass started
// with fewer bytes than the previous one. The result is unknown during the first pass, because QEMU has no dirty rate yet.
func (p *passes) converging(m Migration) pve.Bool {
	if m.isPostcopy() { // postcopy sends each page only once, so it always ends
		return pve.Bool{V: true, Known: true}
	}
	if m.RAM == nil || m.RAM.DirtySyncCount < 2 {
		return pve.Bool{}
	}
	// The constant unknown is -1, so it is the minimum if one of the three numbers is unknown.
	if min(m.RAM.DirtyPagesRate, m.RAM.PageSize, p.left) == unknown || m.RAM.Mbps == unknown {
		return pve.Bool{}
	}

	dirtyRate := float64(m.RAM.DirtyPagesRate * m.RAM.PageSize)
	sendsFasterThanDirtied := dirtyRate < convergenceMargin*m.RAM.Mbps*bytesPerMegabit
	passHasShrunk := p.before >= 0 && float64(p.left) < convergenceMargin*float64(p.before)
	return pve.Bool{V: sendsFasterThanDirtied || passHasShrunk, Known: true}
}

const bytesPerMegabit = 1e6 / 8
