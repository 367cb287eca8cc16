package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// A guest is off for a moment without a task that stops it. Each case begins at each phase of the scrapes.
func TestRoutineWorkOnAGuestFiresNothingInBothWays(t *testing.T) {
	// The hook of a container ends its process, and its unit starts it again. A VM resets without a new process.
	rebootsInside := func(w *world, g *guest) {
		g.running = false
		w.after(20*time.Second, func() { w.run(g) })
	}
	// With pending changes, the guest is stopped, and a task starts it with its new configuration.
	appliesChanges := func(w *world, g *guest) {
		g.running = false
		w.after(30*time.Second, func() { w.start(g) })
	}
	isBackedUp := func(w *world, g *guest) { w.backUpStopped(event{lasts: 3 * time.Minute}, g) }

	var cases []bothCase
	for phase := time.Duration(0); phase < usualInterval; phase += tick {
		add := func(name string, cluster rowCluster, work func(*world, *guest)) {
			begin := func(w *world) {
				w.after(phase+tick, func() { work(w, w.plainGuest()) })
				w.after(phase+tick+5*time.Minute, func() { work(w, w.plainGuest()) })
			}
			cases = append(cases, bothCase{name: name + " after " + phase.String(), cluster: cluster, begin: begin, lasts: 10 * time.Minute})
		}
		add("a reboot from inside", rowCluster{containers: true}, rebootsInside)
		add("a reboot from inside with pending changes", rowCluster{}, appliesChanges)
		add("a backup in mode stop", rowCluster{}, isBackedUp)
	}
	playBothWays(t, cases)
}

// An exporter is new after each update, and HA then moves guests back to its node.
func TestANewExporterWaitsForAGuestThatItHasSeenRunning(t *testing.T) {
	const restartsAt = time.Minute
	// HA shuts a container down, moves it, and starts it, each in a round of its own. The lock of the move lasts only for a moment.
	isRelocated := func(w *world) {
		g := w.haGuest()
		g.busy = true
		w.shutDown(g)
		w.after(25*time.Second, func() { g.node = w.targetFor(g) })
		w.after(45*time.Second, func() { w.start(g) })
	}

	playBothWays(t, []bothCase{{
		name: "HA relocates a container", cluster: rowCluster{containers: true}, restartsAt: restartsAt, lasts: 6 * time.Minute,
		begin: func(w *world) { w.after(restartsAt+2*usualInterval, func() { isRelocated(w) }) },
	}})
}

// The task of a start can time out while its VM comes up.
func TestAFailedStartBeforeARunEndsNoLaterWait(t *testing.T) {
	begin := func(w *world) {
		g := w.plainGuest()
		w.endTask(g.node, "qmstart", g, "start failed: got timeout")
		w.after(5*time.Minute, func() { g.running = false }) // a reboot from inside, with pending changes
		w.after(5*time.Minute+40*time.Second, func() { w.start(g) })
	}
	playBothWays(t, []bothCase{{name: "it reboots", begin: begin, lasts: 8 * time.Minute}})
}

func TestAFailedStartEndsTheWaitOfAlertAndPage(t *testing.T) {
	begin := func(r *tokenRun) {
		r.plainGuest().broken = true
		r.cutPower(r.faultyNode(), tick)
	}
	look := func(r *tokenRun) {
		tasks := r.faultyNode().tasks
		i := slices.IndexFunc(tasks, func(t task) bool { return t.kind == "qmstart" && t.start > warmUp && t.status != "OK" && t.end > 0 })
		if i < 0 {
			return
		}

		switch since := r.now - tasks[i].end; {
		case since >= usualInterval && since < 2*usualInterval:
			if _, head := r.page(); !strings.Contains(head, "vm:101 (srv-ab) does not run") {
				r.t.Errorf("%s after the failed start, the page says: %s", since, head)
			}
		case since >= time.Minute && since < time.Minute+usualInterval:
			if !slices.ContainsFunc(r.firing(), isAlert("GuestDown")) {
				r.t.Errorf("%s after the failed start, GuestDown does not fire", since)
			}
		}
	}

	playTokenCases(t, []tokenCase{{
		name: "after a reset", cluster: rowCluster{withoutHA: true}, begin: begin, look: look, want: []string{guestIsDown, nodeIsDown, nodeWasReset},
	}})
}
