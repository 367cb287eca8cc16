package chaos

import (
	"slices"
	"time"
)

// An action is a kind of event.
type action struct {
	name   string
	work   bool // somebody does it on purpose; otherwise it is a fault
	weight int  // 0 if only plans that a test has written have it
	rare   bool // it shares a part of the events with the other rare ones, however many they are
	fits   func(shape) bool
	least  time.Duration // most of its events last longer, so that they get a message
	needs  func(*shape)  // switches on what the exporters must measure; can be nil
	do     func(*world, event)
}

func fault(name string, weight int, fits func(shape) bool, do func(*world, event)) action {
	return action{name: name, weight: weight, fits: fits, do: do}
}

func rareFault(name string, weight int, least time.Duration, fits func(shape) bool, do func(*world, event)) action {
	return action{name: name, weight: weight, rare: true, least: least, fits: fits, do: do}
}

func work(name string, weight int, fits func(shape) bool, do func(*world, event)) action {
	return action{name: name, work: true, weight: weight, fits: fits, do: do}
}

func (a action) needing(needs func(*shape)) action {
	a.needs = needs
	return a
}

func always(shape) bool         { return true }
func inCluster(s shape) bool    { return s.nodes > 1 }
func withCeph(s shape) bool     { return s.osdsPerNode > 0 }
func withHA(s shape) bool       { return s.ha }
func withQDevice(s shape) bool  { return s.qdevice }
func withTwoLinks(s shape) bool { return s.nodes > 1 && s.links > 1 }
func resizable(s shape) bool    { return s.nodes > 2 && !s.qdevice }
func alone(s shape) bool        { return s.nodes == 1 }
func splittable(s shape) bool   { return s.nodes > 3 }
func withoutHA(s shape) bool    { return s.nodes > 2 && !s.ha }
func withPagers(s shape) bool   { return s.setup == onNodes }
func threeWithHA(s shape) bool  { return s.nodes == 3 && s.ha && s.osdsPerNode == 0 } // for a long sequence

func watchPorts(s *shape) { s.watchesPorts = true }

// actions returns all that can happen.
func actions() []action {
	all := []action{
		fault("power-loss", 5, always, (*world).powerLoss),
		fault("master-power-loss", 2, withHA, (*world).masterPowerLoss),
		fault("blackout", 1, inCluster, (*world).blackout),
		fault("blackout-with-pager", 0, always, (*world).blackoutWithPager),
		fault("outage-with-router", 1, inCluster, (*world).outageWithRouter),
		fault("dead-for-good", 1, resizable, (*world).deadForGood),
		fault("reboot-hangs", 1, inCluster, (*world).rebootHangs),
		fault("loss-in-maintenance", 1, withHA, (*world).lossInMaintenance),
		fault("cut-off", 2, inCluster, (*world).cutOffNode),
		fault("isolation", 2, inCluster, (*world).isolate).needing(watchPorts),
		fault("split", 3, splittable, (*world).split).needing(watchPorts),
		fault("management-cable-pulled", 2, inCluster, (*world).unplug).needing(watchPorts),
		fault("corosync-crash", 2, inCluster, (*world).corosyncCrash),
		fault("loss-after-corosync-stop", 0, inCluster, (*world).lossAfterCorosyncStop),
		fault("link-down", 2, withTwoLinks, (*world).linkDown),
		fault("link-flaps", 2, withTwoLinks, (*world).linkFlaps),
		fault("qdevice-down", 2, withQDevice, (*world).qdeviceDown),
		fault("osd-fails", 4, withCeph, (*world).osdFails),
		fault("mon-fails", 3, withCeph, (*world).monFails),
		fault("mgr-fails", 2, withCeph, (*world).mgrFails),
		fault("guest-crash", 4, always, (*world).guestCrash),
		fault("start-fails", 3, always, (*world).startFails),
		fault("io-error", 1, always, (*world).ioError),
		fault("paused-after-migration", 1, inCluster, (*world).pausedAfterMigration),
		fault("exporter-down", 1, always, (*world).exporterDown),
		fault("api-down", 1, always, (*world).apiDown),
		fault("near-miss", 0, withHA, (*world).nearMiss),
		fault("service-flaps", 0, always, (*world).serviceFlaps),
		fault("qdevice-flaps", 0, withQDevice, (*world).qdeviceFlaps),

		rareFault("long-power-loss", 3, 11*time.Minute, alone, (*world).powerLoss),
		rareFault("forced-quorum", 5, 2*time.Minute, withoutHA, (*world).forceQuorum),
		rareFault("maintenance-forgotten", 4, 8*time.Hour+20*time.Minute, threeWithHA, (*world).forgetMaintenance),
		rareFault("disarm-around-loss", 3, 12*time.Minute, withHA, (*world).disarmAroundLoss),
		rareFault("slow-fence", 1, 5*time.Minute, withHA, (*world).slowFence),
		rareFault("migrations-fail", 2, 0, inCluster, (*world).failMigrations),
		rareFault("migration-stalls", 1, 7*time.Minute, inCluster, (*world).stallMigration),
		rareFault("pause-in-migration", 1, 0, inCluster, (*world).pauseInMigration),
		rareFault("move-and-back", 1, 0, inCluster, (*world).moveAndBack),

		work("reboot", 4, always, (*world).reboot),
		work("maintenance", 3, withHA, (*world).maintain),
		work("migration", 3, inCluster, (*world).moveGuest),
		work("guest-stop", 3, always, (*world).stopGuest),
		work("backup", 1, always, (*world).snapshotBackup),
		work("stop-backup", 2, always, (*world).stopBackup),
		work("rollback", 1, always, (*world).rollback),
		work("restore", 1, always, (*world).restore),
		work("task-rotation", 1, always, (*world).rotateTasks),
		work("osd-restart", 1, withCeph, (*world).restartOSD),
		work("add-node", 1, resizable, (*world).joinNode),
		work("remove-node", 1, resizable, (*world).retireNode),
		work("exporter-restart", 2, always, (*world).restartExporter),
		work("prometheus-restart", 3, always, (*world).restartPrometheus),
		work("pager-reboot", 1, always, (*world).rebootPager),
		work("pager-away", 0, withPagers, (*world).keepPagerOff),
		work("new-pager", 1, withPagers, (*world).renewPager),
	}
	for _, c := range conditions() {
		all = append(all, c.action())
	}
	return append(all, networkActions()...)
}

func actionNamed(name string) action {
	all := actions()
	return all[slices.IndexFunc(all, func(a action) bool { return a.name == name })]
}

// picked returns the item that an event selects, if it is suitable. The same event selects the same item in a shorter sequence.
func picked[T any](e event, all []*T, suits func(*T) bool) *T {
	for i := range all {
		if one := all[(e.pick+i)%len(all)]; suits(one) {
			return one
		}
	}
	return nil
}

func (w *world) pickNode(e event, suits func(*node) bool) *node {
	return picked(e, w.nodes, func(n *node) bool { return n.member && n.on && suits(n) })
}

// pickGuest prefers the guests of the node that the same event would select.
func (w *world) pickGuest(e event, suits func(*guest) bool) *guest {
	e.pick = e.pick%w.shape.nodes*w.shape.guestsPerNode + e.pick/w.shape.nodes%w.shape.guestsPerNode
	return picked(e, w.guests, func(g *guest) bool { return g.node.on && !g.node.planned && !g.busy && g.lock == "" && suits(g) })
}

// hold sets a flag for the time of an event.
func (w *world) hold(e event, flag *bool, what string) {
	w.note("%s", what)
	*flag = true
	w.repairAfter(e.lasts, func() bool { return *flag }, func() {
		if *flag {
			w.note("over: %s", what)
		}
		*flag = false
	})
}

// when calls do as soon as ready is true.
func (w *world) when(ready func() bool, do func()) {
	if ready() {
		do()
		return
	}
	w.after(2*tick, func() { w.when(ready, do) })
}

func atMost(e event, d time.Duration) event {
	e.lasts = min(e.lasts, d)
	return e
}
