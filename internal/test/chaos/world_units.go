package chaos

import (
	"slices"
	"strings"
	"time"
)

// A unit is a service of a node, by its name in systemd. Only the table of single faults breaks units.
type unit string

const (
	unitCorosync  unit = "corosync"
	unitPmxcfs    unit = "pve-cluster"
	unitPvestatd  unit = "pvestatd"
	unitPveproxy  unit = "pveproxy"
	unitPvedaemon unit = "pvedaemon"
	unitScheduler unit = "pvescheduler"
	unitCRM       unit = "pve-ha-crm"
	unitLRM       unit = "pve-ha-lrm"
	unitWatchdog  unit = "watchdog-mux"
	unitTime      unit = "chrony"
	unitQDevice   unit = "corosync-qdevice"
	unitMon       unit = "ceph-mon"
	unitMgr       unit = "ceph-mgr"
	unitOSD       unit = "ceph-osd"
	unitMDS       unit = "ceph-mds"
)

// A failureMode is the way in which a unit is broken.
type failureMode string

const (
	unitDead    failureMode = "is dead" // it has crashed, and systemd does not restart it, or has given up
	unitHangs   failureMode = "hangs"   // as after SIGSTOP
	failsAtBoot failureMode = "does not start at boot"
)

// Troubles that only a broken unit causes.
const (
	statusStale     kind = "pvestatd reports nothing"
	serviceDown     kind = "service down"
	replicationLate kind = "replication late"
	clockSkew       kind = "clock skew"
	mdsDown         kind = "MDS down"
)

const (
	// deviceTimeout is the time after the last update by watchdog-mux at which the watchdog device resets the node.
	deviceTimeout = 10 * time.Second
	// skewTime is the time in which a clock without a time service drifts by the 50 ms that Ceph allows. Most real clocks need hours.
	skewTime = 10 * time.Minute
)

// A unitState is the broken unit of a node. A node has at most one.
type unitState struct {
	brokenUnit unit
	brokenHow  failureMode
	brokenAt   time.Duration

	statusExpired bool // the last status of pvestatd is too old
	clockIsWrong  bool
}

// serves returns whether none of the units is broken.
func (n *node) serves(units ...unit) bool { return !slices.Contains(units, n.brokenUnit) }

func (n *node) hangs(u unit) bool { return n.brokenUnit == u && n.brokenHow == unitHangs }

// lacks returns whether a unit has no process.
func (n *node) lacks(u unit) bool { return n.brokenUnit == u && n.brokenHow != unitHangs }

func (n *node) bootedWithout(u unit) bool { return n.brokenUnit == u && n.brokenHow == failsAtBoot }

// online returns whether Proxmox VE on the other nodes lists the node as online. A pmxcfs that hangs stays in its process group.
func (n *node) online() bool { return n.inRing && !n.lacks(unitPmxcfs) }

// sendsStatus returns whether pvestatd can publish the status of the node and its guests.
func (n *node) sendsStatus() bool { return n.serves(unitPvestatd, unitPmxcfs) }

// agentRuns returns whether the LRM works. It exits if it cannot open the socket of watchdog-mux.
func (n *node) agentRuns() bool { return n.serves(unitLRM) && !n.bootedWithout(unitWatchdog) }

// breakUnit breaks a unit of a running node, until the next boot or repairUnit.
func (w *world) breakUnit(n *node, u unit, how failureMode) {
	w.note("%s on %s %s", u, n.name, how)
	n.unitState = unitState{brokenUnit: u, brokenHow: how, brokenAt: w.now}
	n.corosyncOff = u == unitCorosync
	if d := w.brokenDaemon(n); d != nil {
		d.failed = true
	}

	if how != unitHangs {
		w.afterOn(n, tick, func() { w.logUnit(n, n.journal.Fail) }) // the journal of a new boot begins after this step
	}
	if how == failsAtBoot {
		w.bootWithoutUnit(n)
	} else {
		w.stopWatchdogUpdates(n)
	}
}

// repairUnit starts the broken unit of a node, if there is one, and the units that have failed with it.
func (w *world) repairUnit(n *node) {
	if n.brokenUnit == "" {
		return
	}

	w.note("%s on %s is started", n.brokenUnit, n.name)
	w.logUnit(n, n.journal.Started)
	if d := w.brokenDaemon(n); d != nil {
		d.failed = false
	}
	n.corosyncOff = false
	n.unitState = unitState{}
}

// logUnit writes a line about the broken unit into the journal, and about each unit that cannot start without it.
func (w *world) logUnit(n *node, log func(at time.Time, unit string)) {
	name := string(n.brokenUnit)
	switch n.brokenUnit {
	case unitOSD:
		name += "@" + strings.TrimPrefix(w.brokenDaemon(n).name, "osd.")
	case unitMon, unitMgr, unitMDS:
		name += "@" + n.name
	}

	log(w.clock(w.now), name+".service")
	if n.bootedWithout(unitPmxcfs) {
		for _, u := range []unit{unitPvestatd, unitCRM, unitLRM, unitScheduler} {
			log(w.clock(w.now), string(u)+".service")
		}
	}
	n.journal.changes++
}

// brokenDaemon returns the monitor, the manager or the first OSD of a node if that is its broken unit, and otherwise nil.
func (w *world) brokenDaemon(n *node) *daemon {
	var all []*daemon
	switch n.brokenUnit {
	case unitMon:
		all = w.ceph.mons
	case unitMgr:
		all = w.ceph.mgrs
	case unitOSD:
		all = w.ceph.osds
	}
	return picked(event{}, all, func(d *daemon) bool { return d.node == n })
}

// unstartedDaemonOf returns the Ceph daemon of a trouble if it did not start at boot, and otherwise nil. It is down since the shutdown.
func (w *world) unstartedDaemonOf(s subject) *daemon {
	for _, n := range where(w.nodes, func(n *node) bool { return n.brokenHow == failsAtBoot }) {
		isOfCluster := s.kind == monsAtRisk && n.lacks(unitMon) || s.kind == copyMissing && n.lacks(unitOSD)
		if d := w.brokenDaemon(n); d == s.daemon || isOfCluster {
			return d
		}
	}
	return nil
}

func (w *world) bootWithoutUnit(n *node) {
	if n.lacks(unitWatchdog) {
		w.afterOn(n, 2*tick, func() {
			n.lrmMode = "restart" // the LRM writes this mode when it exits, so its guests stay frozen
			n.lrmWroteAt = w.now
		})
	}

	// The reboot no longer excuses a guest after the time at which it should have started.
	w.afterOn(n, guestsStart+4*tick, func() {
		for _, g := range w.guestsOn(n) {
			g.excused = false
		}
	})
}

// stopWatchdogUpdates resets a node whose broken unit has the watchdog open, as in watchdog-mux.c. watchdog-mux itself always has.
func (w *world) stopWatchdogUpdates(n *node) {
	isAgent := n.brokenUnit == unitLRM && n.lrmLock
	isManager := n.brokenUnit == unitCRM && n == w.master
	resetAfter := func(message string) {
		w.log(n, "watchdog-mux", message)
		n.journal.updatesStopped = true
		w.afterOn(n, deviceTimeout, func() { w.resetByWatchdog(n) })
	}

	switch {
	case n.brokenUnit == unitWatchdog:
		n.journal.neverPanics = true
		w.afterOn(n, deviceTimeout, func() { w.resetByWatchdog(n) })
	case !isAgent && !isManager:
	case n.brokenHow == unitDead:
		resetAfter("client (PID 7) did not stop watchdog - disable watchdog updates")
	default:
		w.afterOn(n, watchdogTime, func() { resetAfter("client (PID 7) watchdog expired - disable watchdog updates") })
	}
}

func (w *world) stepUnits(n *node) {
	n.statusExpired = !n.sendsStatus() && w.now-n.statusSentAt > statusLasts
	n.clockIsWrong = !n.serves(unitTime) && w.now-n.brokenAt >= skewTime
	if n.on && n.sendsStatus() {
		n.statusSentAt = w.now
	}
}

func unitIsBroken(u unit) kind { return kind(u + " is broken") }

func (t *truth) observeUnits(n *node) {
	if !n.on || n.brokenUnit == "" {
		return
	}

	t.note(true, subject{kind: unitIsBroken(n.brokenUnit), node: n})
	t.addIf(!n.serves(unitPvestatd), subject{kind: statusStale, node: n})
	t.addIf(!n.serves(unitPveproxy, unitPvedaemon), subject{kind: apiDown, node: n})
	t.addIf(!n.agentRuns(), subject{kind: agentDead, node: n})
	t.addIf(!n.serves(unitCRM) && n == t.world.master, subject{kind: managerDead})
	t.addIf(!n.serves(unitQDevice), subject{kind: qdeviceDown})
	t.addIf(!n.serves(unitQDevice), subject{kind: votesAtRisk})
	t.addIf(!n.serves(unitScheduler), subject{kind: replicationLate, node: n})
	t.addIf(!n.serves(unitMDS), subject{kind: mdsDown, node: n})
	t.addIf(n.clockIsWrong, subject{kind: clockSkew, node: n})
	t.addIf(n.lacks(n.brokenUnit), subject{kind: serviceDown, node: n})
}
