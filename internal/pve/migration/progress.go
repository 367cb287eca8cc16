// Package migration describes the progress of a guest migration: as data, and in the words that the commands and the status page share.
//
// The data comes from the log of the migration task, which each node can read with the privilege Sys.Audit. A Follower reads logs only
// during a call of Read, and its goroutines end before Read returns. The log does not say how much memory remains to be sent. Only QEMU on
// the source node knows that: see Sample.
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
	Volumes   Phase = "volumes"   // copies disks that are not in use; the log has no uniform progress for them
	Disk      Phase = "disk"      // mirrors a local disk of a running VM
	Memory    Phase = "memory"    // sends the memory, and nothing shows a second pass yet
	Changes   Phase = "changes"   // resends the memory that the VM has changed since it was sent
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

	// Cancelled is true if a user has stopped the migration. Its task then goes through the phases Aborting and Failed.
	Cancelled bool `json:"cancelled,omitempty"`

	// Downtime is the part of the guest's pause that QEMU has measured on the source node, in seconds.
	Downtime *float64 `json:"qemuDowntimeSeconds,omitempty"`

	isStalled bool // no memory was sent for stalledAfter; the phase is Unknown
}

// A Transfer has the numbers of one disk, or of the memory.
type Transfer struct {
	Disk string `json:"disk,omitempty"` // scsi0
	// Sent can exceed Total, because changed memory is sent again. It can also end far below, because empty pages take no space.
	Sent      int64   `json:"sentBytes,omitempty"`
	Total     int64   `json:"totalBytes,omitempty"`
	Remaining int64   `json:"remainingBytes,omitempty"` // in the current pass over the memory; only known with a Sample
	Rate      float64 `json:"bytesPerSecond,omitempty"`
	// Left estimates the seconds until the end of this phase. For the phase Memory, it is an upper limit at the recent rates.
	Left      float64 `json:"phaseSecondsLeft,omitempty"`
	Converges *bool   `json:"converges,omitempty"`
	// DirtyRate is the highest recent rate at which the VM has changed its memory. The log has a dirty rate only if it is above the
	// transfer rate.
	DirtyRate float64 `json:"dirtyBytesPerSecond,omitempty"`
	// AllowedPause is the downtime that QEMU aims for, in seconds. Proxmox VE polls QEMU, and counts how often the remaining memory has
	// grown or is 0. Each sixth time, it doubles the allowed downtime (PVE::QemuMigrate). So a raised pause shows that there were many passes,
	// but not whether the migration converges.
	AllowedPause float64 `json:"allowedPauseSeconds,omitempty"`
	PauseRaised  bool    `json:"allowedPauseRaised,omitempty"`
}

// Ended reports whether the task is known to have ended.
func (p Progress) Ended() bool { return p.Phase == Done || p.Phase == Failed }

// Sending reports whether the migration sends a disk or memory.
func (p Progress) Sending() bool { return p.Phase == Disk || p.sendsMemory() }

func (p Progress) sendsMemory() bool { return p.Phase == Memory || p.Phase == Changes }

// Troubled reports whether the migration has failed or is being aborted, or may end with a longer pause than configured.
func (p Progress) Troubled() bool {
	if p.Phase == Failed || p.Phase == Aborting {
		return !p.Cancelled
	}
	return p.diverges() || p.PauseRaised
}

// MakesNoProgress reports whether the VM changes its memory about as fast as it is sent, or whether none is sent any more.
func (p Progress) MakesNoProgress() bool { return p.diverges() || p.isStalled }

func (p Progress) diverges() bool { return p.Converges != nil && !*p.Converges }

// Fraction returns how much of the progress bar is filled, from 0 to 1. The bar shows the current disk or the first pass over the memory.
// It stays full during later passes, because their total is unknown.
func (p Progress) Fraction() float64 {
	switch {
	case p.Phase == Changes:
		return 1
	case p.Total <= 0:
		return 0
	}
	return min(max(float64(p.Sent)/float64(p.Total), 0), 1)
}

// withoutNumbers returns p in another phase and with an empty Transfer, because the last numbers do not apply to that phase.
func (p Progress) withoutNumbers(phase Phase, reason string) Progress {
	p.Phase = phase
	p.Reason = reason
	p.Transfer = Transfer{}
	return p
}

// longestEstimate is the longest time left that is reported. A longer estimate comes from a rate near zero, and is of no use.
const longestEstimate = 7 * 24 * time.Hour

// secondsFor returns the seconds needed to send bytes at rate. It returns 0, for unknown, if that exceeds longestEstimate.
func secondsFor(bytes int64, rate float64) float64 {
	if bytes <= 0 || float64(bytes) > rate*longestEstimate.Seconds() {
		return 0
	}
	return float64(bytes) / rate
}
