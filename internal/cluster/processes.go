package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// ApplyProcesses corrects the status of the guests of a node by their processes, and returns the guests that it has changed. The status in
// Proxmox VE comes from pvestatd. If that is dead or hangs, the last status stays for five minutes, and is unknown after that.
//
// hasProcess has the guests with a process on the node. boot is the time of its boot, or zero.
func (s *State) ApplyProcesses(node string, hasProcess map[pve.GuestID]bool, boot time.Time) (changed []pve.Guest) {
	for i := range s.Guests {
		g := &s.Guests[i]
		status := statusByProcess(*g, hasProcess[g.ID()])
		if g.Node != node || g.Template || status == g.Status {
			continue
		}

		g.Status = status
		changed = append(changed, *g)
	}
	s.Crashed = slices.DeleteFunc(s.Crashed, func(g pve.Guest) bool { return g.Status == pve.StatusStopped && hasProcess[g.ID()] })

	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Name != node {
			continue
		}

		n.Running = len(s.Running(n.Name))
		if n.Silent && !boot.IsZero() { // without an uptime, IsOff assumes that the guests still wait for their start
			n.Uptime = int64(s.At.Sub(boot).Seconds())
		}
	}
	return changed
}

// statusByProcess returns the status of a guest. It keeps a status that agrees with the process, because that can say more, as "paused" does.
func statusByProcess(g pve.Guest, hasProcess bool) pve.GuestStatus {
	switch {
	case !hasProcess:
		return pve.StatusStopped
	case g.Status == pve.StatusStopped && g.Lock.IsOfBackup(): // the backup of a stopped VM starts a process that only reads the disks
		return g.Status
	case g.Status == pve.StatusStopped, g.Activity() == pve.Unreported:
		return pve.StatusRunning
	}
	return g.Status
}

// CountRunning returns the number of guests that have a process on a node. known is false if the status of any of its guests is unknown.
func (s State) CountRunning(node string) (count int, known bool) {
	isUnknown := func(g pve.Guest) bool { return g.Node == node && !g.Template && g.Activity() == pve.Unreported }
	if s.Guests == nil || slices.ContainsFunc(s.Guests, isUnknown) {
		return 0, false
	}
	return len(s.Running(node)), true
}
