package chaos

import (
	"fmt"
	"testing"
	"time"
)

// stopAnotherInBulk adds a guest to the faulty node, and stops only that with "Bulk Shutdown".
func stopAnotherInBulk(r *tokenRun) {
	rowCluster{}.addGuest(r.world, r.faultyNode(), false)
	g := r.guests[len(r.guests)-1]
	g.onBoot = false

	r.after(30*time.Second, func() {
		r.stopByHand(g)
		r.endTask(r.faultyNode(), "stopall", &guest{}, "OK")
	})
}

func TestAnOldTaskExcusesNoFailure(t *testing.T) {
	quick := rowCluster{quickBoot: true, withoutHA: true}
	resetsAfter := func(d time.Duration) func(*tokenRun) {
		return func(r *tokenRun) {
			stopAnotherInBulk(r)
			r.plainGuest().onBoot = false
			r.after(d, func() { r.cutPower(r.faultyNode(), tick) })
		}
	}
	diesInMaintenance := func(r *tokenRun) {
		r.after(time.Minute, func() { r.setMaintenance(r.faultyNode(), true) })
		r.after(9*time.Minute, func() { r.cutPower(r.faultyNode(), never) })
	}
	diesAfterBulk := func(r *tokenRun) {
		stopAnotherInBulk(r)
		r.after(2*time.Minute, func() { r.cutPower(r.faultyNode(), never) })
	}
	staysDownAfterRestart := func(since time.Duration) func(*tokenRun) {
		return func(r *tokenRun) {
			restartAt(since)(r)
			if r.now == warmUp+tokenCaseLasts && r.firing() == nil {
				r.t.Error("NodeDown has ended")
			}
		}
	}

	playTokenCases(t, []tokenCase{
		{name: "a reset long after a bulk shutdown", cluster: quick, begin: resetsAfter(7 * time.Minute), want: []string{guestIsDown, nodeWasReset}},
		{name: "a reset soon after a bulk shutdown", cluster: quick, begin: resetsAfter(3 * time.Minute), want: []string{guestIsDown}},
		{name: "an early restart of the exporter", cluster: quick, begin: diesAfterBulk, look: staysDownAfterRestart(5 * time.Minute), want: []string{nodeIsDown}},
		{name: "a late restart of the exporter", cluster: quick, begin: diesAfterBulk, look: staysDownAfterRestart(9 * time.Minute), want: []string{nodeIsDown}},
		{name: "a shutdown of a guest that timed out", want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			r.endTask(r.faultyNode(), "qmshutdown", r.plainGuest(), "VM quit/powerdown failed - got timeout")
			diesInMaintenance(r)
		}},
		{name: "a backup in the mode stop", want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			r.endTask(r.faultyNode(), "qmshutdown", r.plainGuest(), "OK")
			r.endBackup(r.plainGuest(), "OK")
			diesInMaintenance(r)
		}},
	})
}

func TestARestartReportsNoGuestThatWasNeverStarted(t *testing.T) {
	arrives := func(r *tokenRun) {
		g := r.addGuest(r.faultyNode(), "qemu")
		g.onBoot = true
		r.endTask(r.faultyNode(), "qmcreate", g, "OK")
	}
	isMovedWhileOff := func(r *tokenRun) {
		r.stopByHand(r.plainGuest())
		r.after(time.Minute, func() { r.migrate(r.plainGuest(), r.nodes[2], func(bool) {}) })
	}

	playTokenCases(t, []tokenCase{
		{name: "it was created", begin: arrives, look: restartAt(5 * time.Minute)},
		{name: "it was stopped and moved", begin: isMovedWhileOff, look: restartAt(5 * time.Minute)},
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
func rebootsBetweenScrapes(r *tokenRun) {
	n := r.faultyNode()
	for range listedTasks + 5 {
		rowCluster{containers: true}.addGuest(r.world, n, false)
	}
	n.tasks = append(n.tasks, task{kind: "vncshell", start: r.now})

	r.after(2*time.Minute+tick, func() {
		n.planned = true
		for _, g := range r.guestsOn(n) {
			r.shutDown(g)
		}
		n.tasks = append(n.tasks, task{kind: "stopall", status: "OK", start: r.now - tick - time.Second, end: r.now})
		r.after(tick, func() { r.leaveAndBoot(n) })
	})
}

// rebootsWithPolicyMigrate lets the node leave right after its last HA guest.
func rebootsWithPolicyMigrate(r *tokenRun) {
	n := r.faultyNode()
	n.planned = true
	r.shutDown(r.plainGuest())
	r.endTask(n, "stopall", &guest{}, "OK")
	r.setMaintenance(n, true)
	r.when(func() bool { return r.haGuest().node != n }, func() { r.after(2*tick, func() { r.leaveAndBoot(n) }) })
}

// rebootsWithStartDelay has the longest startall-onboot-delay. Proxmox VE sleeps before it begins the task.
func rebootsWithStartDelay(r *tokenRun) {
	n := r.faultyNode()
	r.rebootFaultyNode()
	r.when(func() bool { return n.on && n.bootedAt > warmUp }, func() {
		n.startedGuests = true
		r.after(guestsStart+5*time.Minute, func() { n.startedGuests = false })
	})
}

func TestAnUnusualRebootFiresNothingWithAToken(t *testing.T) {
	cases := []tokenCase{
		{name: "with many containers and an open shell", cluster: rowCluster{withoutHA: true}, begin: rebootsBetweenScrapes},
		{name: "with a delayed start of the guests", begin: rebootsWithStartDelay},
	}
	for phase := time.Duration(0); phase < usualInterval; phase += tick {
		cases = append(cases, tokenCase{name: fmt.Sprint("with the policy migrate, at ", phase), begin: func(r *tokenRun) {
			r.after(phase, func() { rebootsWithPolicyMigrate(r) })
		}})
	}
	playTokenCases(t, cases)
}
