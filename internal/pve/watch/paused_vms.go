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
	// LastRequest is the UPID of the last task on Node that has started, stopped, paused or resumed the VM, or "". Another one ends
	// this pause, and so does a new VM with the same ID.
	LastRequest string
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
	guest     pve.Guest // in the last reading
	ranAt     time.Time // the last report in which it ran
	keptOn    bool      // it also ran in the report before that one
	pausedAt  time.Time // the first reading since then in which it was paused
	isLasting bool      // a later report has shown that pause again
}

// observe takes a reading, and adds the paused VMs of the online nodes to its view.
func (w *pauseWatch) observe(view *ClusterView, resources []pve.Resource, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteReports(view.Nodes, resources, now)

	view.vms = make(map[pve.GuestID]vmHistory, len(w.vms))
	for i := range resources {
		if resources[i].Type != pve.KindVM {
			continue
		}

		g := resources[i].Guest()
		h := w.vms[g.ID()]
		node := view.Nodes[g.Node]
		if node.isOnline {
			h = h.with(g, w.nodes[g.Node].isNew, now)
		}
		h.guest = g
		view.vms[g.ID()] = h

		// A task that was not read can be the one that has paused the VM.
		if node.isOnline && isPaused(g) && node.HasAllTasks {
			tasks := w.tasksOf(g, view.Nodes, h.pausedAt)
			if m, found := h.pausingMigration(g, tasks); found {
				vm := PausedVM{ID: g.ID(), Node: g.Node, For: max(now.Sub(m.End), 0), LastRequest: lastRequest(g.Node, tasks).UPID}
				view.Paused = append(view.Paused, vm)
			}
		}
	}
	w.vms = view.vms
}

// StillPaused reports whether a VM that an earlier view had in Paused has stayed so, and returns it with its current node. It compares
// no times, because that view can be from an earlier exporter, or from before a step of the clock.
func (v ClusterView) StillPaused(vm PausedVM) (PausedVM, pve.Bool) {
	h, exists := v.vms[vm.ID]
	node := v.Nodes[h.guest.Node]
	switch {
	case !exists:
		return vm, pve.Bool{Known: v.vms != nil}
	case !node.isOnline:
		return vm, pve.Bool{}
	case h.guest.IsOff():
		return vm, pve.Bool{Known: true}
	case !isPaused(h.guest): // pvestatd also reports "running" if QEMU does not answer in time
		return vm, pve.Bool{Known: h.keptOn}
	case !node.HasAllTasks && !h.isLasting: // the tasks usually arrive with the next reading
		return vm, pve.Bool{}
	}

	vm.Node = h.guest.Node
	var tasks []NodeTask
	for _, n := range v.Nodes {
		tasks = append(tasks, n.tasksOf(h.guest)...)
	}
	slices.SortFunc(tasks, compareStarts)

	if last := lastRequest(vm.Node, tasks); last.UPID != "" && last.UPID != vm.LastRequest {
		vm.LastRequest = last.UPID
		return vm, pve.Bool{V: receivesMigration(last, tasks), Known: true}
	}
	return vm, pve.Bool{V: true, Known: true}
}

// lastRequest returns the last task on a node that has changed the state of a VM. tasks are those of the VM, by their start.
func lastRequest(node string, tasks []NodeTask) (last NodeTask) {
	for _, t := range tasks {
		if t.Node == node && changesState(t) && t.OK() {
			last = t
		}
	}
	return last
}

func changesState(t NodeTask) bool {
	return t.Type == pve.TaskPauseVM || t.Type.StartsGuest() || t.Type.StopsGuest()
}

// tasksOf returns the known tasks of a VM on the node.
func (n NodeView) tasksOf(g pve.Guest) (tasks []NodeTask) {
	vmid := strconv.Itoa(g.VMID)
	for _, t := range n.knownTasks {
		if t.ID == vmid && t.Type.GuestKind() == pve.KindVM {
			tasks = append(tasks, t)
		}
	}
	return tasks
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
	for name, node := range nodes {
		for _, t := range node.tasksOf(g) {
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
		h.keptOn = false
	case isPaused(g):
		h.isLasting = h.isLasting || isNew
	case g.IsOff():
		return vmHistory{}
	case g.IsOn() && isNew:
		return vmHistory{ranAt: now, keptOn: !h.ranAt.IsZero() && h.pausedAt.IsZero()}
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
		hasFailed := !t.End.IsZero() && !t.OK()
		if !changesState(t) || hasFailed || receivesMigration(t, tasks) {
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
