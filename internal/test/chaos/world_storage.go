package chaos

import "time"

// Each guest has its disk in Ceph. A cluster without Ceph has one shared storage on NFS.

// startWaits is the time for which the start of a guest waits for its storage.
const startWaits = time.Minute

func (w *world) guestStorage() (name, kind string) {
	if w.ceph == nil {
		return "nas", "nfs"
	}
	return "rbd", "rbd"
}

// reachesCeph returns whether the daemons and the clients on a node can talk to those on other nodes. At their start they
// need ceph.conf, which is in /etc/pve.
func (w *world) reachesCeph(n *node) bool {
	return w.onCephNetwork(n) && !w.hasOn(n, firewalled) && !n.bootedWithout(unitPmxcfs)
}

// disksWork returns whether the guests that run on a node can read and write.
func (w *world) disksWork(n *node) bool {
	if w.ceph == nil {
		return !w.has(storageAway)
	}
	return w.reachesCeph(n) && !w.ceph.blocked() && !w.has(cephPaused, osdFull, poolFull)
}

// canStart returns whether a guest can open its disk on a node. For that it needs the monitors.
func (w *world) canStart(n *node) bool { return w.disksWork(n) && (w.ceph == nil || w.ceph.answers) }

func (w *world) start(g *guest) {
	n, deadline := g.node, w.now+startWaits
	g.busy = true
	var try func()
	try = func() {
		if g.node == n && !g.running && !w.canStart(n) && w.now < deadline {
			w.afterOn(n, tick, try)
			return
		}
		g.busy = false
		g.excused = false
		g.waits = false
		switch {
		case g.node != n || g.running:
		case g.broken:
			w.failStart(g, "start failed: QEMU exited with code 1")
		case !w.canStart(n):
			w.failStart(g, "start failed: got timeout")
			w.when(func() bool { return w.canStart(g.node) }, func() { w.after(8*time.Minute, func() { w.startByHand(g) }) })
		default:
			w.endTask(n, g.taskPrefix()+"start", g, "OK")
			w.run(g)
		}
	}
	w.afterOn(n, tick, try)
}

func (w *world) failStart(g *guest, status string) {
	g.failedHere++
	g.startHasFailed = true
	w.endTask(g.node, g.taskPrefix()+"start", g, status)
}
