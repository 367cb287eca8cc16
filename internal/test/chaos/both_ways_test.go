package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	plainGuestIsDown = "GuestDown qemu/101"
	nodeHasBooted    = "NodeRebootedUnexpectedly pve2"
	nodeIsNotBack    = "NodeNotBack pve2"
	quorumIsAtRisk   = "ClusterQuorumAtRisk"
	exporterIsDown   = "QuorateDown"
	vmStaysPaused    = "VMPausedAfterMigration qemu/101 101"
)

// The reasons why the two ways may fire different alerts.
const (
	exporterIsOnNode = "only the package has an exporter on the node that is off"
	nothingRanThere  = "only corosync tells the failure of a node without running guests from its shutdown; " + exporterIsOnNode
	stopAllIsRecent  = "only the journal tells a reset soon after a bulk shutdown from a reboot"
)

// rebootsWithStartDelay has the longest startall-onboot-delay. Proxmox VE sleeps before it begins the task.
func rebootsWithStartDelay(w *world) {
	n := w.faultyNode()
	w.rebootFaultyNode()
	w.when(func() bool { return n.on && n.bootedAt > warmUp }, func() {
		n.startedGuests = true
		w.after(guestsStart+5*time.Minute, func() { n.startedGuests = false })
	})
}

// rebootsAfterLongMigration has the shutdown policy migrate. systemd stops pvestatd right after stopall, while HA still moves its guest.
func rebootsAfterLongMigration(w *world) {
	n, g := w.faultyNode(), w.haGuest()
	g.copyTime = 10 * time.Minute
	rebootsWithPolicyMigrate(w)
	w.after(tick, func() {
		w.breakUnit(n, unitPvestatd, unitDead)
		n.exporterOff = true // its unit does not wait for the guests
	})
	w.after(3*tick, func() { n.tasks = append(n.tasks, task{kind: "qmigrate", vmid: g.vmid, start: w.now}) })
}

func TestARebootFiresNothingInBothWays(t *testing.T) {
	reboots := (*world).rebootFaultyNode
	noHA := rowCluster{withoutHA: true}
	delaysUnseen := func(w *world) {
		w.faultyNode().exporterOff = true // it can stop before the guests do
		rebootsWithStartDelay(w)
	}

	playBothWays(t, []bothCase{
		{name: "with HA", begin: reboots, lasts: 8 * time.Minute},
		{name: "without HA", cluster: noHA, begin: reboots, lasts: 8 * time.Minute},
		{name: "with a start delay", begin: rebootsWithStartDelay, lasts: 12 * time.Minute},
		{name: "with a start delay after an unseen stop", begin: delaysUnseen, lasts: 12 * time.Minute},
		{name: "while the exporters restart", begin: reboots, restartsAt: time.Minute, lasts: 8 * time.Minute},
		{name: "while the exporters restart, without HA", cluster: noHA, begin: reboots, restartsAt: time.Minute, lasts: 8 * time.Minute},
		{name: "with the policy migrate while the exporters restart", begin: rebootsWithPolicyMigrate, restartsAt: time.Minute, lasts: 8 * time.Minute},
		{name: "with the policy migrate and a long migration", begin: rebootsAfterLongMigration, lasts: 17 * time.Minute},
	})
}

func TestALostNodeFiresTheSameInBothWays(t *testing.T) {
	dies := func(w *world) { w.cutPower(w.faultyNode(), never) }
	staysOff := func(w *world) { w.powerDown(w.faultyNode(), func() {}) }
	diesEmptyInMaintenance := func(w *world) {
		w.stopByHand(w.plainGuest())
		w.setMaintenance(w.faultyNode(), true)
		w.after(2*time.Minute, func() { dies(w) })
	}
	diesAfterBulkOfAll := func(w *world) {
		w.stopInBulk(w.guestsOn(w.faultyNode())...)
		w.after(2*time.Minute, func() { dies(w) })
	}

	playBothWays(t, []bothCase{
		{name: "it loses power", begin: dies, lasts: 4 * time.Minute, want: []string{nodeIsDown}},
		{name: "it loses power while the exporters restart", begin: dies, restartsAt: restartTime, lasts: 4 * time.Minute, want: []string{nodeIsDown}},
		{
			name: "it is shut down and stays off", begin: staysOff, lasts: 17 * time.Minute,
			want: []string{nodeIsNotBack, quorumIsAtRisk}, onlyPackage: []string{exporterIsDown}, because: exporterIsOnNode,
		},
		{
			name: "it is shut down while the exporters restart, and stays off", begin: staysOff, restartsAt: time.Minute, lasts: 17 * time.Minute,
			want: []string{nodeIsNotBack, quorumIsAtRisk}, onlyPackage: []string{exporterIsDown}, because: exporterIsOnNode,
		},
		{
			name: "it is empty in maintenance mode, and loses power", begin: diesEmptyInMaintenance, lasts: 18 * time.Minute,
			want: []string{quorumIsAtRisk}, onlyPackage: []string{nodeIsDown, exporterIsDown}, onlyToken: []string{nodeIsNotBack}, because: nothingRanThere,
		},
		{
			name: "it loses power soon after a bulk shutdown of all guests", cluster: rowCluster{withoutHA: true}, begin: diesAfterBulkOfAll, lasts: 18 * time.Minute,
			want: []string{quorumIsAtRisk}, onlyPackage: []string{nodeIsDown, exporterIsDown}, onlyToken: []string{nodeIsNotBack}, because: nothingRanThere,
		},
	})
}

func TestAGuestThatIsOffFiresTheSameInBothWays(t *testing.T) {
	const longAfter = 7 * time.Minute
	noHA := rowCluster{withoutHA: true}
	resets := func(w *world) {
		w.plainGuest().onBoot = false
		w.cutPower(w.faultyNode(), tick)
	}
	afterReset := []string{nodeIsDown, nodeHasBooted, plainGuestIsDown}

	wasCreated := func(w *world) {
		g := w.addGuest(w.faultyNode(), "qemu")
		g.onBoot = true
		w.endTask(g.node, "qmcreate", g, "OK")
	}
	wasMovedWhileOff := func(w *world) {
		g := w.addGuest(w.faultyNode(), "qemu")
		g.onBoot = true
		for i, kind := range []string{"qmstart", "qmshutdown", "qmigrate"} {
			at := time.Duration(i-5) * time.Hour
			w.nodes[2].tasks = append(w.nodes[2].tasks, task{kind: kind, vmid: g.vmid, status: "OK", start: at, end: at + tick})
		}
	}
	stops := func(w *world) { w.stopByHand(w.plainGuest()) }
	crashes := func(w *world) { w.endProcess(w.plainGuest(), false) }

	playBothWays(t, []bothCase{
		{name: "it is stopped", begin: stops, lasts: 6 * time.Minute},
		{name: "it crashes", begin: crashes, lasts: 4 * time.Minute, want: []string{plainGuestIsDown}},
		{name: "its node is reset", cluster: noHA, begin: resets, lasts: 7 * time.Minute, want: afterReset},
		{name: "its node is reset after a bulk shutdown", cluster: noHA, begin: resetsAfterBulk(longAfter), lasts: longAfter + 7*time.Minute, want: afterReset},
		{name: "the first start finds one that has crashed", before: crashes, want: []string{plainGuestIsDown}},
		{name: "the first start finds one that never ran", before: wasCreated},
		{name: "the first start finds one that was stopped and moved", before: wasMovedWhileOff},
	})
}

// The exporter loses power together with the node, and starts again from the state that it had saved before.
func TestATokenThatHasLostPowerTooReportsTheGuest(t *testing.T) {
	const resetAt = 7 * time.Minute
	look := func(r *tokenRun) {
		switch r.now - warmUp {
		case resetAt - usualInterval:
			r.saveState()
		case resetAt + 3*time.Minute:
			r.restartExporter()
		case tokenCaseLasts:
			if !slices.ContainsFunc(r.firing(), func(a *tokenAlert) bool { return a.subject() == guestIsDown }) {
				r.t.Error("GuestDown does not fire at the end")
			}
		}
	}

	playTokenCases(t, []tokenCase{{
		name: "after a bulk shutdown", cluster: rowCluster{withoutHA: true}, begin: tokenEvent(resetsAfterBulk(resetAt)), look: look,
		want: []string{guestIsDown, nodeIsDown, nodeWasReset},
	}})
}

// migrateWithoutResume moves a VM, which then stays paused. In Proxmox VE, the failed resume fails the task.
func (w *world) migrateWithoutResume(g *guest) {
	from := g.node
	w.migrateWith(g, &g.staysPaused, func(bool) {
		from.tasks[len(from.tasks)-1].status = "migration problems"
		w.holdCondition(subject{kind: migrationFailed, node: from}, 9*time.Minute)
		w.halt(event{lasts: never}, g, pausedByMigration)
	})
}

func TestAPausedVMFiresTheSameInBothWays(t *testing.T) {
	const migrationHasFailed = "HAMigrationFailed pve2 qemu/101"
	failsToResume := func(w *world) { w.migrateWithoutResume(w.plainGuest()) }
	staysPaused := func(w *world) {
		g := w.plainGuest()
		w.migrateWith(g, &g.staysPaused, func(bool) { w.halt(event{lasts: never}, g, pausedByMigration) })
	}
	isPausedLater := func(w *world) {
		g := w.plainGuest()
		w.move(g)
		w.after(migrationTime+2*tick, func() {
			w.endTask(g.node, "qmpause", g, "OK")
			w.halt(event{lasts: never}, g, "paused")
		})
	}

	playBothWays(t, []bothCase{
		{name: "its resume fails", begin: failsToResume, lasts: 3 * time.Minute, want: []string{vmStaysPaused, migrationHasFailed}},
		{name: "its task succeeds all the same", begin: staysPaused, lasts: 3 * time.Minute, want: []string{vmStaysPaused}},
		{name: "a user pauses it right after its migration", begin: isPausedLater, lasts: 3 * time.Minute},
	})
}

func TestARestartOfATokenEndsNoAlertAboutAPausedVM(t *testing.T) {
	look := func(r *tokenRun) {
		restartAt(4 * time.Minute)(r)
		if r.now != warmUp+tokenCaseLasts {
			return
		}

		if !slices.ContainsFunc(r.firing(), isAlert(vmStaysPaused)) {
			r.t.Error("VMPausedAfterMigration has ended")
		}
		if _, head := r.page(); !strings.Contains(head, "vm:101 (srv-ab) has been paused since its migration") {
			r.t.Errorf("the page says: %s", head)
		}
	}

	begin := func(r *tokenRun) { r.migrateWithoutResume(r.plainGuest()) }
	want := []string{notMoved, "VMPausedAfterMigration qemu/101 srv-ab 101"}
	playTokenCases(t, []tokenCase{{name: "its resume has failed", begin: begin, look: look, want: want}})
}
