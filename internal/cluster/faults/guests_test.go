package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestAGuestThatIsOffCountsUnlessItWasStopped(t *testing.T) {
	type steps = []func(*node)
	var (
		onBoot     = func(n *node) { n.mail.OnBoot = true }
		crash      = func(n *node) { n.guests[0].Status = "stopped" }
		runs       = func(n *node) { n.guests[0].Status = "running" }
		stop       = func(n *node) { n.mail.Stopped = n.now; crash(n) }
		start      = func(n *node) { n.mail.Started = n.now; runs(n) }
		killSome   = func(n *node) { n.mail.Killed = n.now }
		kill       = func(n *node) { killSome(n); crash(n) }
		rotate     = func(n *node) { n.mail = OwnGuest{OnBoot: n.mail.OnBoot}; n.restart() }
		reset      = (*node).boot
		replace    = func(n *node) { n.mail = OwnGuest{OnBoot: n.mail.OnBoot, Replaced: n.now}; crash(n); n.restart() }
		reboot     = func(n *node) { n.own.ShutDown = n.now; n.boot(); n.own.StartedAll = true }
		bulkStop   = func(n *node) { n.own.ShutDown = n.now; n.mail.LeftRunning = true }
		nextDay    = func(n *node) { n.now = n.now.Add(guestEndRetention) }
		leave      = func(n *node) { n.guests[0].Node = "pve2" }
		arrive     = func(n *node) { n.guests[0].Node = "pve1" }
		stopTask   = func(n *node) { n.mail.Stopped = n.now }
		setBack    = func(n *node) { n.now = n.now.Add(-2 * time.Hour); n.own.Boot = n.own.Boot.Add(-2 * time.Hour) }
		lose       = func(n *node) { n.waitForToken(); n.setMembers("pve1", "pve3") }
		take       = func(n *node) { arrive(n); crash(n) }
		lock       = func(n *node) { n.guests[0].Lock = "snapshot" }
		idle       = func(n *node) { n.own.Tasks = &pve.LockingTasks{} }
		cutOff     = func(n *node) { n.setMembers("pve1") }
		failStart  = func(n *node) { n.mail.Started = n.now }
		timeOut    = func(n *node) { stopTask(n); n.mail.MayStopLater = true }
		tenMinutes = func(n *node) { n.run(10 * time.Minute) }
		pause      = func(n *node) { n.guests[0].Status = "paused" }
		newStatus  = func(n *node) { n.guests[0].Status = "from-a-later-release" }
		powerOff   = func(n *node) { n.guests[0].Status = "shutdown" }
		backup     = func(n *node) {
			n.guests[0].Lock = "backup"
			runs(n)
			n.run(10 * time.Minute)
			n.guests[0].Lock = ""
			n.run(10 * time.Second)
			crash(n)
		}
	)
	for name, tt := range map[string]struct {
		steps
		want Cause
	}{
		"it crashes": {steps{onBoot, crash}, StartsAtBoot},
		"it has the lock of a task that has died":  {steps{onBoot, lock, crash, idle}, StartsAtBoot},
		"it crashes while its node is cut off":     {steps{onBoot, cutOff, crash}, StartsAtBoot},
		"it is paused":                             {steps{onBoot, pause}, ""},
		"it is paused, and its node is reset":      {steps{pause, reset}, Interrupted},
		"its status is not in the table":           {steps{onBoot, newStatus}, ""},
		"it powers off, and its process stays":     {steps{onBoot, powerOff}, StartsAtBoot},
		"it goes off after its shutdown timed out": {steps{onBoot, timeOut, tenMinutes, crash}, ""},
		"it ignores a shutdown, and crashes later": {steps{onBoot, timeOut, tenMinutes, tenMinutes, crash}, StartsAtBoot},
		"it crashes, and is started":               {steps{onBoot, crash, start}, ""},
		"it is stopped, and the lists rotate":      {steps{onBoot, stop, rotate}, ""},
		"it runs again without a task, and ends":   {steps{onBoot, stop, runs, crash}, StartsAtBoot},
		"it only seems to run in a backup":         {steps{onBoot, stop, backup}, ""},
		"it does not start after a reboot":         {steps{onBoot, reboot}, StartsAtBoot},
		"started by hand, it ends":                 {steps{crash}, Ended},
		"started by hand, it is killed":            {steps{kill, rotate}, Killed},
		"it survives a kill, and ends later":       {steps{killSome, crash}, Ended},
		"it ran when its node was reset":           {steps{rotate, reset}, Interrupted},
		"its node is reset twice":                  {steps{reset, reset}, Interrupted},
		"a new guest gets its ID":                  {steps{onBoot, replace}, ""},
		"the same, after it was killed":            {steps{kill, replace}, ""},
		"the new guest is started, and crashes":    {steps{onBoot, crash, replace, start, crash}, StartsAtBoot},
		"the new guest does not start at boot":     {steps{onBoot, replace, reboot}, StartsAtBoot},
		"it is stopped while pvestatd hangs":       {steps{onBoot, stopTask, crash}, ""},
		"it is stopped elsewhere, and moves back":  {steps{onBoot, leave, crash, arrive}, ""},
		"it has moved here before the reset":       {steps{leave, reboot, runs, rotate, arrive, reset}, Interrupted},
		"it is stopped after a step of the clock":  {steps{onBoot, setBack, stop}, ""},
		"it was killed a day ago":                  {steps{kill, nextDay}, Killed},
		"it is taken from a dead node":             {steps{leave, lose, take}, ""},
		"the same, and its start fails":            {steps{leave, lose, take, failStart}, NodeLost},
		"a bulk shutdown leaves it out, a reset":   {steps{bulkStop, reset}, Interrupted},
		"it is started after the reset":            {steps{reset, start}, ""},
		"nobody has started it within a day":       {steps{reset, nextDay}, ""},
		"it was stopped before the reset":          {steps{stop, reset}, ""},
		"it had ended before the reset":            {steps{crash, reset}, Ended},
		"started by hand, and its node shuts down": {steps{reboot}, ""},
	} {
		n := newNode(t)
		for _, step := range tt.steps {
			step(n)
			n.run(2 * time.Minute)
		}
		var got Cause
		for _, g := range n.facts.Off {
			if !g.Since.IsZero() {
				got = g.Cause
			}
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		needsAlert := tt.want != "" && tt.want != Ended
		if should := n.facts.ShouldRun[pve.IDOfVM(100)]; n.guests[0].Status == "stopped" && should != needsAlert {
			t.Errorf("%s: should run is %v", name, should)
		}
	}
}

func TestACloneThatWasNeverStartedIsOffOnPurpose(t *testing.T) {
	n := newNode(t)
	clone := pve.Guest{Kind: pve.KindVM, VMID: 400, Name: "clone", Node: "pve1", Status: "stopped"}
	n.guests = append(n.guests, clone)
	n.own.Guests[clone.ID()] = OwnGuest{OnBoot: true}
	n.run(time.Minute)
	n.restart()
	n.run(time.Minute)
	if should, known := n.facts.ShouldRun[clone.ID()]; should || !known || n.facts.Off != nil {
		t.Errorf("got %v and %v", n.facts.ShouldRun, n.facts.Off)
	}
}

func TestTheFirstReadingTrustsOnlyTasksThatReachBackToTheBoot(t *testing.T) {
	for name, tt := range map[string]struct {
		startedAll, wasStarted bool
		isReported             bool
	}{
		"it has never run":                 {startedAll: true},
		"it was started, and has crashed":  {startedAll: true, wasStarted: true, isReported: true},
		"its start may have left the list": {isReported: true},
	} {
		n := newNode(t)
		n.tracker, _ = New(nil, n.now)
		n.own.StartedAll = tt.startedAll
		n.guests[0].Status = "stopped"
		n.mail.OnBoot = true
		if !tt.wasStarted {
			n.mail.Started = time.Time{}
		}

		n.run(5 * time.Minute)
		if isReported := n.facts.Off != nil; isReported != tt.isReported {
			t.Errorf("%s: got %v", name, n.facts.Off)
		}
	}
}

func TestAGuestWaitsForADelayedStartAllButNotForEver(t *testing.T) {
	for _, first := range []pve.GuestStatus{pve.StatusStopped, pve.StatusUnknown} {
		n := newNode(t)
		n.mail.OnBoot = true
		n.own.ShutDown = n.now
		n.boot() // the guest was last seen running
		n.guests[0].Status = first
		n.run(10 * time.Second)
		n.guests[0].Status = pve.StatusStopped

		n.run(6 * time.Minute)
		if n.facts.Off != nil {
			t.Errorf("%s at first: during the longest delay: %v", first, n.facts.Off)
		}
		n.run(time.Minute)
		if len(n.facts.Off) != 1 {
			t.Errorf("%s at first: after the delay: got %v, want vm:100", first, n.facts.Off)
		}
	}
}

func TestAFailedStartDoesNotWaitForTheEndOfStartAll(t *testing.T) {
	n := newNode(t)
	n.mail.OnBoot = true
	n.own.ShutDown = n.now
	n.boot()
	n.mail.Started = n.now

	n.run(2 * time.Minute)
	if len(n.facts.Off) != 1 {
		t.Errorf("got %v, want vm:100", n.facts.Off)
	}
}

func TestAnHAGuestIsOffSinceTheLossOfItsNode(t *testing.T) {
	n := newNode(t)
	n.ha = &pve.HA{Services: []pve.HAService{{SID: "vm:300", Node: "pve3", State: "started", Requested: "started"}}}
	lost := n.now
	n.waitForToken()
	n.setMembers("pve1", "pve2")
	n.run(2 * time.Minute)
	n.ha.Services[0].Node = "pve2"
	n.guests[1].Node = "pve2"
	n.guests[1].Status = "stopped"
	n.run(time.Minute)
	want := OffGuest{ID: pve.IDOfVM(300), Name: "web", Node: "pve2", Cause: UnderHA, Since: lost}
	if len(n.facts.Off) != 1 || n.facts.Off[0] != want {
		t.Errorf("got %v, want %v", n.facts.Off, want)
	}
	if got := n.facts.RanOn["pve3"]; got != 1 {
		t.Errorf("pve3 has failed with %d guests, want 1", got)
	}
}

func TestAnHAGuestGetsTimeToStartAfterAReboot(t *testing.T) {
	for name, after := range map[string]struct{ state, arming, mode string }{
		"its start takes long": {"started", pve.HAArmed, "active"},
		"the agent is dead":    {"freeze", pve.HAArmed, "restart"},
		"the manager is dead":  {"freeze", pve.HAStandby, "active"},
		"HA is disarmed":       {"freeze", pve.HADisarmed, "disarm"},
	} {
		n := newNode(t)
		n.ha = &pve.HA{
			Services: []pve.HAService{{SID: "vm:100", Node: "pve1", State: "freeze", Requested: "started"}},
			LRMs:     []pve.HALRM{{Node: "pve1", Mode: "restart", Updated: n.now}},
		}
		n.mail.Stopped = n.now
		n.guests[0].Status = "stopped"
		n.run(2 * time.Minute)
		n.boot()
		n.mail = OwnGuest{}
		n.ha.Services[0].State = pve.HAState(after.state)
		n.ha.Arming = after.arming
		n.ha.LRMs[0].Mode = pve.LRMMode(after.mode)
		due := n.now.Add(time.Second)
		n.run(time.Minute)
		if n.facts.Off != nil {
			t.Errorf("%s: after a minute: %v", name, n.facts.Off)
		}
		n.run(time.Minute)
		if len(n.facts.Off) != 1 || !n.facts.Off[0].Since.Equal(due) {
			t.Errorf("%s: got %v, want one since %v", name, n.facts.Off, due)
		}
	}
}

// Without watchdog-mux, the agent exits after the boot, and its last status has the same mode as before a reboot.
func TestAFrozenGuestIsOffIfItsAgentExitsAfterTheBoot(t *testing.T) {
	n := newNode(t)
	n.ha = &pve.HA{
		Services: []pve.HAService{{SID: "vm:100", Node: "pve1", State: "freeze", Requested: "started"}},
		LRMs:     []pve.HALRM{{Node: "pve1", Mode: "restart", Updated: n.now}},
	}
	n.mail.Stopped = n.now
	n.guests[0].Status = "stopped"
	n.run(5 * time.Minute)
	if n.facts.Off != nil {
		t.Errorf("during a slow shutdown: %v", n.facts.Off)
	}

	n.boot()
	n.mail = OwnGuest{}
	n.run(20 * time.Second)
	n.ha.LRMs[0].Updated = n.now
	n.run(3 * time.Minute)
	if len(n.facts.Off) != 1 || n.facts.Off[0].Cause != UnderHA {
		t.Errorf("after the boot: got %v, want the HA guest", n.facts.Off)
	}
}

func TestARequestToStartAGuestCountsWhileHAIsDisarmed(t *testing.T) {
	n := newNode(t)
	n.ha = &pve.HA{Arming: pve.HADisarmed, Services: []pve.HAService{{SID: "vm:100", Node: "pve1", State: "freeze", Requested: "stopped"}}}
	n.mail.Stopped = n.now
	n.guests[0].Status = "stopped"
	n.run(2 * time.Minute)
	n.ha.Services[0].Requested = "started"
	n.run(2 * time.Minute)
	if len(n.facts.Off) != 1 || n.facts.Off[0].Cause != UnderHA {
		t.Errorf("got %v", n.facts.Off)
	}
}

func TestAGuestIsNotOffWhileItsNodeIsOnlyCutOff(t *testing.T) {
	n := newNode(t)
	n.probes = map[string]bool{"pve2": true, "pve3": true}
	n.waitForToken()
	n.setMembers("pve1", "pve2")
	n.run(5 * time.Minute)
	n.probes["pve3"] = false
	died := n.now.Add(time.Second)
	n.run(time.Minute)
	n.probes["pve3"] = true
	n.guests[1].Status = "stopped"
	n.setMembers("pve1", "pve2", "pve3")
	n.run(time.Minute)
	if off := n.facts.Off; len(off) != 1 || !off[0].Since.Equal(died) {
		t.Errorf("got %v, want vm:300 since %v", off, died)
	}
}

func TestAnHAGuestIsOffFromTheBootAfterAReset(t *testing.T) {
	n := newNode(t)
	n.ha = &pve.HA{Services: []pve.HAService{{SID: "vm:100", Node: "pve1", State: "started", Requested: "started"}}}
	n.run(time.Second)
	n.boot()
	n.guests[0].Status = "unknown"
	n.run(time.Minute)
	if n.facts.Off != nil {
		t.Errorf("without a status: %v", n.facts.Off)
	}
	n.guests[0].Status = "stopped"
	n.run(time.Second)
	want := OffGuest{ID: pve.IDOfVM(100), Name: "mail", Node: "pve1", Cause: UnderHA, Since: n.own.Boot}
	if len(n.facts.Off) != 1 || n.facts.Off[0] != want {
		t.Errorf("got %v, want %v", n.facts.Off, want)
	}
}

func TestTheTimeAtWhichAGuestStoppedIsKeptUntilItRuns(t *testing.T) {
	n := newNode(t)
	n.run(time.Minute)
	n.guests[0].Status = "stopped"
	stopped := n.now.Add(time.Second)
	n.run(time.Minute)
	n.restart()
	n.run(time.Minute)
	if got := n.facts.Guests[0].Stopped; !got.Equal(stopped) {
		t.Errorf("stopped at %v, want %v", got, stopped)
	}

	n.guests[0].Status = "running"
	n.run(time.Second)
	if got := n.facts.Guests[0].Stopped; !got.IsZero() {
		t.Errorf("a guest that runs has stopped at %v", got)
	}
}

func TestAGuestIsRememberedWithItsLostNodeUntilThatIsBack(t *testing.T) {
	n := newNode(t)
	expect := func(when, want string) {
		t.Helper()
		n.run(10 * time.Second)
		if got := n.facts.Guests[1].LostWith; got != want {
			t.Errorf("%s, vm:300 was lost with %q, want %q", when, got, want)
		}
	}

	n.waitForToken()
	n.setMembers("pve1", "pve2")
	expect("on the lost node", "")

	n.guests[1].Node = "pve2"
	expect("after the failover", "pve3")

	n.guests[1].Node = "pve1"
	n.restart()
	expect("after a migration and a restart of the exporter", "pve3")

	n.setMembers("pve1", "pve2", "pve3")
	expect("after the return of the node", "")
}

func TestTheGuestsOfAFailedNodeAreCountedOnlyIfTheyWereRead(t *testing.T) {
	for name, tt := range map[string]struct {
		guests []pve.Guest
		known  bool
	}{
		"the list was not read": {nil, false},
		"a guest had no status": {[]pve.Guest{{Kind: pve.KindVM, VMID: 300, Node: "pve3", Status: "unknown"}}, false},
		"the guest was off":     {[]pve.Guest{{Kind: pve.KindVM, VMID: 300, Name: "web", Node: "pve3", Status: "stopped"}}, true},
		"there are no guests":   {[]pve.Guest{}, true},
	} {
		n := newNode(t)
		n.tracker, _ = New(nil, n.now)
		n.guests = tt.guests
		n.run(time.Minute)

		n.waitForToken()
		n.setMembers("pve1", "pve2")
		n.run(time.Minute)
		if count, known := n.facts.RanOn["pve3"]; count != 0 || known != tt.known {
			t.Errorf("%s: got %v", name, n.facts.RanOn)
		}
	}
}

func TestATemplateIsNotMissingAfterABootWithoutPVEStatd(t *testing.T) {
	n := newNode(t)
	n.own.ShutDown = n.now
	n.boot()
	template := pve.Guest{Kind: pve.KindVM, VMID: 900, Node: "pve1", Status: "stopped"}
	n.guests = append(n.guests, template)
	n.own.Guests[template.ID()] = OwnGuest{OnBoot: true}

	n.run(5 * time.Minute)
	if n.facts.Off != nil {
		t.Errorf("got %v", n.facts.Off)
	}
}

// A maintenance lets HA ignore a guest that stays on its node, and shuts the guest down with a task.
func TestAnHAGuestThatAMaintenanceStopsIsNoFault(t *testing.T) {
	for _, stoppedByTask := range []bool{true, false} {
		n := newNode(t)
		n.mail.OnBoot = true
		n.ha = &pve.HA{Services: []pve.HAService{
			{SID: "vm:100", Known: true, Node: "pve1", State: pve.HAServiceStarted, Requested: pve.HARequestStarted},
		}}
		n.run(time.Minute)
		n.ha = &pve.HA{Services: []pve.HAService{{SID: "vm:100", Requested: pve.HARequestIgnored}}}
		n.run(20 * time.Second)

		n.guests[0].Status = "stopped"
		if stoppedByTask {
			n.mail.Stopped = n.now
		}
		n.run(30 * time.Minute)
		if should := n.facts.ShouldRun[pve.IDOfVM(100)]; should == stoppedByTask {
			t.Errorf("stopped by a task: %t; should run: %t", stoppedByTask, should)
		}
	}
}
