package pve

import (
	"slices"
	"strings"
	"time"
)

// NoAgentTag is the tag of a VM whose agent is never asked.
const NoAgentTag = "no-agent"

// HasTag reports whether the guest has a tag. Proxmox VE ignores the case of tags by default.
func (g Guest) HasTag(tag string) bool {
	return slices.ContainsFunc(strings.Split(g.Tags, ";"), func(own string) bool { return strings.EqualFold(own, tag) })
}

// A VMInside is what the agent of a running VM has shown.
type VMInside struct {
	// FileSystems is ordered by mount point. With NotSeen, it has only those that were above their limit at the last read.
	FileSystems []FileSystem
	ReadAt      time.Time
	NotSeen     NotSeen // "" if FileSystems is current
}

// NotSeen says why the file systems of a VM are unknown. It is the value of a label.
type NotSeen string

// The reasons why file systems are unknown.
const (
	NotSeenYet        NotSeen = "not_yet"
	NotSeenOff        NotSeen = "switched_off"
	NotSeenOldServer  NotSeen = "old_qemu_server"
	NotSeenForbidden  NotSeen = "forbidden"
	NotSeenTag        NotSeen = "tag"
	NotSeenNoAgent    NotSeen = "no_agent"
	NotSeenSilent     NotSeen = "agent_silent"
	NotSeenRefused    NotSeen = "agent_refuses"
	NotSeenFrozen     NotSeen = "frozen"
	NotSeenEmpty      NotSeen = "no_file_system"
	NotSeenBusy       NotSeen = "busy"
	NotSeenNodeFailed NotSeen = "request_failed"
)

// Sentence says why a VM is not seen, and what to do.
func (n NotSeen) Sentence() string {
	switch n {
	case NotSeenYet:
		return "the agent has not been asked yet"
	case NotSeenOff:
		return "the exporter runs with --pve.guest-agents=off"
	case NotSeenOldServer:
		return "before qemu-server 9.2.22, a request to the agent can leave a VM frozen after its backup; update the node"
	case NotSeenForbidden:
		return "the token lacks the privilege VM.GuestAgent.Audit, which the role PVEAuditor has since Proxmox VE 9"
	case NotSeenTag:
		return "the VM has the tag " + NoAgentTag
	case NotSeenNoAgent:
		return `the option "QEMU Guest Agent" is off; install the agent in the VM, turn the option on, and shut down and start the VM`
	case NotSeenSilent:
		return "the agent does not answer; install and start it in the VM"
	case NotSeenRefused:
		return "the agent does not list the file systems; `qm guest cmd VMID get-fsinfo` on its node shows why"
	case NotSeenFrozen:
		return "the file systems are frozen"
	case NotSeenEmpty:
		return "the agent reports no file system with a size, as with ZFS on Linux"
	case NotSeenBusy:
		return "the agent is not asked while the VM is locked or paused, or its backup is due"
	case NotSeenNodeFailed:
		return "the request to the node fails; the log of the exporter has the error"
	}
	return string(n)
}

// A StuckReason says why a guest that nobody has stopped does not work. It is the value of a label, and is saved.
type StuckReason string

// The reasons why a guest is stuck.
const (
	StuckHanging StuckReason = "hang"   // its counters stand still, and its agent no longer answers
	StuckFrozen  StuckReason = "frozen" // its file systems were not thawed
	StuckLocked  StuckReason = "lock"   // under a lock, it is off, is paused or writes nothing for far longer than usual
	StuckAsleep  StuckReason = "asleep" // it must run, and has suspended itself
)

// A StuckGuest is a guest that does not work, although it has not crashed and nobody has stopped it.
type StuckGuest struct {
	VMID   int
	Reason StuckReason
	Lasted time.Duration // at least
}
