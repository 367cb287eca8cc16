package chaos

import (
	"slices"
	"time"
)

// readingGap is the time without a scrape in which the events of a case happen. It holds a quick boot, and the start of the guests.
const readingGap = 100 * time.Second

// checkUnseenEvents checks that the state decides, and not the steps that an exporter has seen.
//
// The fault begins between two scrapes. Between two later ones, the events of the case happen, or the fault is repaired and comes again.
func (r *restartRun) checkUnseenEvents(c shapeCase) {
	r.playFor(warmUp)
	r.betweenTwoScrapes(r.begin)
	r.playUnscraped(r.c.unscraped)
	r.wantFiring(r.wanted, restartFiresWithin)

	wanted := c.thenAlerts
	if c.then != nil {
		r.betweenTwoScrapes(func() { c.then(r) })
	} else {
		wanted = r.wanted
		r.betweenTwoScrapes(func() {
			r.repairAll()
			r.after(readingGap/2, r.begin)
		})
	}

	// An alert may end if the exporter finds evidence of the repair, but it must then fire again.
	r.playFor(restartStaysEnded)
	r.wantFiring(wanted, restartFiresWithin)
	r.wantLasting(where(r.alerts.firing(), func(a *tokenAlert) bool {
		return slices.ContainsFunc(wanted, func(alert string) bool { return isAlert(alert)(a) })
	}))
}

func (r *restartRun) betweenTwoScrapes(events func()) {
	r.note("Prometheus does not scrape for %s", readingGap)
	r.nextScrape = r.now + readingGap
	r.after(tick, events)
	r.playFor(readingGap)
}

func unseenCases() []shapeCase {
	var all []shapeCase
	for _, c := range where(restartCases(), func(c restartCase) bool { return c.begin != nil && c.unscraped == 0 }) {
		if c.name == "a pool fails, and its node is then no longer asked" { // nothing can show its second failure
			continue
		}
		if c.lasts > 0 { // the second event is older when the check begins
			c.lasts -= readingGap + restartStaysEnded
		}
		// After its repair, the guest runs on another node. The case below has its second event.
		c.alerts = where(c.alerts, func(alert string) bool { return alert != "HAFailoverFailed" })
		all = append(all, shapeCase{restartCase: c})
	}

	quick := rowCluster{quickBoot: true}
	nodeIsDown := restartCase{name: "a node loses power", cluster: quick, alerts: []string{"NodeDown"}, begin: (*restartRun).loseFaultyNode}
	boot := func(r *restartRun) {
		r.faultyNode().unpowered = false
		r.boot(r.faultyNode())
	}
	bootAndFailStart := func(r *restartRun) {
		r.plainGuest().broken = true
		boot(r)
	}
	withContainers := nodeIsDown
	withContainers.name = "a node with containers loses power"
	withContainers.cluster.containers = true
	isShutDown := restartCaseNamed("a node is shut down and stays off")
	anotherIsDown := restartCase{
		name: "a VM crashes", cluster: quick, alerts: []string{"GuestDown qemu/102"},
		before: func(r *restartRun) { r.guests[2].broken = true },
		begin:  func(r *restartRun) { r.endProcess(r.guests[2], false) },
	}

	return append(all,
		nodeIsDown.leadsTo("it boots, and a VM does not start", bootAndFailStart, "GuestDown qemu/101").inCI(),
		withContainers.leadsTo("it boots, and one does not start", bootAndFailStart, "GuestDown lxc/101"),
		nodeIsDown.leadsTo("it boots, and a VM starts and crashes", func(r *restartRun) {
			boot(r)
			r.after(time.Minute, r.crashPlainGuest)
		}, "GuestDown qemu/101"),
		nodeIsDown.leadsTo("it boots, and is shut down", func(r *restartRun) {
			boot(r)
			r.after(guestsStart+3*tick, func() {
				r.note("pve2 is shut down")
				isShutDown.begin(r)
			})
		}, "NodeNotBack"),
		restartCaseNamed("a node loses power, and a failover fails", "HAFailoverFailed").leadsTo("the guest starts, and fails for good", func(r *restartRun) {
			g := r.haGuest()
			g.broken = false
			r.startByHand(g)
			r.after(readingGap-3*tick, func() {
				g.broken = true
				r.endProcess(g, false)
			})
		}, "GuestDown qemu/100"),
		isShutDown.leadsTo("it boots, and a VM does not start", bootAndFailStart, "GuestDown qemu/101"),
		isShutDown.leadsTo("it boots, and dies", func(r *restartRun) {
			boot(r)
			r.after(time.Minute, r.loseFaultyNode)
		}, "NodeDown"),
		anotherIsDown.leadsTo("a node is reset, and its VM does not start", func(r *restartRun) {
			r.plainGuest().broken = true
			r.cutPower(r.faultyNode(), tick)
		}, "GuestDown qemu/101"),
		anotherIsDown.leadsTo("another one migrates, and crashes", func(r *restartRun) {
			r.move(r.plainGuest())
			r.after(time.Minute, r.crashPlainGuest)
		}, "GuestDown qemu/101"),
		anotherIsDown.leadsTo("another one is shut down, and does not start", func(r *restartRun) {
			r.shutDown(r.plainGuest())
			r.plainGuest().broken = true
			r.after(30*time.Second, func() { r.start(r.plainGuest()) })
		}, "GuestDown qemu/101"),
		restartCaseNamed("backups have failed long ago", "BackupFailed pve1").leadsTo("one succeeds, and the next one fails", func(r *restartRun) {
			r.endBackup(r.guests[2], "OK")
			r.after(time.Minute, func() { r.endBackup(r.guests[2], "job errors") })
		}, "BackupFailed pve1"),
		restartCaseNamed("a backup job does not run, a guest has none, and a replication fails").leadsTo("a replication succeeds, and fails again",
			func(r *restartRun) {
				job := r.week.replicas[r.guests[2]]
				*job = replica{}
				r.after(time.Minute, func() { job.broken = true })
			}, "GuestBackupOld", "GuestNotBackedUp"),
		restartCaseNamed("disks fail").leadsTo("their node is reset", func(r *restartRun) { r.cutPower(r.faultyNode(), tick) }, "DiskFailing pve2", "DiskWearOut pve2"),
		restartCaseNamed("the certificates expire").leadsTo("a node is reset", func(r *restartRun) { r.cutPower(r.faultyNode(), tick) }, "NodeCertificateExpires pve2"),
	)
}
