package chaos

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
)

// on returns the time of the week for an hour of a day.
func on(d time.Weekday, hour int) time.Duration {
	return time.Duration((d-epoch().Weekday()+7)%7)*day + time.Duration(hour-epoch().Hour())*time.Hour
}

// planWork plans what the administrator and the timers do.
func (k *week) planWork() error {
	k.after(on(time.Monday, 11), k.importData)
	k.after(on(time.Monday, 16), func() { k.move(k.someGuest()) })
	k.after(on(time.Tuesday, 10), k.testRestore)
	k.after(on(time.Wednesday, 17), func() { k.eachNode(k.updatePackages) })
	k.after(on(time.Thursday, 13), k.rebootBackupTarget)
	k.after(on(time.Thursday, 18), k.stopOverNight)
	k.after(on(time.Saturday, 10), func() { k.eachNode(k.updateKernel) })
	k.after(on(time.Sunday, 12), k.collectGarbage)
	k.planFullMemory()
	return k.planBackups()
}

// inTurn calls do for one after the other, and then done. do calls next when it has finished.
func inTurn[T any](all []T, do func(one T, next func()), done func()) {
	if len(all) == 0 {
		done()
		return
	}
	do(all[0], func() { inTurn(all[1:], do, done) })
}

// eachNode begins with the next node as soon as the cluster has recovered.
func (k *week) eachNode(do func(n *node, done func())) {
	inTurn(k.nodes, func(n *node, next func()) {
		k.when(k.calm, func() { do(n, next) })
	}, func() { k.note("all nodes are updated") })
}

// updatePackages restarts the services of a node.
func (k *week) updatePackages(n *node, done func()) {
	k.hold(event{lasts: 2 * tick}, &n.apiOff, "the API of "+n.name+" is restarted")
	k.after(30*time.Second, func() {
		k.logStop(n, "corosync.service")
		n.leaving = true
		k.after(tick, func() {
			n.leaving = false
			n.resetCounters()
		})
		k.hold(event{lasts: tick}, &n.corosyncOff, "corosync on "+n.name+" is restarted")
	})
	k.after(time.Minute, func() { k.hold(event{lasts: tick}, &n.exporterOff, "the exporter on "+n.name+" is restarted") })
	if k.ceph != nil {
		for _, d := range where(k.ceph.daemons(), func(d *daemon) bool { return d.node == n }) {
			k.after(2*time.Minute, func() {
				k.logStop(n, "ceph-"+strings.Replace(d.name, ".", "@", 1)+".service")
				k.hold(event{lasts: 5 * tick}, &d.restarts, d.name+" is restarted")
			})
		}
	}
	k.after(3*time.Minute, done)
}

func (k *week) logStop(n *node, unit string) {
	n.journal.Stop(k.clock(k.now), unit)
	n.journal.changes++
}

// updateKernel updates and reboots a node. If an HA guest cannot migrate, the owner of the cluster does not use maintenance mode.
func (k *week) updateKernel(n *node, done func()) {
	reboot := k.emptyAndReboot
	if slices.ContainsFunc(k.site.Guests, func(g sites.Guest) bool { return g.HA && g.Fixed }) {
		reboot = k.rebootNode
	}
	k.updatePackages(n, func() { reboot(n, done) })
}

func (k *week) rebootNode(n *node, done func()) {
	k.note("%s is rebooted", n.name)
	k.powerDown(n, func() {
		k.bootLater(n)
		k.when(func() bool { return n.on && !n.planned }, func() {
			if k.ceph != nil {
				k.holdCondition(subject{kind: pgsDegraded}, 2*time.Minute) // its OSDs catch up
			}
			done()
		})
	})
}

func (k *week) emptyAndReboot(n *node, done func()) {
	k.note("maintenance of %s begins", n.name)
	k.setMaintenance(n, true)
	byHand := where(k.guestsOn(n), func(g *guest) bool { return g.running && !g.ha && !k.described[g].Fixed })
	away := func(g *guest, next func()) { k.migrate(g, k.targetFor(g), func(bool) { next() }) }
	back := func(g *guest, next func()) { k.migrate(g, n, func(bool) { next() }) }
	isEmpty := func() bool { return !slices.ContainsFunc(k.guestsOn(n), func(g *guest) bool { return g.ha }) }
	refill := func() {
		k.note("maintenance of %s ends", n.name)
		k.setMaintenance(n, false)
		inTurn(byHand, back, done)
	}
	inTurn(byHand, away, func() { k.when(isEmpty, func() { k.rebootNode(n, refill) }) })
}

// someGuest returns an HA guest that can migrate.
func (k *week) someGuest() *guest {
	return where(k.guests, func(g *guest) bool { return g.ha && !k.described[g].Fixed })[0]
}

// fillGuestStorage changes the used share of the main storage of guests.
func (k *week) fillGuestStorage(share float64) {
	k.extra["rbd"] += share
	k.extra["local-zfs"] += share
	k.changes++
}

func (k *week) importData() {
	k.note("a guest gets the data of an old file server")
	k.fillGuestStorage(0.05)
}

// testRestore restores a guest under a new VMID, runs it for some hours, and destroys it.
func (k *week) testRestore() {
	const share = 0.03
	original := k.described[k.someGuest()]
	restored := sites.Guest{GuestID: original.GuestID, Config: original.Config, Used: original.Used}
	restored.VMID = 999
	g := k.create(restored)
	k.note("%s is restored", g.id())
	k.endTask(g.node, g.taskPrefix()+"restore", g, "OK")
	k.fillGuestStorage(share)
	k.after(10*time.Minute, func() { k.start(g) })
	k.after(6*time.Hour, func() { k.shutDown(g) })
	k.after(6*time.Hour+time.Minute, func() {
		k.endTask(g.node, g.taskPrefix()+"destroy", g, "OK")
		k.guests = where(k.guests, func(other *guest) bool { return other != g })
		k.fillGuestStorage(-share)
	})
}

// rebootBackupTarget also stops the quorum device, which runs on the same machine.
func (k *week) rebootBackupTarget() {
	reboot := event{lasts: 3 * time.Minute}
	k.hold(reboot, &k.targetOff, "the machine with the backups reboots")
	k.changes++
	k.after(reboot.lasts, func() { k.changes++ })
	if k.shape.qdevice {
		k.hold(reboot, &k.qdeviceOff, "the quorum device is off")
	}
}

func (k *week) stopOverNight() {
	g := where(k.guests, func(g *guest) bool { return g.onBoot })[0]
	k.note("%s is stopped", g.id())
	k.shutDown(g)
	k.startAgain(event{lasts: 14 * time.Hour}, g)
}
