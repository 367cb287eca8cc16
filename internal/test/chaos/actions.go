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
	fits   func(shape) bool
	do     func(*world, event)
}

func always(shape) bool         { return true }
func inCluster(s shape) bool    { return s.nodes > 1 }
func withCeph(s shape) bool     { return s.osdsPerNode > 0 }
func withHA(s shape) bool       { return s.ha }
func withQDevice(s shape) bool  { return s.qdevice }
func withTwoLinks(s shape) bool { return s.nodes > 1 && s.links > 1 }
func resizable(s shape) bool    { return s.nodes > 2 && !s.qdevice }

// actions returns all that can happen. Faults are in faults.go, normal work is in work.go.
func actions() []action {
	return []action{
		{"power-loss", false, 5, always, (*world).powerLoss},
		{"master-power-loss", false, 2, withHA, (*world).masterPowerLoss},
		{"blackout", false, 1, inCluster, (*world).blackout},
		{"blackout-with-pager", false, 0, always, (*world).blackoutWithPager},
		{"outage-resets-pager", false, 0, inCluster, (*world).outageResetsPager},
		{"dead-for-good", false, 1, resizable, (*world).deadForGood},
		{"reboot-hangs", false, 1, inCluster, (*world).rebootHangs},
		{"loss-in-maintenance", false, 1, withHA, (*world).lossInMaintenance},
		{"cut-off", false, 2, inCluster, (*world).cutOffNode},
		{"corosync-crash", false, 2, inCluster, (*world).corosyncCrash},
		{"link-down", false, 2, withTwoLinks, (*world).linkDown},
		{"link-flaps", false, 2, withTwoLinks, (*world).linkFlaps},
		{"qdevice-down", false, 2, withQDevice, (*world).qdeviceDown},
		{"osd-fails", false, 4, withCeph, (*world).osdFails},
		{"mon-fails", false, 3, withCeph, (*world).monFails},
		{"mgr-fails", false, 2, withCeph, (*world).mgrFails},
		{"guest-crash", false, 4, always, (*world).guestCrash},
		{"start-fails", false, 3, always, (*world).startFails},
		{"io-error", false, 1, always, (*world).ioError},
		{"paused-after-migration", false, 1, inCluster, (*world).pausedAfterMigration},
		{"exporter-down", false, 1, always, (*world).exporterDown},
		{"api-down", false, 1, always, (*world).apiDown},
		{"near-miss", false, 0, withHA, (*world).nearMiss},

		{"reboot", true, 4, always, (*world).reboot},
		{"maintenance", true, 3, withHA, (*world).maintain},
		{"migration", true, 3, inCluster, (*world).moveGuest},
		{"guest-stop", true, 3, always, (*world).stopGuest},
		{"backup", true, 1, always, (*world).snapshotBackup},
		{"stop-backup", true, 2, always, (*world).stopBackup},
		{"rollback", true, 1, always, (*world).rollback},
		{"restore", true, 1, always, (*world).restore},
		{"task-rotation", true, 1, always, (*world).rotateTasks},
		{"osd-restart", true, 1, withCeph, (*world).restartOSD},
		{"add-node", true, 1, resizable, (*world).joinNode},
		{"remove-node", true, 1, resizable, (*world).retireNode},
		{"exporter-restart", true, 2, always, (*world).restartExporter},
		{"prometheus-restart", true, 3, always, (*world).restartPrometheus},
		{"pager-reboot", true, 1, always, (*world).rebootPager},
	}
}

func (w *world) do(e event) {
	all := append(actions(), networkActions()...)
	all[slices.IndexFunc(all, func(a action) bool { return a.name == e.action })].do(w, e)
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
	w.after(e.lasts, func() {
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
