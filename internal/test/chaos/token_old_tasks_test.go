package chaos

import (
	"fmt"
	"testing"
	"time"
)

// stopInBulk stops guests of the faulty node with "Bulk Shutdown".
func (w *world) stopInBulk(guests ...*guest) {
	for _, g := range guests {
		w.stopByHand(g)
	}
	w.endTask(w.faultyNode(), "stopall", &guest{}, "OK")
}

// stopAnotherInBulk adds a guest to the faulty node, and stops only that with "Bulk Shutdown".
func stopAnotherInBulk(w *world) {
	rowCluster{}.addGuest(w, w.faultyNode(), false)
	g := w.guests[len(w.guests)-1]
	g.onBoot = false
	w.after(30*time.Second, func() { w.stopInBulk(g) })
}

// resetsAfterBulk resets the faulty node some time after stopAnotherInBulk. Its guest without HA lacks "Start at boot".
func resetsAfterBulk(d time.Duration) func(*world) {
	return func(w *world) {
		stopAnotherInBulk(w)
		w.plainGuest().onBoot = false
		w.after(d, func() { w.cutPower(w.faultyNode(), tick) })
	}
}

func diesAfterBulk(w *world) {
	stopAnotherInBulk(w)
	w.after(2*time.Minute, func() { w.cutPower(w.faultyNode(), never) })
}

// tokenEvent lets an event of the world begin a tokenCase.
func tokenEvent(begin func(*world)) func(*tokenRun) {
	return func(r *tokenRun) { begin(r.world) }
}

func TestAnOldTaskExcusesNoFailure(t *testing.T) {
	const diesAt = 9 * time.Minute
	quick := rowCluster{quickBoot: true, withoutHA: true}
	diesInMaintenance := func(w *world) {
		w.after(time.Minute, func() { w.setMaintenance(w.faultyNode(), true) })
		w.after(diesAt, func() { w.cutPower(w.faultyNode(), never) })
	}
	afterTimeout := func(w *world) {
		w.endTask(w.faultyNode(), "qmshutdown", w.plainGuest(), "VM quit/powerdown failed - got timeout")
		diesInMaintenance(w)
	}
	afterBackup := func(w *world) {
		w.endTask(w.faultyNode(), "qmshutdown", w.plainGuest(), "OK")
		w.endBackup(w.plainGuest(), "OK")
		diesInMaintenance(w)
	}
	down := []string{nodeIsDown}

	playBothWays(t, []bothCase{
		{
			name: "a reset long after a bulk shutdown", cluster: quick, begin: resetsAfterBulk(7 * time.Minute), lasts: 13 * time.Minute,
			want: []string{nodeIsDown, plainGuestIsDown, nodeHasBooted},
		},
		{
			name: "a reset soon after a bulk shutdown", cluster: quick, begin: resetsAfterBulk(3 * time.Minute), lasts: 9 * time.Minute,
			want: []string{nodeIsDown, plainGuestIsDown}, onlyPackage: []string{nodeHasBooted}, because: stopAllIsRecent,
		},
		{name: "an unseen loss after a bulk shutdown", cluster: quick, begin: diesAfterBulk, restartsAt: 2*time.Minute + restartTime, lasts: 6 * time.Minute, want: down},
		{name: "a shutdown of a guest that timed out", begin: afterTimeout, lasts: 12 * time.Minute, want: down},
		{name: "the same, and the loss is unseen", begin: afterTimeout, restartsAt: diesAt + restartTime, lasts: 12 * time.Minute, want: down},
		{name: "a backup in the mode stop", begin: afterBackup, lasts: 12 * time.Minute, want: down},
	})
}

func TestAnOldTaskEndsNoAlertAfterARestartOfAToken(t *testing.T) {
	quick := rowCluster{quickBoot: true, withoutHA: true}
	staysDownAfterRestart := func(since time.Duration) func(*tokenRun) {
		return func(r *tokenRun) {
			restartAt(since)(r)
			if r.now == warmUp+tokenCaseLasts && r.firing() == nil {
				r.t.Error("NodeDown has ended")
			}
		}
	}

	playTokenCases(t, []tokenCase{
		{name: "an early restart", cluster: quick, begin: tokenEvent(diesAfterBulk), look: staysDownAfterRestart(5 * time.Minute), want: []string{nodeIsDown}},
		{name: "a late restart", cluster: quick, begin: tokenEvent(diesAfterBulk), look: staysDownAfterRestart(9 * time.Minute), want: []string{nodeIsDown}},
	})
}

func TestARestartReportsNoGuestThatWasNeverStarted(t *testing.T) {
	arrives := func(w *world) {
		g := w.addGuest(w.faultyNode(), "qemu")
		g.onBoot = true
		w.endTask(w.faultyNode(), "qmcreate", g, "OK")
	}
	isMovedWhileOff := func(w *world) {
		w.stopByHand(w.plainGuest())
		w.after(time.Minute, func() { w.migrate(w.plainGuest(), w.nodes[2], func(bool) {}) })
	}

	playBothWays(t, []bothCase{
		{name: "it was created", begin: arrives, restartsAt: 3 * time.Minute, lasts: 9 * time.Minute},
		{name: "it was stopped and moved", begin: isMovedWhileOff, restartsAt: 3 * time.Minute, lasts: 9 * time.Minute},
	})
}

// leaveAndBoot ends a shutdown that a test has made itself.
func (w *world) leaveAndBoot(n *node) {
	n.leaving = true
	n.lockRenewedAt = longAgo
	w.switchOff(n)
	w.bootLater(n)
}

// rebootsBetweenScrapes reboots a node with so many containers that /cluster/tasks drops its task stopall. The user's shell is still open.
func rebootsBetweenScrapes(w *world) {
	n := w.faultyNode()
	for range listedTasks + 5 {
		rowCluster{containers: true}.addGuest(w, n, false)
	}
	n.tasks = append(n.tasks, task{kind: "vncshell", start: w.now})

	w.after(2*time.Minute+tick, func() {
		n.planned = true
		n.lrmMode = "restart"
		for _, g := range w.guestsOn(n) {
			w.shutDown(g)
		}
		n.tasks = append(n.tasks, task{kind: "stopall", status: "OK", start: w.now - tick - time.Second, end: w.now})
		w.after(tick, func() { w.leaveAndBoot(n) })
	})
}

// rebootsWithPolicyMigrate lets the node leave right after its last HA guest.
func rebootsWithPolicyMigrate(w *world) {
	n := w.faultyNode()
	n.planned = true
	w.shutDown(w.plainGuest())
	w.endTask(n, "stopall", &guest{}, "OK")
	w.setMaintenance(n, true)
	w.when(func() bool { return w.haGuest().node != n }, func() { w.after(2*tick, func() { w.leaveAndBoot(n) }) })
}

func TestAnUnusualRebootFiresNothing(t *testing.T) {
	cases := []bothCase{
		{name: "with many containers and an open shell", cluster: rowCluster{withoutHA: true}, begin: rebootsBetweenScrapes, lasts: 10 * time.Minute},
	}
	for phase := time.Duration(0); phase < usualInterval; phase += tick {
		cases = append(cases, bothCase{name: fmt.Sprint("with the policy migrate, at ", phase), lasts: 9 * time.Minute, begin: func(w *world) {
			w.after(phase, func() { rebootsWithPolicyMigrate(w) })
		}})
	}
	playBothWays(t, cases)
}
