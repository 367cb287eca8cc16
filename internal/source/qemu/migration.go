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

// Migration is the reply to query-migrate. Its numbers are those of the current or the last migration from this node;
// the next migration starts them again. A field that QEMU did not send is nil. An unreadable one is nil too, and unknown in RAM.
//
// Status replaces the field of go-qemu, which cannot decode the statuses of newer versions.
type Migration struct {
	raw.MigrationInfo
	Status    string `json:"status"`
	ErrorDesc string `json:"error-desc"` // not only after a failure: an interrupted postcopy has it too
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

const (
	stateRunning       = "running"
	statePaused        = "paused"
	stateInmigrate     = "inmigrate"
	stateFinishMigrate = "finish-migrate"
	statePostmigrate   = "postmigrate"
)

// A phase says what a Migration means for the source.
type phase int

const (
	phaseIdle    phase = iota // no migration from this node
	phaseRunning              // a migration from this node is running
	phaseEnded                // the last migration from this node has ended
	phaseUnclear              // the VM can be the source or the target
)

// sourcePhase returns the phase of m. On the target, QEMU sends no numbers, and its status stays "completed".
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

// hasSameResult compares replies about finished migrations. The error description can arrive after the status.
func (m Migration) hasSameResult(other Migration) bool {
	if m.Status != other.Status || m.total() != other.total() {
		return false
	}
	isSameError := m.ErrorDesc == other.ErrorDesc || m.ErrorDesc == "" || other.ErrorDesc == ""
	return m.Status != statusFailed || isSameError
}

// isSupersededBy returns whether next is about a later migration than m: numbers of one migration never decrease.
func (m Migration) isSupersededBy(next Migration) bool {
	if next.TotalTime != nil && next.total() < m.total() {
		return true
	}
	return m.RAM != nil && next.RAM != nil && next.RAM.DirtySyncCount != unknown && next.RAM.DirtySyncCount < m.RAM.DirtySyncCount
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// passes has the number of bytes that were left at the start of each pass over the memory.
type passes struct {
	count        int64 // passes that have started
	left, before int64 // at the start of this pass and of the previous one; -1 if not known
}

func (p *passes) update(m Migration) {
	if m.RAM == nil || m.RAM.DirtySyncCount <= p.count {
		return
	}
	before := int64(-1)
	if p.count >= 2 { // the first pass sends all memory, so it shows nothing
		before = p.left
	}
	p.count = m.RAM.DirtySyncCount
	p.left = m.RAM.Remaining
	p.before = before
}

// convergenceMargin is the factor by which a pass must be better than the previous one, or the dirty rate lower than the throughput.
// In a migration that never ends, they are equal to a few percent.
const convergenceMargin = 0.9

// converging returns whether the migration will end: the guest changes its memory more slowly than QEMU sends it, or this
// pass started with fewer bytes than the previous one. This is not known during the first pass, because QEMU has no rates.
func (p *passes) converging(m Migration) pve.Bool {
	if m.isPostcopy() { // sends each page once
		return pve.Bool{V: true, Known: true}
	}
	if m.RAM == nil || m.RAM.DirtySyncCount < 2 {
		return pve.Bool{}
	}
	if min(m.RAM.DirtyPagesRate, m.RAM.PageSize, p.left) == unknown || m.RAM.Mbps == unknown {
		return pve.Bool{}
	}

	dirtyRate := float64(m.RAM.DirtyPagesRate * m.RAM.PageSize)
	sendsFasterThanDirtied := dirtyRate < convergenceMargin*m.RAM.Mbps*bytesPerMegabit
	passHasShrunk := p.before >= 0 && float64(p.left) < convergenceMargin*float64(p.before)
	return pve.Bool{V: sendsFasterThanDirtied || passHasShrunk, Known: true}
}

const bytesPerMegabit = 1e6 / 8
