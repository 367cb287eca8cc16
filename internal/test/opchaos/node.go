package opchaos

import (
	"maps"
	"slices"
	"time"
)

// A node is one machine.
type node struct {
	id       int // from 1
	name     string
	bootTime time.Duration // from power-on until sshd runs

	powered  bool
	broken   bool // it does not boot
	crashed  bool // from a crash until it is a member again
	stopping bool // systemd shuts it down
	reboots  bool // from `systemctl reboot` until it is a member again
	bootedAt time.Duration
	boots    int
	haltedBy actor // before its last boot; "" if it has lost power

	ssh, pmxcfs, api bool // these daemons run
	member           bool // for corosync on the other nodes
	memberSince      time.Duration
	quorateSince     time.Duration
	stopped          map[string]bool // services of Proxmox VE that a command has stopped
	reportedAt       time.Duration   // by pvestatd

	files    map[string]string        // outside of /etc/pve
	written  map[string]time.Duration // when these files were last written
	staleCFS map[string]string        // /etc/pve as it was when the node lost quorum; nil with quorum
	units    map[string]*unit
	packages

	lrm      *lrm
	crm      *crm
	watchdog map[string]time.Duration // last update, by client of watchdog-mux

	// Faults.
	apiFault     apiFault
	sshDown      bool
	remounts     bool // pmxcfs restarts
	slowPowerOff time.Duration
}

// Times of corosync and of the watchdog.
const (
	joinTime        = 4 * time.Second
	tokenTimeout    = 8 * time.Second
	watchdogTimeout = 60 * time.Second
)

func (w *world) node(name string) *node {
	return find(w.nodes, func(n *node) bool { return n.name == name })
}

// hasQuorum reports whether the members are a majority.
func (w *world) hasQuorum() bool {
	return 2*count(w.nodes, func(n *node) bool { return n.member }) > len(w.nodes)
}

func (w *world) quorate(n *node) bool { return n.pmxcfs && n.member && w.hasQuorum() }

// setMember changes the membership of corosync. A node that loses quorum keeps the files that it has.
func (w *world) setMember(n *node, member bool) {
	had := w.hasQuorum()
	n.member = member
	n.reboots = n.reboots && !member
	n.crashed = n.crashed && !member
	n.memberSince = w.now
	for _, o := range w.nodes {
		switch {
		case w.quorate(o) && o.staleCFS != nil:
			o.staleCFS = nil
			o.quorateSince = w.now
		case !w.quorate(o) && o.staleCFS == nil:
			o.staleCFS = maps.Clone(w.cfs.files)
		}
	}
	if has := w.hasQuorum(); has != had {
		w.note("quorum: %t", has)
		if !has {
			rebooting := count(w.nodes, func(o *node) bool { return o.reboots })
			w.crashCostsQuorum = slices.ContainsFunc(w.nodes, func(o *node) bool { return o.crashed })
			w.rebootCostsQuorum = w.rebootCostsQuorum || rebooting == 1 && w.crashCostsQuorum
		}
	}
}

// lacksQuorumAfterCrash reports whether a crash has ended the quorum, and the watchdog of a node can still expire because of that.
func (w *world) lacksQuorumAfterCrash(n *node) bool {
	return w.crashCostsQuorum && (!w.quorate(n) || w.now-n.quorateSince <= watchdogTimeout)
}

// powerOn boots a node that is off.
func (w *world) powerOn(n *node) {
	if n.powered || n.broken || !w.ups.output {
		return
	}
	w.note("%s: power on", n.name)
	n.powered = true
	n.boots++
	n.bootedAt = w.now
	w.nodeChanged()
	n.kernel = n.kernels[len(n.kernels)-1]
	w.spawn(n, func(a *activity) {
		a.sleep(n.bootTime)
		w.boot(a, n)
	})
}

// boot starts the services in the order of their units.
func (w *world) boot(a *activity, n *node) {
	w.closeTasks(n)
	if _, prepared := n.files[shutdownDropIn]; !prepared && n.haltedBy != byQuorate {
		for _, g := range w.guests {
			g.dueAtBoot = g.dueAtBoot || g.node == n && g.onBoot && !g.ha
		}
	}
	n.ssh = true
	a.sleep(3 * time.Second)
	n.pmxcfs = true
	a.sleep(joinTime)
	w.setMember(n, true)
	w.ceph.startDaemons(n)
	a.sleep(6 * time.Second)
	n.api = true
	w.startCRM(n)
	w.startLRM(n)
	w.startUpsmon(n)
	w.startEnabledUnits(n)
}

// halt is `systemctl poweroff` or `systemctl reboot`. The units stop in the reverse order of their start.
func (w *world) halt(n *node, reboot bool, by actor) {
	if n.stopping || !n.powered {
		return
	}
	n.stopping = true
	n.reboots = reboot
	verb := "poweroff"
	if reboot {
		verb = "reboot"
	}
	w.note("%s: systemctl %s", n.name, verb)
	w.spawn(n, func(a *activity) {
		a.sleep(time.Second)
		w.stopUnits(a, n)
		w.stopLRM(a, n, verb)
		w.stopCRM(a, n)
		n.api = false
		a.sleep(2 * time.Second)
		n.ssh = false
		w.killGuests(n, killedByHalt)
		w.killTasks(n)
		w.ceph.stopDaemons(n, true)
		a.sleep(3 * time.Second)
		n.pmxcfs = false
		w.setMember(n, false)
		a.sleep(5*time.Second + n.slowPowerOff)
		w.ups.hostHalts(n, reboot)
		w.powerOff(n, killedByHalt)
		n.haltedBy = by
		if reboot {
			w.after(nil, time.Second, func() { w.powerOn(n) })
		}
	})
}

// powerOff ends everything on a node at once.
func (w *world) powerOff(n *node, cause killCause) {
	if !n.powered {
		return
	}
	w.note("%s: off (%s)", n.name, cause)
	w.killGuests(n, cause)
	w.killTasks(n)
	for _, p := range w.processes {
		if p.node == n {
			p.kill()
		}
	}
	for _, a := range w.activities {
		if a.node == n {
			a.kill()
		}
	}
	w.ceph.stopDaemons(n, false)
	n.powered, n.stopping, n.ssh, n.pmxcfs, n.api = false, false, false, false, false
	n.lrm, n.crm = nil, nil
	n.haltedBy = ""
	n.upgrading = false
	clear(n.stopped)
	clear(n.units)
	clear(n.written)
	clear(n.watchdog)
	maps.DeleteFunc(n.files, func(name, _ string) bool { return isBelow(name, "/run") })
	w.nodeChanged()
	if n.member {
		n.staleCFS = maps.Clone(w.filesOf(n))
		w.after(nil, tokenTimeout, func() { w.setMember(n, false) })
	}
}

// schedules reports whether pvescheduler runs. At a boot, it starts after the guests. The unit of a shutdown delays it too.
func (w *world) schedules(n *node) bool {
	_, delayed := n.files[shutdownDropIn]
	delayed = delayed && w.now-n.bootedAt < n.bootTime+5*time.Minute
	return n.api && !n.stopping && !n.stopped["pvescheduler"] && n.units[guestsUnit].state == active && !delayed
}

// tickNode plays pvestatd and the watchdog.
func (w *world) tickNode(n *node) {
	if n.api && !n.stopped["pvestatd"] && w.now-n.reportedAt >= 10*time.Second {
		n.reportedAt = w.now
		for _, g := range w.guests {
			if g.node == n {
				g.reported = g.qemuStatus()
			}
		}
	}
	for _, client := range []string{"lrm", "crm"} {
		if updated, open := n.watchdog[client]; open && w.now-updated > watchdogTimeout {
			if w.crashes > 0 {
				w.ups.nodeFails(n)
			}
			w.powerOff(n, killedByWatchdog)
			w.powerOn(n)
		}
	}
}

func find[T any](all []*T, is func(*T) bool) *T {
	if i := slices.IndexFunc(all, is); i >= 0 {
		return all[i]
	}
	return nil
}

func count[T any](all []T, is func(T) bool) (n int) {
	for _, one := range all {
		if is(one) {
			n++
		}
	}
	return n
}
