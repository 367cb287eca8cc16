package watch

import (
	"cmp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A PausedVM is a VM that ran before a migration, and has been paused since.
type PausedVM struct {
	ID   pve.GuestID
	Node string
	For  time.Duration // since the end of the migration
}

// A pauseWatch finds the PausedVMs from the statuses in /cluster/resources and from the tasks. It sends no request, because the log of a
// migration does not say whether its VM was paused before. It is safe for concurrent use.
//
// Proxmox VE resumes a VM on the target unless it was paused before. If that fails, so does the task, but the VM stays on the target
// (qemu-server, QemuMigrate.pm, phase3_cleanup). A VM can also stay on the source, in the status postmigrate (phase2_cleanup).
type pauseWatch struct {
	mu    sync.Mutex
	vms   map[pve.GuestID]vmHistory
	nodes map[string]nodeReport
}

// A nodeReport is the last reading in which a node was online.
type nodeReport struct {
	at     time.Time
	uptime pve.Int
	isNew  bool // its pvestatd has reported since the reading before
}

// A vmHistory is what this exporter has seen of a VM since it was last off.
type vmHistory struct {
	ranAt      time.Time // the last report in which it ran
	pausedAt   time.Time // the first reading since then in which it was paused
	isLasting  bool      // a later report has shown that pause again
	isReported bool      // it was a PausedVM in the last reading
	seemsToRun bool      // it was reported, and the last report has shown it as running
}

// observe takes a reading, and returns the paused VMs of the online nodes.
func (w *pauseWatch) observe(nodes map[string]NodeView, resources []pve.Resource, now time.Time) (paused []PausedVM) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteReports(nodes, resources, now)

	vms := make(map[pve.GuestID]vmHistory, len(w.vms))
	for i := range resources {
		if resources[i].Type != pve.KindVM {
			continue
		}

		g := resources[i].Guest()
		h := w.vms[g.ID()]
		node := nodes[g.Node]
		if node.isOnline {
			h = h.with(g, w.nodes[g.Node].isNew, now)
		}

		// A task that was not read can be the one that has paused the VM. So only a known pause is reported without all tasks.
		if node.isOnline && isPaused(g) && (node.HasAllTasks || h.isReported) {
			var m NodeTask
			m, h.isReported = h.pausingMigration(g, w.tasksOf(g, nodes, h.pausedAt))
			if h.isReported {
				paused = append(paused, PausedVM{ID: g.ID(), Node: g.Node, For: max(now.Sub(m.End), 0)})
			}
		}
		vms[g.ID()] = h
	}

	w.vms = vms
	return paused
}

func (w *pauseWatch) noteReports(nodes map[string]NodeView, resources []pve.Resource, now time.Time) {
	reports := make(map[string]nodeReport, len(nodes))
	for i := range resources {
		r := &resources[i]
		if r.Type != "node" {
			continue
		}

		last := w.nodes[r.Node]
		if nodes[r.Node].isOnline {
			last = nodeReport{at: now, uptime: r.Uptime, isNew: r.Uptime != last.uptime}
		}
		reports[r.Node] = last
	}
	w.nodes = reports
}

// tasksOf returns the tasks of a VM on all nodes, by their start. A task of an offline node has failed with it, when that node was last
// seen. If it was never seen, the task gets the end pausedAt.
func (w *pauseWatch) tasksOf(g pve.Guest, nodes map[string]NodeView, pausedAt time.Time) (tasks []NodeTask) {
	vmid := strconv.Itoa(g.VMID)
	for name, node := range nodes {
		for _, t := range node.knownTasks {
			if t.ID != vmid || t.Type.GuestKind() != pve.KindVM {
				continue
			}
			if t.End.IsZero() && !node.isOnline {
				t.End = cmp.Or(w.nodes[name].at, pausedAt)
			}
			tasks = append(tasks, t)
		}
	}

	slices.SortFunc(tasks, compareStarts)
	return tasks
}

func isPaused(g pve.Guest) bool { return g.Status == pve.StatusPaused || g.Activity() == pve.Departed }

// with returns the history after a reading. isNew is false if the status can be an old one, even one from the VM's last node.
func (h vmHistory) with(g pve.Guest, isNew bool, now time.Time) vmHistory {
	switch {
	case isPaused(g) && h.pausedAt.IsZero():
		h.pausedAt = now
	case isPaused(g):
		h.isLasting = h.isLasting || isNew
		h.seemsToRun = false
	case g.IsOff():
		return vmHistory{}
	case g.IsOn() && isNew && h.isReported && !h.seemsToRun: // pvestatd also reports "running" if QEMU does not answer in time
		h.seemsToRun = true
	case g.IsOn() && isNew:
		return vmHistory{ranAt: now}
	}
	return h
}

// pausingMigration returns the migration that has left a VM paused, if one has. tasks are those of the VM, by their start.
func (h vmHistory) pausingMigration(g pve.Guest, tasks []NodeTask) (m NodeTask, found bool) {
	for _, t := range tasks {
		isOnSource := t.Node == g.Node
		if t.Type.MigratesGuest() && !t.Start.After(h.pausedAt) && isOnSource == (g.Activity() == pve.Departed) {
			m = t
		}
	}

	switch {
	case m.End.IsZero(): // there is none, or it still runs
		return NodeTask{}, false
	case h.ranAt.Sub(m.End) > staleAfter, isExplainedByRequest(m, tasks):
		return NodeTask{}, false
	case m.OK():
		// After a successful task, the tasks cannot tell this from a pause by QEMU's monitor or by a backup. And each migration pauses its
		// VM for a moment, which one report can show.
		return m, !h.ranAt.IsZero() && h.isLasting
	}
	return m, true
}

// isExplainedByRequest reports whether a task has paused a VM before its migration m, or has started, stopped, paused or resumed it since.
func isExplainedByRequest(m NodeTask, tasks []NodeTask) bool {
	wasPaused := false
	for _, t := range tasks {
		changesState := t.Type == pve.TaskPauseVM || t.Type.StartsGuest() || t.Type.StopsGuest()
		hasFailed := !t.End.IsZero() && !t.OK()
		if !changesState || hasFailed || receivesMigration(t, tasks) {
			continue
		}

		if t.Start.After(m.Start) {
			return true
		}
		wasPaused = t.Type == pve.TaskPauseVM
	}
	return wasPaused
}

// receivesMigration reports whether t is the start with which the target of a live migration waits for the memory of the VM.
func receivesMigration(t NodeTask, tasks []NodeTask) bool {
	return t.Type == pve.TaskStartVM && slices.ContainsFunc(tasks, func(m NodeTask) bool {
		isDuring := !t.Start.Before(m.Start) && (m.End.IsZero() || !t.Start.After(m.End))
		return m.Type.MigratesGuest() && m.Node != t.Node && isDuring
	})
}
