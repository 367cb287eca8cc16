package opchaos

import (
	"slices"
	"time"
)

// ups supplies all nodes. NUT is set up as docs/guides/power-off.md describes it: one node is the primary, all others are secondaries.
type ups struct {
	w       *world
	primary *node

	cuts      int           // events that keep the mains off
	output    bool          // the nodes have power
	charge    time.Duration // how long the battery lasts
	cutAt     time.Duration // when the mains failed
	forced    bool          // the primary has set FSD
	killPower bool          // it has also written its POWERDOWNFLAG
	cycling   bool          // the output is about to go off, or stays off for some seconds
	marked    []*node       // in the file on-battery of the primary; nil without that file
}

// Times of the UPS and of NUT.
const (
	fullCharge   = 15 * time.Minute
	lowCharge    = 4 * time.Minute
	rechargeRate = 10 // seconds with mains for one on battery
	offDelay     = time.Minute
	onDelay      = time.Minute // after offDelay

	upsmonPoll     = 5 * time.Second
	deadTime       = 15 * time.Second // until a secondary takes a lost UPS on battery for a low one
	secondaryDelay = 20 * time.Second
	onBatteryTimer = time.Minute
)

func (u *ups) mains() bool { return u.cuts == 0 }

func (u *ups) low() bool { return !u.mains() && u.charge <= lowCharge }

func (u *ups) tick() {
	switch {
	case u.mains():
		u.charge = min(u.charge+time.Second/rechargeRate, fullCharge)
		if !u.output && !u.cycling {
			u.switchOn()
		}
	case !u.output:
	case u.charge <= 0:
		u.switchOff(killedByBattery)
	default:
		u.charge -= time.Second
	}
}

func (u *ups) switchOff(cause killCause) {
	u.w.note("UPS: output off")
	u.output = false
	for _, n := range u.w.nodes {
		u.w.powerOff(n, cause)
	}
	u.forced = false
	u.killPower = false
}

func (u *ups) switchOn() {
	u.w.note("UPS: output on")
	u.output = true
	u.w.upsNodeLost = false
	u.w.powerReturned()
	for _, n := range u.w.nodes {
		u.w.powerOn(n)
	}
}

// nodeFails notes the loss of the primary at a time when it would have to switch the UPS, or to wake the nodes that go off.
func (u *ups) nodeFails(n *node) {
	othersGoOff := slices.ContainsFunc(u.w.nodes, func(o *node) bool { return o != n && (o.stopping || !o.powered && o.haltedBy == byQuorate) })
	if n == u.primary && (!u.mains() || u.w.wantsOff || othersGoOff) {
		u.w.upsNodeLost = true
	}
}

// hostHalts is the last step of a node. After FSD, the primary tells the UPS to switch its output off and on again.
func (u *ups) hostHalts(n *node, reboot bool) {
	if reboot && !u.mains() {
		u.nodeFails(n)
	}
	if n != u.primary || !u.killPower || reboot {
		return
	}
	u.cycling = true
	u.w.spawn(nil, func(a *activity) {
		a.sleep(offDelay)
		u.switchOff(killedByUPS)
		a.sleep(onDelay)
		u.cycling = false
	})
}

// startUpsmon starts the monitor of NUT on a node.
func (w *world) startUpsmon(n *node) {
	if n == w.ups.primary {
		w.ups.forced = false
		w.ups.killPower = false
		if marked := w.ups.marked; marked != nil {
			w.ups.marked = nil
			w.spawn(n, func(a *activity) { w.ups.wake(a, marked) })
		}
		w.spawn(n, w.ups.runPrimary)
	} else {
		w.spawn(n, func(a *activity) { w.ups.runSecondary(a, n) })
	}
}

// Time limits of the documented script.
const (
	timerLimit      = 8 * time.Minute
	lowBatteryLimit = 2 * time.Minute
)

func (u *ups) runPrimary(a *activity) {
	w, n := u.w, u.primary
	var timer *activity
	onBattery := false
	for ; !u.forced && !u.low(); a.sleep(upsmonPoll) {
		switch {
		case n.stopping:
			timer.kill()
			return
		case onBattery == !u.mains(), w.isReplay():
		case u.mains():
			timer.kill()
			u.marked = nil
			w.run(n, nil, "shutdown", "--undo")
		default:
			u.marked = slices.DeleteFunc(slices.Clone(w.nodes), func(other *node) bool { return !other.member })
			timer = w.spawn(n, func(a *activity) {
				a.sleep(onBatteryTimer)
				w.spawn(n, u.runTimerScript)
			})
		}
		onBattery = !u.mains()
	}
	timer.kill()
	if n.stopping {
		return
	}
	w.note("%s: upsmon sets FSD", n.name)
	u.forced = true
	u.killPower = true
	a.sleep(upsmonPoll) // until the secondaries have seen it
	u.shutDown(a, n, lowBatteryLimit, "--stay-on")
	w.halt(n, false, byQuorate)
}

// wake is the function wake of the script.
func (u *ups) wake(a *activity, nodes []*node) {
	for range 10 {
		a.sleep(time.Minute)
		if u.primary.files[shutdownScript] != "" {
			return
		}
		if u.marked == nil && !u.w.quorate(u.primary) && u.w.shape.wakeOnLAN {
			for _, n := range nodes {
				u.w.powerOn(n)
			}
		}
	}
}

func (u *ups) runTimerScript(a *activity) {
	if u.shutDown(a, u.primary, timerLimit, "--stay-on") {
		u.forced = true
	}
}

// shutDown is the function shut_down of the script.
func (u *ups) shutDown(a *activity, n *node, limit time.Duration, flags ...string) (succeeded bool) {
	if u.w.isReplay() {
		return false
	}

	end := u.w.now + limit
	for try := 1; try <= 3 && !n.stopping && u.w.now < end; try++ {
		p := u.w.run(n, nil, slices.Concat([]string{"shutdown", "--yes", "--within", (end - u.w.now).String()}, flags)...)
		a.until(p.hasEnded)
		if p.exit == 0 || p.exit == exitUnfinished || p.exit == exitInterrupted {
			return p.exit == 0
		}
	}
	return false
}

func (u *ups) runSecondary(a *activity, n *node) {
	w := u.w
	onBattery := false
	answered := w.now
	for ; ; a.sleep(upsmonPoll) {
		if n.stopping {
			return
		}
		if u.primary.api && !u.primary.stopping {
			answered = w.now
			onBattery = !u.mains()
			if u.forced {
				break
			}
		} else if onBattery && w.now-answered > deadTime {
			break
		}
	}
	a.sleep(secondaryDelay)
	if !n.stopping {
		u.shutDown(a, n, lowBatteryLimit)
		w.halt(n, false, byQuorate)
	}
}
