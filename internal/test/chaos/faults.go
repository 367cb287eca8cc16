package chaos

import (
	"slices"
	"time"
)

func anyNode(*node) bool { return true }

func (w *world) powerLoss(e event) {
	if n := w.pickNode(e, anyNode); n != nil {
		w.cutPower(n, e.lasts)
	}
}

func (w *world) cutPower(n *node, lasts time.Duration) {
	w.note("%s loses power", n.name)
	w.crash(n)
	n.unpowered = true
	w.repairAfter(lasts, func() bool { return n.member }, func() {
		n.unpowered = false
		w.bootLater(n)
	})
}

func (w *world) masterPowerLoss(e event) {
	if w.master != nil && w.master.on {
		w.cutPower(w.master, e.lasts)
	}
}

// blackout takes the power from all nodes, or from all but one. They do not come back at the same time.
func (w *world) blackout(e event) {
	for i, n := range where(w.members(), func(n *node) bool { return n.on }) {
		if i > 0 || e.pick%2 == 0 {
			w.cutPower(n, e.lasts+time.Duration(i*(e.pick%7))*tick)
		}
	}
}

// removable returns whether a node can leave the cluster without a change of the monitors.
func (w *world) removable(n *node) bool {
	return len(w.members()) > 2 && (w.ceph == nil || n.id > len(w.ceph.mons))
}

// deadForGood loses a node. Later somebody moves its guests, and removes it.
func (w *world) deadForGood(e event) {
	n := w.pickNode(e, w.removable)
	if n == nil {
		return
	}
	w.cutPower(n, never)
	ready := func() bool {
		return w.quorate && w.removable(n) && n.haState != "fence" && !slices.ContainsFunc(w.guestsOn(n), func(g *guest) bool { return g.ha })
	}
	w.after(e.lasts+5*time.Minute, func() {
		w.when(ready, func() {
			to := w.ring()[0]
			for _, g := range w.guestsOn(n) {
				g.node = to
				g.reported = false
				g.waits = false
				if g.wanted || g.onBoot {
					g.excused = !g.wanted
					g.wanted = true
					w.start(g)
				}
			}
			w.remove(n)
		})
	})
}

func (w *world) remove(n *node) {
	w.note("%s is removed from the cluster", n.name)
	n.member = false
	w.configVersion++
	w.after(time.Minute, w.installPagers)
	if w.ceph == nil {
		return
	}
	for _, o := range w.ceph.osds {
		if o.node == n {
			o.destroyed = true
			o.up = false
			o.in = false
		}
	}
}

func (w *world) rebootHangs(e event) {
	n := w.pickNode(e, w.mayGoDown)
	if n == nil {
		return
	}
	w.note("%s reboots, and hangs in its firmware", n.name)
	w.powerDown(n, func() {
		n.overdue = true
		w.after(e.lasts+10*time.Minute, func() { w.bootLater(n) })
	})
}

func (w *world) lossInMaintenance(e event) {
	n := w.pickNode(e, w.mayGoDown)
	if n == nil {
		return
	}
	w.note("maintenance mode begins on %s, whose guests without HA stay", n.name)
	n.maintenance = true
	w.wakeHA()
	w.afterOn(n, time.Duration(1+e.pick%30)*tick, func() { w.cutPower(n, e.lasts) })
	w.repairAfter(e.lasts+10*time.Minute, func() bool { return false }, func() { n.maintenance = false }) // the mode is no fault
}

// corosyncCrash ends corosync. In one of four cases it leaves in good order, as in a restart that fails. Some of these nodes die right after.
func (w *world) corosyncCrash(e event) {
	n := w.pickNode(e, (*node).reachable)
	switch {
	case n == nil:
	case e.pick%8 == 7 && w.shape.setup == onNodes && !n.planned:
		w.lossAfterCorosyncStop(e)
	case e.pick%4 == 3 && n.exporterRuns && !n.planned:
		w.stopCorosync(e, n)
	default:
		w.hold(e, &n.corosyncOff, "corosync has crashed on "+n.name)
	}
}

func (w *world) stopCorosync(e event, n *node) {
	n.leaving = true
	n.corosyncStoppedAt = w.now
	w.afterOn(n, 2*tick, func() { n.leaving = false })
	w.hold(e, &n.corosyncOff, "corosync has stopped on "+n.name)
}

// lossAfterCorosyncStop lets a node die with its guests, right after it has left the cluster in good order.
func (w *world) lossAfterCorosyncStop(e event) {
	if n := w.pickNode(e, (*node).reachable); n != nil {
		w.stopCorosync(e, n)
		w.afterOn(n, 3*tick, func() { w.cutPower(n, e.lasts) })
	}
}

func hasGoodLinks(n *node) bool { return !n.linkOff && !n.flapping && !n.unplugged }

// countLinkDown counts that a link of a node goes down, on both ends.
func (w *world) countLinkDown(n *node, link int) {
	for _, peer := range w.nodes {
		if peer != n && talks(n, peer) && !peer.linkOff {
			peer.linkDowns[link][n.id-1]++
			n.linkDowns[link][peer.id-1]++
		}
	}
}

// pickForLinkFault returns no node while a management cable is pulled: two nodes would have no link, and reach the same others.
func (w *world) pickForLinkFault(e event) *node {
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.unplugged }) {
		return nil
	}
	return w.pickNode(e, hasGoodLinks)
}

func (w *world) linkDown(e event) {
	if n := w.pickForLinkFault(e); n != nil {
		w.countLinkDown(n, 1)
		w.hold(e, &n.linkOff, "link 1 of "+n.name+" is down")
	}
}

func (w *world) linkFlaps(e event) {
	n := w.pickForLinkFault(e)
	if n == nil {
		return
	}
	const period = 25 * time.Second
	e.lasts = min(max(e.lasts.Truncate(period), 5*period), 30*period)
	w.hold(e, &n.flapping, "link 1 of "+n.name+" flaps")
	for d := time.Duration(0); d < e.lasts; d += period {
		w.after(d, func() {
			w.countLinkDown(n, 1)
			n.linkOff = true
		})
		w.after(d+2*tick, func() { n.linkOff = false })
	}
}

func (w *world) qdeviceDown(e event) {
	if !w.qdeviceOff {
		w.hold(e, &w.qdeviceOff, "the quorum device is down")
	}
}

func (w *world) daemonFails(e event, all []*daemon) {
	if d := picked(e, all, func(d *daemon) bool { return d.runs && !d.failed }); d != nil {
		w.hold(e, &d.failed, d.name+" on "+d.node.name+" has failed")
	}
}

func (w *world) osdFails(e event) { w.daemonFails(e, w.ceph.osds) }
func (w *world) monFails(e event) { w.daemonFails(e, w.ceph.mons) }
func (w *world) mgrFails(e event) { w.daemonFails(e, w.ceph.mgrs) }

// canCrash is false for a guest that HA is about to stop.
func (g *guest) canCrash() bool { return g.works() && g.wanted }

func (w *world) guestCrash(e event) {
	if g := w.pickGuest(e, (*guest).canCrash); g != nil {
		w.note("%s %s crashes", g.id(), g.name)
		g.running = false
		g.diedAt = w.now
		g.crashes++
		if e.pick%7 == 6 && !g.ha {
			w.note("%s keeps the lock of a task that has died", g.id())
			g.lock = "snapshot"
			w.afterOn(g.node, e.lasts, func() { g.lock = "" })
		}
		w.repairAfter(e.lasts, func() bool { return !g.running }, func() { w.startByHand(g) })
	}
}

// startByHand starts a guest that should run, as soon as that is possible.
func (w *world) startByHand(g *guest) {
	w.when(func() bool { return w.writes(g.node) && !g.node.planned && !g.busy && g.lock == "" }, func() {
		switch {
		case g.running || !g.wanted:
		case !g.ha:
			w.note("%s is started by hand", g.id())
			w.start(g)
		case g.haState == "error" && g.haRequested != "disabled":
			w.note("%s is disabled and started again", g.id())
			g.haRequested = "disabled"
			w.when(func() bool { return g.haState != "error" }, func() {
				g.haRequested = "started"
				g.failedHere = 0
				g.failedNodes = 0
			})
		}
	})
}

// startFails lets each start of a guest fail. In half of the cases, the guest crashes too.
func (w *world) startFails(e event) {
	g := w.pickGuest(e, func(g *guest) bool { return g.canCrash() && !g.broken })
	if g == nil {
		return
	}
	e.lasts += 5 * time.Minute
	w.hold(e, &g.broken, g.id()+" "+g.name+" cannot start")
	w.after(e.lasts, func() { w.startByHand(g) })
	if e.pick%2 == 0 {
		w.note("%s crashes", g.id())
		g.running = false
	}
}

func isWorkingVM(g *guest) bool { return g.works() && g.kind == "qemu" && g.haTarget == nil }

func (w *world) halt(e event, g *guest, status string) {
	w.note("QEMU halts %s %s: %s", g.id(), g.name, status)
	g.halted = status
	g.haltedAt = w.now
	w.afterOn(g.node, e.lasts, func() {
		w.note("%s is resumed", g.id())
		if g.halted == pausedByMigration {
			w.stamp(g.node, stamp{guest: g, arrived: true, at: w.now})
		}
		g.halted = ""
	})
}

func (w *world) ioError(e event) {
	if g := w.pickGuest(e, isWorkingVM); g != nil {
		w.halt(e, g, "io-error")
	}
}

func (w *world) exporterDown(e event) {
	if n := w.pickNode(e, func(n *node) bool { return n.exporterRuns }); n != nil {
		w.hold(e, &n.exporterOff, "the exporter on "+n.name+" is down")
	}
}

func (w *world) apiDown(e event) {
	if n := w.pickNode(e, func(n *node) bool { return !n.apiOff }); n != nil {
		w.hold(e, &n.apiOff, "pveproxy on "+n.name+" is down")
	}
}
