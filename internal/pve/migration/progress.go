// Package migration has the progress of a migration as data, and its one wording for commands and the status page.
//
// The data comes from the log of the task, which each node can read with Sys.Audit. A Follower reads it only when it is called, and
// its goroutines end before it returns. The log does not have the memory that remains. Only QEMU on the source has that: see Sample.
package migration

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Phase is what a migration does at the moment.
type Phase string

// The phases. Only Disk, Memory and Changes have a rate.
const (
	Preparing Phase = "preparing"
	Volumes   Phase = "volumes"   // copies disks that are not in use; the log has no common numbers for that
	Disk      Phase = "disk"      // mirrors a local disk of a running VM
	Memory    Phase = "memory"    // sends the memory, and nothing shows a second pass yet
	Changes   Phase = "changes"   // sends the memory again that the VM has changed
	Finishing Phase = "finishing" // all is sent
	Aborting  Phase = "aborting"  // cleans up after an error
	Done      Phase = "done"
	Failed    Phase = "failed"
	Unknown   Phase = "unknown"
)

// A Progress is one migration at one moment. A value that is unknown is zero, and missing in JSON.
type Progress struct {
	UPID   string      `json:"upid,omitempty"`
	Guest  pve.GuestID `json:"guest"`
	Name   string      `json:"name,omitempty"`
	Source string      `json:"source"`
	Target string      `json:"target,omitempty"`
	Phase  Phase       `json:"phase"`
	Reason string      `json:"reason,omitempty"` // for Failed and Unknown
	Transfer

	// Downtime is the pause that QEMU has measured. The pause of the guest is longer.
	Downtime *float64 `json:"qemuDowntimeSeconds,omitempty"`
}

// A Transfer has the numbers of one disk, or of the memory.
type Transfer struct {
	Disk string `json:"disk,omitempty"` // scsi0
	// Sent can exceed Total, because changed memory is sent again. It can also end far below, because empty pages take no space.
	Sent      int64   `json:"sentBytes,omitempty"`
	Total     int64   `json:"totalBytes,omitempty"`
	Remaining int64   `json:"remainingBytes,omitempty"` // in this pass; only from a Sample
	Rate      float64 `json:"bytesPerSecond,omitempty"`
	// Left estimates the time until the end of this phase. For Memory, it is an upper limit at the recent rates.
	Left      float64 `json:"phaseSecondsLeft,omitempty"`
	Converges *bool   `json:"converges,omitempty"`
	// DirtyRate is the highest recent rate at which the VM has changed its memory. The log has only those that are above Rate.
	DirtyRate float64 `json:"dirtyBytesPerSecond,omitempty"`
	// AllowedPause is the downtime that QEMU aims for. Proxmox VE doubles it at each sixth poll that finds more memory remaining
	// than the poll before, or none (PVE::QemuMigrate). That shows many passes, but not whether the migration converges.
	AllowedPause float64 `json:"allowedPauseSeconds,omitempty"`
	PauseRaised  bool    `json:"allowedPauseRaised,omitempty"`
}

// Ended reports whether the task is known to have ended.
func (p Progress) Ended() bool { return p.Phase == Done || p.Phase == Failed }

// Sending reports whether the migration sends a disk or memory.
func (p Progress) Sending() bool { return p.Phase == Disk || p.sendsMemory() }

func (p Progress) sendsMemory() bool { return p.Phase == Memory || p.Phase == Changes }

// Troubled reports whether the migration fails, or can end with a longer pause than configured.
func (p Progress) Troubled() bool {
	return p.Phase == Failed || p.Phase == Aborting || p.diverges() || p.PauseRaised
}

func (p Progress) diverges() bool { return p.Converges != nil && !*p.Converges }

// Fraction returns the length of the bar, from 0 to 1. The bar is that of the disk or of the first pass: later passes have no total.
func (p Progress) Fraction() float64 {
	switch {
	case p.Phase == Changes:
		return 1
	case p.Total <= 0:
		return 0
	}
	return min(max(float64(p.Sent)/float64(p.Total), 0), 1)
}

// withoutNumbers returns the migration in a phase for which its last numbers do not hold.
func (p Progress) withoutNumbers(phase Phase, reason string) Progress {
	p.Phase = phase
	p.Reason = reason
	p.Transfer = Transfer{}
	return p
}

// longestEstimate limits the time left. A longer one comes from a rate near zero, and is of no use.
const longestEstimate = 7 * 24 * time.Hour

// secondsFor returns the time to send some bytes, or 0 if it is unknown.
func secondsFor(bytes int64, rate float64) float64 {
	if bytes <= 0 || float64(bytes) > rate*longestEstimate.Seconds() {
		return 0
	}
	return float64(bytes) / rate
}
