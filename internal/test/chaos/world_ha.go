package chaos

import (
	"slices"
	"time"
)

// The HA manager follows Manager.pm, NodeStatus.pm and LRM.pm of pve-ha-manager, with one restart and one relocation for each guest.
const (
	haRound    = 10 * time.Second
	fenceDelay = 60 * time.Second
	lockLasts  = 120 * time.Second
)

func (w *world) stepHA() {
	for _, n := range w.nodes {
		w.stepLRM(n) // it writes its status also if HA was never used
	}
	if w.master == nil {
		return
	}
	worked := w.masterWorks
	w.masterWorks = w.electMaster()
	if !w.masterWorks {
		return
	}
	if !worked {
		for _, n := range w.nodes {
			n.onlineForHAAt = w.now // a master that starts gives each node the whole delay
		}
	}
	w.masterWroteAt = w.now
	if w.now%haRound != 0 {
		return
	}
	for _, n := range w.nodes {
		w.manageNode(n)
	}
	for _, g := range w.guests {
		if g.ha {
			w.manageGuest(g)
		}
	}
}

// isDisarmed returns whether HA has carried out the command to disarm. It ends each fence, recovery and migration first.
func (w *world) isDisarmed() bool {
	isBusy := func(g *guest) bool {
		return slices.Contains([]string{"fence", "recovery", "migrate", "relocate"}, g.haState)
	}
	return w.has(disarmed) && !slices.ContainsFunc(w.guests, isBusy)
}

// wakeHA gives a cluster without HA guests a master, as each command to the manager does.
func (w *world) wakeHA() {
	if writers := where(w.nodes, w.writes); w.master == nil && writers != nil {
		w.master = writers[0]
		w.masterWroteAt = w.now
	}
}

// writes returns whether a node can write to the cluster file system.
func (w *world) writes(n *node) bool { return w.hasQuorum(n) && n.reachable() && n.serves(unitPmxcfs) }

func (w *world) canBeMaster(n *node) bool { return w.writes(n) && n.serves(unitCRM, unitWatchdog) }

// lockHasExpired returns whether a lock of pmxcfs is free. Its time begins again when the nodes of a new ring compare their data.
func (w *world) lockHasExpired(renewedAt time.Duration) bool {
	return renewedAt == longAgo || w.now-max(renewedAt, w.filesSyncedAt) >= lockLasts
}

func (w *world) electMaster() bool {
	if w.has(managerDead, noMaster) {
		return false
	}
	if w.canBeMaster(w.master) && w.master.bootedAt <= w.masterWroteAt {
		return true
	}
	candidates := where(w.nodes, w.canBeMaster)
	if len(candidates) == 0 || !w.master.leaving && !w.lockHasExpired(w.masterWroteAt) {
		return false
	}
	w.master = candidates[0]
	for _, n := range w.nodes {
		n.onlineForHAAt = w.now // also if it takes over at once
	}
	return true
}

func (w *world) stepLRM(n *node) {
	n.lrmWrites = w.writes(n) && !w.hasOn(n, agentDead) && n.agentRuns()
	if !n.lrmWrites {
		return
	}
	n.lrmWroteAt = w.now
	switch {
	case n.maintenance:
		n.lrmMode = "maintenance"
	case n.lrmMode == "restart" && n.planned && w.now-n.bootedAt >= guestsStart+3*tick:
	case w.isDisarmed():
		n.lrmMode = "disarm"
	default:
		n.lrmMode = "active"
	}
	guests := where(w.guests, func(g *guest) bool { return g.ha && g.node == n })
	if n.haState == "fence" || n.lrmMode == "restart" || n.lrmMode == "disarm" {
		n.lrmLock = false
		return
	}
	if slices.ContainsFunc(guests, func(g *guest) bool { return g.haState != "stopped" && g.haState != "freeze" }) {
		n.lrmLock = true
	} else if n.maintenance {
		n.lrmLock = false
	}
	if !n.lrmLock {
		return
	}
	n.lockRenewedAt = w.now
	for _, g := range guests {
		if !g.busy && w.now%haRound != 0 && n.startedGuests {
			w.serve(g)
		}
	}
}

// serve does what the manager wants for a guest.
func (w *world) serve(g *guest) {
	switch g.haState {
	case "started":
		if !g.running && g.failedHere < 2 && g.lock == "" {
			w.start(g)
		}
	case "request_stop":
		w.shutDown(g)
		g.haState = "stopped"
	case "migrate", "relocate":
		w.migrate(g, g.haTarget, func(bool) {
			if g.haState == "migrate" || g.haState == "relocate" {
				g.haState = "started"
			}
			g.haTarget = nil
		})
	}
}

func (w *world) manageNode(n *node) {
	if n.online() {
		n.onlineForHAAt = w.now
	}
	switch {
	case n.haState == "fence":
		if !w.lockHasExpired(n.lockRenewedAt) || w.hasOn(n, lockStuck) {
			return
		}
		n.haState = "unknown"
		for _, g := range w.guestsOn(n) {
			if g.haState == "fence" {
				g.haState = "recovery"
				g.wasFenced = true
			}
		}
	case n.online() && n.lrmMode == "maintenance":
		n.haState = "maintenance"
	case n.online():
		n.haState = "online"
	case n.haState == "unknown" && !n.member:
		n.haState = "gone"
	case n.haState == "online":
		n.haState = "unknown"
	}
}

// nodeFor returns the online node with the fewest HA guests, other than that of g. It is nil if there is none.
func (w *world) nodeFor(g *guest) (best *node) {
	load := func(n *node) int {
		return len(where(w.guests, func(g *guest) bool { return g.ha && g.haState != "stopped" && (g.node == n || g.haTarget == n) }))
	}
	for _, n := range w.nodes {
		if n != g.node && n.haState == "online" && n.online() && !w.hasFor(g, pinned) && (best == nil || load(n) < load(best)) {
			best = n
		}
	}
	return best
}

func (g *guest) moveTo(n *node) {
	g.haTarget = n
	g.haState = "migrate"
	if g.kind == "lxc" || !g.running {
		g.haState = "relocate"
	}
}

func (w *world) manageGuest(g *guest) {
	n := g.node
	switch g.haState {
	case "fence":
	case "error":
		if g.haRequested == "disabled" {
			g.haState = "stopped"
		}
	case "recovery":
		w.recoverGuest(g)
	case "freeze":
		if n.lrmMode == "active" && !w.isDisarmed() {
			g.haState = "started"
			if g.haRequested != "started" {
				g.haState = "request_stop"
			}
		}
	default:
		switch {
		case (n.lrmMode == "restart" || w.isDisarmed()) && g.haTarget == nil:
			g.haState = "freeze"
		case !n.online() && w.now-n.onlineForHAAt >= fenceDelay && g.haState != "stopped":
			g.haState = "fence"
			n.haState = "fence"
		case g.haState == "stopped" && g.haRequested == "started":
			g.haState = "started"
		case g.haState == "started" && n.online():
			w.manageStarted(g)
		}
	}
}

func (w *world) recoverGuest(g *guest) {
	to := w.nodeFor(g)
	if g.node.haState == "online" {
		to = g.node
	}
	if to == nil {
		return
	}
	g.node = to
	g.reported = false
	g.haState = "started"
	g.haTarget = nil
	g.failedHere = 0
}

func (w *world) manageStarted(g *guest) {
	var to *node
	if g.failedHere >= 2 || g.node.haState == "maintenance" { // the search is slow with many guests
		to = w.nodeFor(g)
	}
	switch {
	case g.haRequested != "started":
		g.haState = "request_stop"
	case g.failedHere >= 2 && (g.failedNodes > 0 || to == nil):
		g.haState = "error"
	case g.failedHere >= 2:
		g.failedNodes++
		g.moveTo(to)
	case g.busy || g.lock != "":
	case g.node.haState == "maintenance" && to != nil:
		g.haHome = g.node
		g.moveTo(to)
	case g.haHome != nil && g.haHome.haState == "online" && g.haHome.online():
		if g.haHome != g.node {
			g.moveTo(g.haHome)
		}
		g.haHome = nil
	}
}
