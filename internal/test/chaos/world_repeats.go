package chaos

import "time"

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
