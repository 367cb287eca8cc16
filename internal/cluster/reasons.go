package cluster

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// A Boot is when and why a node has booted.
type Boot struct {
	Node string             `json:"node"`
	At   time.Time          `json:"at"`
	Why  bootreason.Summary `json:"why"`
}

// LastBoot returns the current boot of a node that is online.
func (s State) LastBoot(n Node) (last Boot, known bool) {
	for _, b := range s.Boots {
		if b.Node == n.Name && b.At.After(last.At) {
			last = b
		}
	}

	// The node can have rebooted since the newest boot that was reported. So accept that boot only if it fits the uptime. The tolerance is
	// needed because the uptime from Proxmox VE is some seconds old, and because clocks differ.
	const tolerance = 2 * time.Minute
	booted := s.At.Add(-time.Duration(n.Uptime) * time.Second)
	isCurrent := n.Online && n.Uptime > 0 && last.At.After(booted.Add(-tolerance))
	return last, isCurrent && last.Why.Valid()
}

// OutOfMemory is the Cause of a GuestFailure if the kernel has killed the guest.
const OutOfMemory = "oom_kill"

// A GuestFailure is why a guest does not run: the kernel has killed it, or its start has failed.
type GuestFailure struct {
	Guest string    `json:"guest"` // vm:100
	Node  string    `json:"node"`
	Cause string    `json:"cause"` // OutOfMemory, or the class of the error
	At    time.Time `json:"at"`
	Error string    `json:"-"` // the error of the start task, which only `quorate status` reads
}

// NewGuestFailure returns the failure of a guest. id has the form that metrics use, such as qemu/100.
func NewGuestFailure(id, node, cause string, at time.Time) GuestFailure {
	return GuestFailure{Guest: pve.SIDOfLabel(id), Node: node, Cause: cause, At: at}
}
