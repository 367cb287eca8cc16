package opchaos

import (
	"testing"
	"testing/synctest"
	"time"
)

// Each case does by hand what a wrong operation would do.
func TestTheChecksNoticeWhatGoesWrong(t *testing.T) {
	const plain, off, underHA = 100, 101, 102
	p := plan{shape: shape{
		nodes: 3, version: version9, policy: "conditional", ceph: true, upsNode: 1,
		bootTimes: []time.Duration{time.Minute, time.Minute, time.Minute},
		guests: []guestShape{
			{home: 1, storage: cephStorage, order: 1, stopTime: time.Minute},
			{home: 2, storage: cephStorage, off: true},
			{home: 3, storage: cephStorage, order: 2, ha: true, stopTime: time.Second},
		},
	}}
	stop := func(w *world, timeout time.Duration) {
		w.shutDownGuest(w.guest(plain), stopRequest{timeout: timeout, force: true, by: byQuorate})
	}
	command := func(c crmCommand) func(*world) {
		return func(w *world) {
			c.node = w.nodes[0]
			w.ha.commands = append(w.ha.commands, c)
		}
	}
	for want, do := range map[string]func(*world){
		"":                               func(*world) {},
		"killed: timeout":                func(w *world) { stop(w, 10*time.Second) },
		"does not run: after other work": func(w *world) { stop(w, 2*time.Minute) },
		"not named: after other work":    func(w *world) { stop(w, 2*time.Minute) },
		"worse than without quorate: after other work": func(w *world) {
			w.powerOff(w.nodes[0], killedByWatchdog)
			w.powerOn(w.nodes[0])
		},
		"does not run: HA state stopped": func(w *world) {
			w.crash(w.nodes[2])
			w.powerOn(w.nodes[2])
			if err := w.setHAState(w.nodes[0], w.guest(underHA), "stopped"); err != nil {
				t.Error(err)
			}
		},
		"stopped guest starts: by quorate": func(w *world) { w.startGuest(w.guest(off), byQuorate) },
		"left: OSD flag":                   func(w *world) { w.ceph.setFlag("noout", true) },
		"left: maintenance mode":           command(crmCommand{verb: "enable"}),
		"left: HA is disarmed":             command(crmCommand{verb: "disarm", mode: "ignore"}),
		"left: requested HA state":         func(w *world) { w.guest(underHA).haState = "ignored" },
		"left: lock migrate":               func(w *world) { w.guest(plain).lock = "migrate" },
		"off with mains on: node":          func(w *world) { w.halt(w.nodes[1], false, byQuorate) },
		"off with mains on: the UPS node is back": func(w *world) {
			w.spawn(nil, func(a *activity) { powerCut(w, a, event{lasts: 2 * time.Minute}) })
			w.after(nil, 10*time.Second, func() { w.crash(w.ups.primary) })
			w.after(nil, 5*time.Minute, func() { w.powerOn(w.ups.primary) })
		},
		"order: shutdown": func(w *world) {
			w.want(true)
			stop(w, 2*time.Minute)
		},
		"order: in reverse": func(w *world) {
			w.want(true)
			w.offDeadline, w.offLastCall = w.now+time.Minute, time.Minute
			stop(w, 2*time.Minute)
		},
		"late: start": func(w *world) {
			w.want(true)
			stop(w, 2*time.Minute)
			w.after(nil, 2*time.Minute, func() { w.want(false) })
		},
		"killed: watchdog": func(w *world) {
			w.crashes++ // of a node that is back
			w.halt(w.nodes[0], true, byQuorate)
			w.halt(w.nodes[1], true, byQuorate)
			w.nodes[1].bootTime = 5 * time.Minute
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(p, false)
			w.after(nil, warmUp, func() { do(w) })
			w.playAll()
			if _, found := w.violation(want); !found && (want != "" || len(w.violations) > 0) {
				t.Errorf("want the violation %q:\n%s", want, w.story(len(w.diary)))
			}
		})
	}
}

// The guest has neither HA nor onboot, and its node crashes.
func TestAGuestThatIsOffWithoutQuorateTooPassesIfItIsNamed(t *testing.T) {
	w := playPlan(t, plan{
		shape: shape{
			nodes: 3, version: version9, upsNode: 1, bootTimes: make([]time.Duration, 3),
			guests: []guestShape{{home: 2, storage: nfsStorage}},
		},
		events: []event{{action: "node-crashes", lasts: time.Minute, pick: 1}},
	})

	if len(w.violations) > 0 || !w.offReasons[offAnyway] {
		t.Errorf("reasons %v:\n%s", w.offReasons, w.story(len(w.diary)))
	}
}

func TestOnlyTheLastOperationAndTheStatusNameAGuest(t *testing.T) {
	w := &world{guests: []*guest{{vmid: 100}}}
	for i, step := range []struct {
		command string
		exit    int
		output  string
		named   bool
	}{
		{opRolling, 1, "vm:100 is off", true},
		{opRolling, exitKilled, "", true},
		{opStatus, 0, "healthy", true},
		{opRolling, 0, "all nodes are updated", false},
		{opShutdown, 1, "vm:100 cannot be stopped", false},
		{opStatus, exitProblem, "vm:100 is off", true},
	} {
		w.noteResult(commandLine{command: step.command}, step.exit, step.output)

		if got := w.guests[0].named; got != step.named {
			t.Errorf("step %d: named: %t", i, got)
		}
	}
}
