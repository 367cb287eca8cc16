package opchaos

import (
	"slices"
	"strings"
)

// Checks for a guest that ran at the beginning, and is off in the end.
const (
	checkUndone  = "does not run"
	checkAbsence = "worse than without quorate"
	checkNamed   = "not named"
)

// crashInReboot is the code for a guest that nothing starts after a reset, which a crash has caused together with a planned reboot.
const crashInReboot = "a crash during a reboot"

// An offReason is why a guest may stay off. A run counts them.
type offReason string

const (
	offCannotRun offReason = "Quorate has stopped it, and it cannot start or its node never boots again"
	offAnyway    offReason = "it is off without Quorate too"
)

// guestsOff are the guests that ran at the beginning, and do not run now.
func (w *world) guestsOff() (off []*guest) {
	for _, g := range w.guests {
		if !g.off && !g.running {
			off = append(off, g)
		}
	}

	return off
}

// canNeverRun reports whether the plan keeps a guest off for good, whatever a program does.
func (w *world) canNeverRun(g *guest) bool {
	return g.cannotStart || g.node == w.dead && (!g.ha || g.pinned)
}

// checkGuestsOff checks the guests that are off in the end. Quorate must start those again that it is responsible for. Another
// one must be off without Quorate too. It must be called in the bubble of the sequence, after its end.
func (w *world) checkGuestsOff() {
	var replay *world
	for _, g := range w.guestsOff() {
		v := violation{code: w.whyOff(g), guest: g, text: g.sid() + " on " + g.node.name}
		if !g.named {
			v.check = checkNamed
			w.violate(v)
		}

		if !g.ofQuorate && replay == nil {
			replay = w.withoutQuorate()
			replay.playAll()
		}

		switch {
		case g.ofQuorate && w.canNeverRun(g):
			w.offReasons[offCannotRun] = true
		case g.ofQuorate:
			v.check = checkUndone
			w.violate(v)
		case replay.guest(g.vmid).running:
			v.check = checkAbsence
			if g.resetInReboot {
				v.code = crashInReboot
			}
			w.violate(v)
		default:
			w.offReasons[offAnyway] = true
		}
	}
}

func (w *world) whyOff(g *guest) string {
	switch s := w.ha.services[g]; {
	case g.lock != "":
		return "locked"
	case s != nil:
		return "HA state " + s.state
	case g.forShutdown:
		return "after a shutdown"
	}
	return "after other work"
}

// askStatus runs `quorate status` on a workstation.
func (w *world) askStatus(a *activity) {
	a.within(patience, w.run(nil, nil, opStatus).hasEnded)
}

// noteResult notes the guests that are off, and that a command names in a result which is no success. The result of an operation
// replaces the earlier ones, and that of `quorate status` adds to it.
func (w *world) noteResult(line commandLine, exit int, output string) {
	if output == "" { // the process was killed, or had nothing to do
		return
	}

	stops := line.command == opShutdown && !line.resume && !line.undo // it names guests because it stops them
	for _, g := range w.guestsOff() {
		names := !stops && exit != 0 && strings.Contains(output, g.sid())
		g.named = names || g.named && line.command == opStatus
	}
}

// withoutQuorate returns the same cluster with the same faults at the same times. No command of Quorate runs, and NUT only switches the
// nodes off when the battery is low.
func (w *world) withoutQuorate() *world {
	p := plan{seed: w.seed, shape: w.shape, events: slices.Clone(w.happened)}
	replay := newWorld(p, false)
	replay.original = w

	return replay
}

// isReplay reports whether the sequence is played without Quorate.
func (w *world) isReplay() bool { return w.original != nil }

// placeAsInOriginal gives a node that crashes in a replay the guests that it had in the original. A person has asked to move them,
// and no program can know which node will crash.
func (w *world) placeAsInOriginal(n *node) {
	for _, vmid := range w.original.victims[crashOf{n.id, w.now}] {
		g := w.guest(vmid)
		if !g.running {
			continue
		}

		g.node = n
		if s := w.ha.services[g]; s != nil {
			s.node = n
		}
	}
}
