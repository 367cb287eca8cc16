package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// scrapeParts shows the parts once a minute.
func (n *node) scrapeParts(minutes int, states ...PartState) {
	for range minutes {
		n.tracker.ObserveParts(n.now, states, nil)
		n.run(time.Minute)
	}
}

func (n *node) periodsOf(p Part) int {
	for _, s := range n.facts.Failures {
		if s.Part == p {
			return s.Periods
		}
	}
	return 0
}

func TestFailuresCountByPeriodsAndNormalWorkDoesNot(t *testing.T) {
	testkit.Slow(t)
	osd := Part{Kind: CephDaemon, Name: "osd.3"}
	port := Part{Kind: Port, Name: "eno2"}
	down := PartState{Part: osd}
	fail := func(n *node) { n.scrapeParts(1, down) }
	for _, tt := range []struct {
		name        string
		event       func(*node)
		times, want int
		minutesUp   int
	}{
		{"seldom", fail, 4, 4, 60},
		{"too seldom", fail, 4, 0, 95},
		{"a burst", fail, 14, 2, 1},
		{"between scrapes", func(*node) {}, 4, 4, 20},
		{"one long outage", func(n *node) { n.scrapeParts(70, down) }, 1, 1, 5},
		{"a crash that the journal shows too", func(n *node) {
			n.tracker.ObserveParts(n.now, nil, []PartLog{{Part: osd, Crashed: n.now}})
			fail(n)
		}, 4, 4, 20},
		{"restarts by hand, of which the journal is read late", func(n *node) {
			fail(n)
			n.tracker.ObserveParts(n.now, nil, []PartLog{{Part: osd, Stopped: n.now.Add(-2 * time.Minute)}})
		}, 4, 0, 20},
		{"reboots of this node", func(n *node) { fail(n); n.boot(); fail(n) }, 4, 0, 20},
		{"this node is cut off", func(n *node) {
			n.setMembers("pve1")
			fail(n)
			n.setMembers("pve1", "pve2", "pve3")
		}, 4, 0, 20},
		{"another node stays off", func(n *node) { n.setMembers("pve1", "pve2"); fail(n) }, 5, 5, 30},
		{"its only port fails", func(n *node) {
			n.scrapeParts(1, PartState{Part: port, Up: true, CephNeeds: true})
			n.scrapeParts(1, PartState{Part: port, CephNeeds: true}, down)
		}, 4, 0, 20},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(t)
			up := PartState{Part: osd, Up: true}
			n.scrapeParts(1, up)
			for range tt.times {
				tt.event(n)
				up.Changes++
				n.scrapeParts(tt.minutesUp, up)
			}
			n.restart()
			n.scrapeParts(5, up)
			if got := n.periodsOf(osd); got != tt.want {
				t.Errorf("%d periods, want %d", got, tt.want)
			}
			n.scrapeParts(90, up)
			if got := n.periodsOf(osd); got != 0 {
				t.Errorf("%d periods after the quiet time", got)
			}
		})
	}
}

// failEvery20Minutes lets a part fail between two scrapes, and returns its last state.
func (n *node) failEvery20Minutes(times int, s PartState) PartState {
	n.scrapeParts(1, s)
	for range times {
		s.Changes += 2
		n.scrapeParts(20, s)
	}
	return s
}

func (n *node) wantPeriods(p Part, want int) {
	n.t.Helper()
	if got := n.periodsOf(p); got != want {
		n.t.Errorf("%s has %d periods, want %d", p.Name, got, want)
	}
}

func TestFailuresDoNotEndWhileThePartIsDown(t *testing.T) {
	n := newNode(t)
	up := n.failEvery20Minutes(4, PartState{Part: Part{Kind: Port, Name: "eno2"}, Up: true})
	n.scrapeParts(100, PartState{Part: up.Part})
	n.restart()
	n.scrapeParts(1, PartState{Part: up.Part})
	n.wantPeriods(up.Part, 5)
	n.scrapeParts(1, up)
	n.wantPeriods(up.Part, 0)
}

func TestFailuresDoNotEndWhileAServiceIsDead(t *testing.T) {
	n := newNode(t)
	log := PartLog{Part: Part{Kind: Service, Name: "pvedaemon"}, Dead: true}
	for range 4 {
		log.Crashed = n.now
		n.tracker.ObserveParts(n.now, nil, []PartLog{log})
		n.scrapeParts(20)
	}
	n.scrapeParts(100)
	n.restart()
	n.scrapeParts(1) // before the journal is read
	n.wantPeriods(log.Part, 4)
	log.Dead = false
	n.tracker.ObserveParts(n.now, nil, []PartLog{log})
	n.scrapeParts(1)
	n.wantPeriods(log.Part, 0)
}

func TestRebootsOfAnotherNodeExplainOnlyWhatDependsOnIt(t *testing.T) {
	for down, want := range map[PartState]int{
		{Part: Part{Kind: Port, Name: "eno1"}}:                4,
		{Part: Part{Kind: Port, Name: "eno2"}, Direct: true}:  0,
		{Part: Part{Kind: CephDaemon, Name: "osd.3"}}:         4,
		{Part: Part{Kind: CephDaemon, Name: "mon.pve1"}}:      0,
		{Part: Part{Kind: CephDaemon, Name: "mgr.pve1"}}:      0,
		{Part: Part{Kind: Service, Name: "corosync"}}:         4,
		{Part: Part{Kind: Service, Name: "corosync-qdevice"}}: 0,
	} {
		n := newNode(t)
		n.failDuringAbsences(down, "pve1", "pve2")
		n.wantPeriods(down.Part, want)
	}
}

func TestCorosyncMayWaitForTheQuorumDeviceWhenANodeLeaves(t *testing.T) {
	n := newNode(t)
	n.ring.QDevice.Configured = true
	down := PartState{Part: Part{Kind: Service, Name: "corosync"}}
	n.failDuringAbsences(down, "pve1", "pve2")
	n.wantPeriods(down.Part, 0)
}

func TestFailuresOfAPortThatCutsOffItsNodeCount(t *testing.T) {
	n := newNode(t)
	down := PartState{Part: Part{Kind: Port, Name: "eno1"}}
	n.failDuringAbsences(down, "pve1")
	n.wantPeriods(down.Part, 4)
}

func TestANodeThatStaysOffExplainsOnlyTheFirstFailureOfAMonitor(t *testing.T) {
	n := newNode(t)
	n.setMembers("pve1", "pve2")
	mon := Part{Kind: CephDaemon, Name: "mon.pve1"}
	n.scrapeParts(10)
	n.failEvery20Minutes(5, PartState{Part: mon, Up: true})
	n.wantPeriods(mon, 4)
}

// failDuringAbsences lets a part fail four times, each time while the ring has only these members.
func (n *node) failDuringAbsences(down PartState, members ...string) {
	up := down
	up.Up = true
	n.scrapeParts(1, up)
	for range 4 {
		n.setMembers(members...)
		n.scrapeParts(1, down)
		n.setMembers("pve1", "pve2", "pve3")
		n.scrapeParts(20, up)
	}
}

func TestFailuresOfARemovedManagerEndAfterADay(t *testing.T) {
	n := newNode(t)
	mgr := n.failEvery20Minutes(4, PartState{Part: Part{Kind: CephDaemon, Name: "mgr.pve1"}, Up: true}).Part
	n.scrapeParts(5, PartState{Part: mgr})
	n.now = n.now.Add(24 * time.Hour)
	n.scrapeParts(1, PartState{Part: mgr})
	n.wantPeriods(mgr, 0)
}

func TestFailuresBeforeALongShutdownAreNotContinued(t *testing.T) {
	n := newNode(t)
	osd := n.failEvery20Minutes(3, PartState{Part: Part{Kind: CephDaemon, Name: "osd.3"}, Up: true}).Part
	n.now = n.now.Add(48 * time.Hour)
	n.boot()
	n.tracker.ObserveParts(n.now, nil, []PartLog{{Part: osd, Crashed: n.now}})
	n.scrapeParts(1)
	n.wantPeriods(osd, 1)
}

func TestFailuresOfADirectCableDoNotCountDuringWorkOnAnotherNode(t *testing.T) {
	for direct, want := range map[bool]int{true: 0, false: 4} {
		n := newNode(t)
		n.setMembers("pve1", "pve2")
		n.scrapeParts(30)
		port := n.failEvery20Minutes(4, PartState{Part: Part{Kind: Port, Name: "eno2"}, Up: true, Direct: direct})
		n.wantPeriods(port.Part, want)
	}
}

func TestFailuresCountAndEndAfterTheClockIsSetBack(t *testing.T) {
	n := newNode(t)
	port := n.failEvery20Minutes(2, PartState{Part: Part{Kind: Port, Name: "eno2"}, Up: true})
	n.setMembers("pve1", "pve2")
	port.Changes += 2
	n.scrapeParts(1, port)
	n.setMembers("pve1", "pve2", "pve3")
	n.now = n.now.Add(-8 * time.Hour)
	n.scrapeParts(20, port)
	port = n.failEvery20Minutes(2, port)
	n.wantPeriods(port.Part, 4)
	n.scrapeParts(90, port)
	n.wantPeriods(port.Part, 0)
}

func TestFailuresOfNoPortCountDuringWorkOnTheOnlyOtherNode(t *testing.T) {
	n := newNode(t)
	n.ring.Members = n.ring.Members[:2]
	n.setMembers("pve1")
	n.scrapeParts(30)
	port := n.failEvery20Minutes(4, PartState{Part: Part{Kind: Port, Name: "eno2"}, Up: true})
	n.wantPeriods(port.Part, 0)
}

func TestCephsMapsFromBeforeABootShowNoFailure(t *testing.T) {
	osd := Part{Kind: CephDaemon, Name: "osd.4"}
	mgr := Part{Kind: CephDaemon, Name: "mgr.pve1"}
	oldOSD := PartState{Part: osd, Up: true, Changes: 40}
	newOSD := PartState{Part: osd, Up: true, Changes: 55}
	downOSD := PartState{Part: osd, Changes: 40}
	upMgr := PartState{Part: mgr, Up: true}
	type step struct {
		minutes int
		states  []PartState
	}
	show := func(minutes int, states ...PartState) step { return step{minutes, states} }
	for name, tt := range map[string]struct {
		start            func(*node)
		steps            []step
		wantOSD, wantMgr int
	}{
		"a cold start":                  {(*node).boot, []step{show(1, oldOSD, upMgr), show(1, downOSD, PartState{Part: mgr}), show(1, newOSD, upMgr)}, 0, 0},
		"only the epoch changes":        {(*node).boot, []step{show(1, oldOSD), show(1, newOSD)}, 0, 0},
		"the other nodes come late":     {(*node).boot, []step{show(45), show(1, oldOSD, upMgr), show(1, newOSD, PartState{Part: mgr})}, 0, 0},
		"the OSD starts slowly":         {(*node).boot, []step{show(15, oldOSD), show(3, downOSD), show(1, newOSD)}, 0, 0},
		"failures after the start":      {(*node).boot, []step{show(1, oldOSD, upMgr), show(4, newOSD, upMgr), show(1, downOSD, PartState{Part: mgr})}, 1, 1},
		"the first failure comes later": {(*node).boot, []step{show(20, newOSD), show(1, downOSD)}, 1, 0},
		"only the exporter restarts":    {(*node).restart, []step{show(1, oldOSD, upMgr), show(1, newOSD, PartState{Part: mgr})}, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			n.scrapeParts(1, oldOSD, upMgr)
			tt.start(n)
			for _, s := range tt.steps {
				n.scrapeParts(s.minutes, s.states...)
			}
			n.scrapeParts(5)
			n.wantPeriods(osd, tt.wantOSD)
			n.wantPeriods(mgr, tt.wantMgr)
		})
	}
}

func TestACrashJustAfterABootCounts(t *testing.T) {
	n := newNode(t)
	n.boot()
	osd := Part{Kind: CephDaemon, Name: "osd.4"}
	n.tracker.ObserveParts(n.now, []PartState{{Part: osd, Up: true}}, []PartLog{{Part: osd, Crashed: n.now}})
	n.scrapeParts(1)
	n.wantPeriods(osd, 1)
}
