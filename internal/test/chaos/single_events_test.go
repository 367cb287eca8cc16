package chaos

import (
	"fmt"
	"slices"
	"time"
)

// rebootTime is the time from the command to reboot until the services start: the shutdown, and the boot of a rowCluster.
const rebootTime = 8*tick + 2*time.Minute

func (w *world) rebootFaultyNode() { w.reboot(event{pick: w.faultyNode().id - 1}) }

// breaks begins the row of a unit. A unit fails to start after a planned reboot, which sends no message by itself.
func (c rowCluster) breaks(u unit, how failureMode) singleFault {
	f := singleFault{part: string(u), fault: string(how), cluster: c}
	switch {
	case c.idle:
		f.fault += " on a node without HA guests"
	case c.master:
		f.fault += " on the HA master"
	}

	f.begin = func(w *world) { w.breakUnit(w.faultyNode(), u, how) }
	if how == failsAtBoot {
		f.onset = rebootTime
		f.begin = func(w *world) {
			w.faultyNode().failsNextBoot = u
			w.rebootFaultyNode()
		}
	}
	return f
}

func (c rowCluster) breaksAfterPowerLoss(u unit) singleFault {
	return singleFault{part: string(u), fault: "does not start after a power loss", cluster: c, begin: func(w *world) {
		w.faultyNode().failsNextBoot = u
		w.cutPower(w.faultyNode(), tick)
	}}
}

func (c rowCluster) resets() singleFault {
	fault := fmt.Sprintf("resets, and boots in %.0f s", c.shape(outsidePlain).bootTime.Seconds())
	return singleFault{part: "node", fault: fault, cluster: c, begin: func(w *world) { w.cutPower(w.faultyNode(), tick) }}
}

func (c rowCluster) reboots() singleFault {
	f := singleFault{part: "node", fault: "is rebooted", cluster: c, isPlanned: true, begin: (*world).rebootFaultyNode}
	switch {
	case c.withoutHA:
		f.fault += " in a cluster that never had HA"
	case c.ceph:
		f.fault += " in a cluster with Ceph"
	}
	return f
}

// rebootsInMaintenance lets HA move its guest away first. The other guest stays.
func (c rowCluster) rebootsInMaintenance() singleFault {
	const emptying = 2 * time.Minute
	f := singleFault{part: "node", fault: "is rebooted in maintenance mode", cluster: c, isPlanned: true, onset: emptying}
	f.begin = func(w *world) {
		n := w.faultyNode()
		w.setMaintenance(n, true)
		w.after(emptying, func() { w.powerDown(n, func() { w.bootLater(n) }) })
		w.after(emptying+rebootTime+2*time.Minute, func() { w.setMaintenance(n, false) })
	}
	return f
}

// holdUntilRepair begins a condition of the whole cluster that repairRow ends.
func (w *world) holdUntilRepair(k kind) {
	w.note("%s", k)
	w.conditions = append(w.conditions, subject{kind: k})
	w.changes++
}

// hangStorage makes each access to the shared storage wait, and with it pvestatd on all nodes.
func (w *world) hangStorage() {
	w.holdUntilRepair(storageAway)
	for _, n := range w.nodes {
		w.breakUnit(n, unitPvestatd, unitHangs)
	}
}

// withFailedStart makes "Start all" fail for the guest without HA.
func (f singleFault) withFailedStart() singleFault {
	first := f.begin
	f.fault += ", and a VM does not start"
	f.begin = func(w *world) {
		w.plainGuest().broken = true
		first(w)
	}
	return f
}

// harmless returns the three rows of a unit that no guest needs, and whose faults all send the same alerts.
func (c rowCluster) harmless(u unit, alerts ...wantedAlert) []singleFault {
	return []singleFault{
		c.breaks(u, unitDead).gives(keepsRunning, keepsRunning, alerts...),
		c.breaks(u, unitHangs).gives(keepsRunning, keepsRunning, alerts...),
		c.breaks(u, failsAtBoot).gives(startsAgain, startsAgain, alerts...),
	}
}

// untilSkew counts the delays from the time at which the clock is wrong.
func (f singleFault) untilSkew() singleFault {
	f.fault += " and the clock is 50 ms off"
	f.onset = skewTime
	return f
}

// withCrash adds a later crash of the guest without HA, and counts the delays from that.
func (f singleFault) withCrash() singleFault {
	first := f.begin
	f.fault += " and a VM crashes"
	f.onset = 3 * time.Minute
	f.begin = func(w *world) {
		first(w)
		w.after(f.onset, func() { w.endProcess(w.plainGuest(), false) })
	}
	return f
}

// A rowGuest is the guest that fails in a row.
type rowGuest struct {
	cluster rowCluster
	ha      bool
}

func (r rowGuest) row(fault string, begin func(*world, *guest)) singleFault {
	part, find := "VM", (*world).plainGuest
	if r.cluster.containers {
		part = "container"
	}
	if r.ha {
		part, find = "HA "+part, (*world).haGuest
	}
	return singleFault{part: part, fault: fault, cluster: r.cluster, begin: func(w *world) { begin(w, find(w)) }}
}

func (r rowGuest) crashes() singleFault {
	return r.row("crashes", func(w *world, g *guest) { w.endProcess(g, false) })
}

func (r rowGuest) crashesTwice() singleFault {
	const pause = 3 * time.Minute
	f := r.row("crashes twice in a day", func(w *world, g *guest) {
		w.endProcess(g, false)
		w.after(pause, func() { w.endProcess(g, false) })
	})
	f.onset = pause
	return f
}

func (r rowGuest) isKilled() singleFault {
	return r.row("is killed for lack of memory", func(w *world, g *guest) { w.endProcess(g, true) })
}

func (r rowGuest) doesNotStart() singleFault {
	f := r.row(string(failsAtBoot), func(w *world, g *guest) {
		g.broken = true
		w.rebootFaultyNode()
	})
	f.onset = rebootTime
	return f
}

func (r rowGuest) isHalted() singleFault {
	return r.row("is halted by an I/O error", func(w *world, g *guest) { w.halt(event{lasts: never}, g, "io-error") })
}

func (r rowGuest) isNotSaved() singleFault {
	r.cluster.backsUp = true
	return r.row("has a backup that fails", func(w *world, g *guest) { w.endBackup(g, "job errors") })
}

func (r rowGuest) isNotMoved() singleFault {
	return r.row("has a migration that fails", func(w *world, g *guest) { w.migrateWith(g, &g.cannotMove, func(bool) {}) })
}

// endBackup adds the backup task of one guest.
func (w *world) endBackup(g *guest, status string) {
	w.note("the backup of %s ends: %s", g.id(), status)
	log := fmt.Sprintf("INFO: starting new backup job: vzdump %d --storage nas\nINFO: Starting Backup of VM %[1]d (%s)\n", g.vmid, g.kind)
	if status == "OK" {
		log += fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:05)\n", g.vmid)
	} else {
		log += fmt.Sprintf("ERROR: Backup of VM %d failed - job failed with err -5 - Input/output error\n", g.vmid)
	}

	w.endTask(g.node, "vzdump", g, status)
	g.node.tasks[len(g.node.tasks)-1].log = log
}

func (w *world) endProcess(g *guest, killed bool) {
	w.note("%s %s crashes", g.id(), g.name)
	g.alwaysKilled = killed
	g.neverKilled = !killed
	g.running = false
	g.diedAt = w.now
	g.crashes++
}

// repairRow does what a person does after the message.
func (w *world) repairRow() {
	for _, n := range w.nodes {
		w.repairUnit(n)
	}
	w.qdeviceOff = false
	w.conditions = slices.DeleteFunc(w.conditions, func(s subject) bool { return s.kind == storageAway })
	w.changes++

	if slices.ContainsFunc(w.faultyNode().tasks, func(t task) bool { return t.kind == "vzdump" }) {
		w.endBackup(w.plainGuest(), "OK")
	}
	for _, g := range w.guests {
		g.broken = false
		g.halted = ""
		w.startByHand(g)
	}
}
