package chaos

import (
	"fmt"
	"slices"
	"time"
)

// calm returns whether a careful administrator would begin larger work.
func (w *world) calm() bool {
	disturbed := func(n *node) bool {
		return !w.writes(n) || n.unplugged || n.planned || n.maintenance || n.haState != "online" || !n.startedGuests
	}
	moves := func(g *guest) bool { return g.busy || g.lock != "" || g.haTarget != nil || g.haHome != nil }
	return !w.qdeviceOff && len(w.conditions) == 0 && !slices.ContainsFunc(w.members(), disturbed) && !slices.ContainsFunc(w.guests, moves) &&
		(w.ceph == nil || w.ceph.clean())
}

func (w *world) mayGoDown(*node) bool {
	present, expected := w.votes(len(w.members()) - 1)
	return w.calm() && (w.standalone() || 2*present > expected)
}

func (w *world) reboot(e event) {
	if n := w.pickNode(e, w.mayGoDown); n != nil {
		w.note("%s is rebooted", n.name)
		w.powerDown(n, func() { w.bootLater(n) })
	}
}

// targetFor returns a node to which a guest can be moved, or nil.
func (w *world) targetFor(g *guest) *node {
	usable := func(n *node) bool {
		return n != g.node && w.writes(n) && reaches(g.node, n) && w.canStart(n) && !n.planned && !n.maintenance && !w.hasFor(g, pinned)
	}
	return picked(event{pick: g.vmid}, w.nodes, usable)
}

func (w *world) moveGuest(e event) {
	g := w.pickGuest(e, func(g *guest) bool { return g.works() && w.writes(g.node) && (!g.ha || g.haState == "started") })
	if g == nil || w.targetFor(g) == nil {
		return
	}
	w.note("%s %s is moved from %s to %s", g.id(), g.name, g.node.name, w.targetFor(g).name)
	w.move(g)
}

func (w *world) move(g *guest) {
	to := w.targetFor(g)
	switch {
	case to == nil:
	case g.ha && g.haState == "started":
		g.moveTo(to)
	default:
		w.migrate(g, to, func(bool) {})
	}
}

// maintain does what `quorate maintenance` does: it sets noout and empties a node. Then the node is off for a while.
func (w *world) maintain(e event) {
	n := w.pickNode(e, w.mayGoDown)
	if n == nil {
		return
	}
	w.note("maintenance of %s begins", n.name)
	w.setMaintenance(n, true)
	for _, g := range w.guestsOn(n) {
		if !g.ha && g.works() {
			w.move(g)
		}
	}
	end := func() {
		w.note("maintenance of %s ends", n.name)
		w.setMaintenance(n, false)
	}
	w.after(2*time.Minute, func() {
		others := where(w.members(), func(o *node) bool { return o != n })
		isActive := func(g *guest) bool { return g.running || g.ha && g.haRequested != "stopped" && g.haState != "error" }
		if !n.on || slices.ContainsFunc(w.guestsOn(n), isActive) || len(where(others, w.writes)) < len(others) {
			end()
			return
		}
		powerOn := func() { w.after(min(e.lasts, 40*time.Minute), func() { w.bootLater(n) }) }
		if e.pick%2 == 0 && !n.lrmLock {
			w.note("%s is switched off with its power button", n.name)
			n.planned = true
			n.forcedOff = true
			w.switchOff(n)
			powerOn()
		} else {
			w.note("%s is shut down", n.name)
			w.powerDown(n, powerOn)
		}
		w.after(time.Minute, func() { w.when(func() bool { return n.on && !n.planned }, end) })
	})
}

func (w *world) setMaintenance(n *node, on bool) {
	n.maintenance = on
	w.wakeHA()
	if w.ceph != nil {
		w.ceph.noout = on
	}
}

func (w *world) stopGuest(e event) {
	g := w.pickGuest(e, func(g *guest) bool {
		return g.works() && w.writes(g.node) && (!g.ha || g.haState == "started" && w.masterWorks)
	})
	if g == nil {
		return
	}
	w.note("%s %s is stopped", g.id(), g.name)
	if g.ha {
		g.haRequested = "stopped"
	} else {
		w.shutDown(g)
	}
	w.startAgain(e, g)
}

// startAgain leaves a guest off for the time of an event.
func (w *world) startAgain(e event, g *guest) {
	g.wanted = false
	ready := func() bool { return w.writes(g.node) && !g.node.planned && !g.busy && (!g.ha || w.masterWorks) }
	w.after(e.lasts, func() {
		w.when(ready, func() {
			if g.wanted {
				return
			}
			g.wanted = true
			g.excused = !g.running
			if g.ha {
				g.haRequested = "started"
			}
			w.startByHand(g)
		})
	})
}

func (w *world) isPlainVM(g *guest) bool {
	return isWorkingVM(g) && !g.ha && w.writes(g.node) && w.canStart(g.node)
}

func (w *world) backUp(e event, g *guest, mode string) {
	g.lock = "backup"
	n := g.node
	running := task{kind: "vzdump", vmid: g.vmid, start: w.now}
	running.log = fmt.Sprintf("INFO: Starting Backup of VM %d (qemu)\nINFO: status = running\nINFO: backup mode: %s\n", g.vmid, mode)
	n.tasks = append(n.tasks, running)
	n.taskChanges++
	w.afterOn(n, min(e.lasts, 15*time.Minute), func() {
		g.lock = ""
		n.tasks = slices.DeleteFunc(n.tasks, func(t task) bool { return t == running })
		w.endTask(n, "vzdump", g, "OK")
		n.tasks[len(n.tasks)-1].start = running.start
		n.tasks[len(n.tasks)-1].log = running.log
	})
}

func (w *world) snapshotBackup(e event) {
	if g := w.pickGuest(e, w.isPlainVM); g != nil {
		w.note("%s %s is backed up", g.id(), g.name)
		w.backUp(e, g, "snapshot")
	}
}

// stopBackup is a backup in mode stop. It shuts the VM down with a task, and starts it without one.
func (w *world) stopBackup(e event) {
	g := w.pickGuest(e, func(g *guest) bool { return w.isPlainVM(g) && !g.broken })
	if g != nil {
		w.backUpStopped(e, g)
	}
}

func (w *world) backUpStopped(e event, g *guest) {
	w.note("%s %s is backed up in mode stop", g.id(), g.name)
	e.lasts += time.Minute
	w.backUp(e, g, "stop")
	g.excused = true
	w.afterOn(g.node, 2*tick, func() { w.shutDown(g) })
	w.afterOn(g.node, 4*tick, func() {
		g.excused = false
		w.run(g)
	})
}

// rollback goes back to a snapshot without memory, which leaves the VM off. There is no task that stops it.
func (w *world) rollback(e event) {
	if g := w.pickGuest(e, w.isPlainVM); g != nil {
		w.note("%s %s is rolled back", g.id(), g.name)
		g.running = false
		w.endTask(g.node, "qmrollback", g, "OK")
		w.startAgain(e, g)
	}
}

// restore creates a guest from a backup, as in a test. It has the option to start at boot, but is not started.
func (w *world) restore(e event) {
	if n := w.pickNode(e, func(n *node) bool { return w.writes(n) && !n.planned && n.startedGuests }); n != nil {
		g := w.addGuest(n, "qemu")
		g.onBoot = true
		w.note("%s %s is restored on %s", g.id(), g.name, n.name)
		w.endTask(n, "qmrestore", g, "OK")
	}
}

// rotateTasks drops the tasks of a busy node from its lists. Later its exporter is restarted.
func (w *world) rotateTasks(e event) {
	if n := w.pickNode(e, anyNode); n != nil {
		now := w.now
		w.afterOn(n, 2*time.Minute, func() {
			w.note("the task lists of %s rotate", n.name)
			n.tasks = slices.DeleteFunc(n.tasks, func(t task) bool { return t.status != "" && t.end < now })
			n.taskChanges++
			w.restartExporter(e)
		})
	}
}

func (w *world) restartOSD(e event) {
	if o := picked(e, w.ceph.osds, isRunning); o != nil && w.calm() {
		w.hold(atMost(e, 45*time.Second), &o.restarts, o.name+" is restarted")
	}
}

// joinNode adds a node. It is in the configuration some seconds before it is in the ring.
func (w *world) joinNode(event) {
	if !w.calm() || len(w.nodes) == maxGrownNodes {
		return
	}
	n := w.addNode()
	w.note("%s joins the cluster", n.name)
	n.bootedAt = w.now - time.Hour
	n.inRingAt = longAgo
	n.haState = "unknown"
	n.planned = true
	n.joins = true
	n.corosyncOff = true
	n.exporterOff = true
	w.configVersion++
	w.afterOn(n, 4*tick, func() { n.corosyncOff = false })
	w.afterOn(n, time.Minute, func() {
		n.exporterOff = false
		n.planned = false
		n.joins = false
		w.installPagers()
	})
}

// retireNode empties a node without Ceph, shuts it down and removes it.
func (w *world) retireNode(e event) {
	n := w.pickNode(e, func(n *node) bool {
		return w.mayGoDown(n) && len(w.members()) > 3 && (w.ceph == nil || n.id > w.shape.nodes)
	})
	if n == nil {
		return
	}
	w.note("%s is emptied for its removal", n.name)
	for _, g := range w.guestsOn(n) {
		w.move(g)
	}
	w.after(2*time.Minute, func() {
		if len(w.guestsOn(n)) > 0 || !w.mayGoDown(n) {
			return
		}
		w.powerDown(n, func() {
			w.after(min(e.lasts, 10*time.Minute), func() { w.when(func() bool { return w.quorate }, func() { w.remove(n) }) })
		})
	})
}

func (w *world) restartExporter(e event) {
	if n := w.pickNode(e, func(n *node) bool { return n.exporterRuns }); n != nil {
		w.hold(atMost(e, 2*tick), &n.exporterOff, "the exporter on "+n.name+" is restarted")
	}
}
