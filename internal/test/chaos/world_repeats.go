package chaos

import (
	"slices"
	"time"
)

// Faults that come and go. Their alerts need hours, so random plans do not have them.
const (
	serviceFlaps kind = "service flaps"
	qdeviceFlaps kind = "quorum device flaps"
)

// repeat holds a condition in which something fails every 8 minutes, the last time at its end.
func (w *world) repeat(e event, s subject, fail func()) {
	w.holdCondition(s, e.lasts)
	for at := e.lasts; at > 0; at -= 8 * time.Minute {
		w.after(at, fail)
	}
}

func (w *world) serviceFlaps(e event) {
	if n := w.pickNode(e, isConnected); n != nil {
		w.repeat(e, subject{kind: serviceFlaps, node: n}, func() {
			n.journal.Fail(w.clock(w.now), "pvedaemon.service")
			n.journal.Started(w.clock(w.now), "pvedaemon.service")
			n.journal.changes++
		})
	}
}

func (w *world) qdeviceFlaps(e event) {
	w.repeat(e, subject{kind: qdeviceFlaps}, func() { w.qdeviceDown(event{lasts: time.Minute}) })
}

// Random faults can also hit the same part several times. A message about that is true, but not needed.
const (
	corosyncRepeats kind = "corosync fails repeatedly"
	qdeviceRepeats  kind = "quorum device fails repeatedly"
	daemonRepeats   kind = "a daemon of Ceph fails repeatedly"
	portRepeats     kind = "a port fails repeatedly"

	// seriesLasts is the longest time between two failures that belong together.
	seriesLasts = 90 * time.Minute
	// repeatedFailures is the least number of failures that is "again and again".
	repeatedFailures = 4
)

func (k kind) isRepeat() bool {
	return k.in(corosyncRepeats, qdeviceRepeats, daemonRepeats, portRepeats)
}

// observeRepeats adds a trouble for each part that is down, and has failed often before.
func (t *truth) observeRepeats() {
	w := t.world
	t.countFailure(w.qdeviceOff && !w.has(qdeviceFlaps), subject{kind: qdeviceRepeats})
	for _, n := range w.members() {
		t.countFailure(n.corosyncOff && !n.joins, subject{kind: corosyncRepeats, node: n})
		t.countFailure(n.unplugged || n.bondPortOff || !w.hasCarrier(n), subject{kind: portRepeats, node: n})
	}
	if w.ceph == nil {
		return
	}
	for _, d := range slices.Concat(w.ceph.mons, w.ceph.mgrs) {
		t.countFailure(d.failed, subject{kind: daemonRepeats, node: d.node, daemon: d})
	}
}

func (t *truth) countFailure(isDown bool, s subject) {
	if isDown {
		t.failures[s] = extend(t.failures[s], t.world.now)
		t.addIf(len(t.failures[s]) >= repeatedFailures, s)
	}
}
