package opchaos

import (
	"errors"
	"slices"
	"time"
)

// An action is what an event does. do returns when the fault is repaired.
type action struct {
	name       string
	weight     int
	longest    time.Duration
	early      bool     // it begins in the first minute
	operations []string // in which it happens; nil for all
	do         func(*world, *activity, event)
}

func actions() []action {
	const short, long = 2 * time.Minute, 15 * time.Minute
	typed := []string{opShutdown, opMaintenance, opRolling}
	moves := []string{opMaintenance, opRolling}
	return []action{
		{name: "power-cut", weight: 4, longest: 10 * time.Minute, do: powerCut},
		{name: "power-cut", weight: 4, longest: 5 * time.Minute, operations: []string{""}, do: powerCut},
		{name: "power-cut-old-battery", weight: 1, longest: long, do: oldBattery},
		{name: "battery-dies", weight: 1, longest: short, do: batteryDies},

		{name: "node-crashes", weight: 3, longest: 10 * time.Minute, do: nodeCrashes},
		{name: "node-dies", weight: 1, longest: short, do: nodeDies},
		{name: "node-stays-off", weight: 2, longest: 30 * time.Minute, early: true, do: nodeStaysOff},
		{name: "node-never-boots", weight: 1, longest: short, early: true, do: nodeNeverBoots},
		{name: "node-hangs-at-poweroff", weight: 1, longest: 3 * time.Minute, early: true, do: func(w *world, _ *activity, e event) {
			w.pickNode(e).slowPowerOff = e.lasts
		}},

		{name: "api-refuses", weight: 2, longest: 10 * time.Minute, do: breakAPI(apiRefuses)},
		{name: "api-hangs", weight: 1, longest: 5 * time.Minute, do: breakAPI(apiHangs)},
		{name: "api-fails-sometimes", weight: 2, longest: 10 * time.Minute, do: breakAPI(apiFailsSometimes)},
		{name: "ssh-refuses", weight: 1, longest: 5 * time.Minute, do: func(w *world, a *activity, e event) {
			w.during(a, e, w.pickNode(e).name, &w.pickNode(e).sshDown)
		}},
		{name: pmxcfsRestarts, do: armRestart}, // newRestarts chooses it
		{name: "monitors-fail", weight: 1, longest: long, do: monitorsFail},
		{name: "osd-fails", weight: 1, longest: long, do: func(w *world, a *activity, e event) {
			if h := w.ceph.host(w.pickNode(e)); h != nil {
				w.cephFaults++
				w.during(a, e, h.node.name, &h.osdBroken)
			}
		}},

		{name: "guest-is-slow", weight: 3, longest: 170 * time.Second, early: true, do: withGuest(func(_ *world, _ *activity, e event, g *guest) {
			g.stopTime = e.lasts
		})},
		{name: "guest-hangs", weight: 3, longest: short, early: true, do: withGuest(func(_ *world, _ *activity, _ event, g *guest) {
			g.stopTime = never
		})},
		{name: "guest-cannot-start", weight: 1, longest: short, early: true, do: withGuest(func(_ *world, _ *activity, _ event, g *guest) {
			g.cannotStart = true
		})},
		{name: "migration-fails", weight: 3, longest: 40 * time.Minute, operations: moves, do: withGuest(func(w *world, a *activity, e event, g *guest) {
			w.during(a, e, g.sid(), &g.cannotMigrate)
		})},
		{name: "backup", weight: 3, longest: long, do: withGuest(func(w *world, a *activity, e event, g *guest) {
			if w.schedules(g.node) {
				w.backUp(g, e.lasts)
				a.sleep(e.lasts)
			}
		})},

		{name: "repository-fails", weight: 2, longest: long, operations: []string{opRolling}, do: func(w *world, a *activity, e event) {
			w.during(a, e, w.pickNode(e).name, &w.pickNode(e).repositoryFails)
		}},
		{name: "upgrade-fails", weight: 2, longest: long, operations: []string{opRolling}, do: func(w *world, a *activity, e event) {
			w.during(a, e, w.pickNode(e).name, &w.pickNode(e).upgradeFails)
		}},

		{name: "process-crashes", weight: 4, longest: short, do: processCrashes},
		{name: "quorate-is-removed", weight: 2, longest: short, operations: []string{opShutdown}, do: removeProgram},
		{name: "ctrl-c", weight: 3, longest: short, operations: typed, do: signalTerminal(errCtrlC)},
		{name: "terminal-closes", weight: 2, longest: short, operations: typed, do: signalTerminal(errTerminated)},
		{name: "undo", weight: 6, longest: short, operations: []string{opShutdown}, do: func(w *world, a *activity, _ event) {
			if w.wantsOff && w.ups.mains() {
				w.person.undo(a)
			}
		}},
	}
}

// play waits for the time of an event, and carries it out.
func (w *world) play(a *activity, e event) {
	if e.afterBoot {
		a.until(w.booted)
	}
	w.pendingEvents++
	a.sleep(e.at)
	if e.action != pmxcfsRestarts { // it waits for a command
		w.noteEvent(e)
	}
	all := actions()
	all[slices.IndexFunc(all, func(a action) bool { return a.name == e.action })].do(w, a, e)
	w.pendingEvents--
}

// noteEvent notes for the replay that an event happens now.
func (w *world) noteEvent(e event) {
	w.happened = append(w.happened, event{action: e.action, at: w.now - workBegins, lasts: e.lasts, pick: e.pick})
}

// booted reports whether a node has been switched on since the beginning.
func (w *world) booted() bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.boots > 0 })
}

func (w *world) pickNode(e event) *node { return w.nodes[e.pick%len(w.nodes)] }

// during sets a fault for the time of an event.
func (w *world) during(a *activity, e event, subject string, fault *bool) {
	w.note("FAULT %s: %s", e.action, subject)
	*fault = true
	a.sleep(e.lasts)
	*fault = false
	w.note("REPAIRED %s: %s", e.action, subject)
}

func withGuest(do func(*world, *activity, event, *guest)) func(*world, *activity, event) {
	return func(w *world, a *activity, e event) {
		if len(w.guests) > 0 {
			g := w.guests[e.pick%len(w.guests)]
			w.note("FAULT %s: %s", e.action, g.sid())
			do(w, a, e, g)
		}
	}
}

func powerCut(w *world, a *activity, e event) {
	u := w.ups
	if u.mains() {
		w.note("MAINS OFF, the battery lasts %s", u.charge.Truncate(time.Second))
		u.cutAt = w.now
	}
	u.cuts++
	a.sleep(e.lasts)
	if u.cuts--; u.mains() {
		w.note("MAINS ON")
	}
}

// oldBattery is a power cut in which the battery is low at once, or before the time that the shutdown was given.
func oldBattery(w *world, a *activity, e event) {
	w.ups.charge = min(w.ups.charge, lowCharge-time.Minute+time.Duration(e.pick%4*(e.pick%90))*time.Second)
	powerCut(w, a, e)
}

// batteryDies empties the battery without a warning.
func batteryDies(w *world, _ *activity, _ event) {
	if !w.ups.mains() && w.ups.output {
		w.note("FAULT battery-dies")
		w.ups.charge = 0
		w.ups.switchOff(killedByCrash)
	}
}

func (w *world) crash(n *node) {
	w.note("FAULT: %s crashes", n.name)
	if w.isReplay() {
		w.placeAsInOriginal(n)
	}
	for _, g := range w.guests {
		if at := (crashOf{n.id, w.now}); g.node == n && g.running {
			w.victims[at] = append(w.victims[at], g.vmid)
		}
	}

	n.crashed = true
	w.crashes++
	w.crashedAt = w.now
	w.ups.nodeFails(n)
	w.cephFaults++
	w.powerOff(n, killedByCrash)
}

func nodeCrashes(w *world, a *activity, e event) {
	if n := w.pickNode(e); n.powered && !n.broken {
		w.crash(n)
		w.keepOff(a, e, n)
	}
}

// keepOff keeps a node from booting, and switches it on after the repair.
func (w *world) keepOff(a *activity, e event, n *node) {
	boots := n.boots
	w.during(a, e, n.name, &n.broken)
	n.broken = n == w.dead
	if n.boots == boots {
		w.powerOn(n)
	}
}

func nodeStaysOff(w *world, a *activity, e event) {
	if n := w.pickNode(e); !n.broken {
		w.cephFaults++
		w.keepOff(a, e, n)
	}
}

// nodeNeverBoots breaks one node for good. A second one would end the quorum.
func nodeNeverBoots(w *world, _ *activity, e event) {
	if w.dead == nil {
		w.dead = w.pickNode(e)
		w.dead.broken = true
		w.cephFaults++
		w.note("FAULT: %s will never boot", w.dead.name)
	}
}

func nodeDies(w *world, a *activity, e event) {
	if w.dead == nil {
		nodeNeverBoots(w, a, e)
		w.crash(w.dead)
	}
}

func breakAPI(fault apiFault) func(*world, *activity, event) {
	return func(w *world, a *activity, e event) {
		n := w.pickNode(e)
		n.apiFault = fault
		w.during(a, e, n.name, new(bool))
		n.apiFault = apiWorks
	}
}

func monitorsFail(w *world, a *activity, e event) {
	if !w.shape.ceph {
		return
	}
	first, second := w.ceph.hosts[e.pick%3], w.ceph.hosts[(e.pick+1)%3]
	w.cephFaults++
	first.monBroken = true
	w.during(a, e, first.node.name+", "+second.node.name, &second.monBroken)
	first.monBroken = false
}

// processCrashes kills one of the processes of quorate.
func processCrashes(w *world, _ *activity, e event) {
	if all := w.running(); len(all) > 0 {
		p := all[e.pick%len(all)]
		w.note("FAULT: %s crashes", p)
		w.crashedAt = w.now
		p.kill()
	}
}

// removeProgram removes quorate from one node or from all, while they are off.
func removeProgram(w *world, a *activity, e event) {
	w.pendingEvents--
	a.until(func() bool { return !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.powered }) })
	w.pendingEvents++
	for _, n := range w.nodes {
		if e.pick%2 == 0 || n == w.pickNode(e) {
			w.note("FAULT %s: %s", e.action, n.name)
			delete(n.files, program)
		}
	}
}

func signalTerminal(signal error) func(*world, *activity, event) {
	return func(w *world, _ *activity, e event) {
		if p := w.person.terminal; p != nil && !p.ended {
			w.note("%s: %s", p, e.action)
			if p.args[0] == opShutdown && !errors.Is(signal, errCtrlC) { // the command ignores SIGHUP
				return
			}
			p.gotCtrlC = p.gotCtrlC || errors.Is(signal, errCtrlC)
			p.signal(signal)
		}
	}
}
