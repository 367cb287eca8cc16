package watch

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// newSiteWithClock returns a site whose clock can be set. That of the nodes is right, and they have booted two days ago.
func newSiteWithClock(t *testing.T, wrongBy time.Duration) *apiSite {
	s := newAPISite(t)
	s.now = time.Now()
	s.now = s.now.Add(-time.Duration(s.now.Nanosecond()))
	s.boot = s.nodeTime().Add(-48 * time.Hour)
	s.setOurClock(wrongBy)
	return s
}

func (s *apiSite) setOurClock(by time.Duration) {
	s.now = testkit.ClockSet(s.now, by)
	s.nodeAhead -= by
}

func TestTasksCountOnceAfterOurClockIsCorrected(t *testing.T) {
	for _, wrongBy := range []time.Duration{-8 * time.Hour, -10 * time.Minute, 2 * time.Hour} {
		s := newSiteWithClock(t, wrongBy)
		s.pass(time.Minute)
		s.addTask("pve1", "qmigrate", "102", "migration problems", 0, "")
		s.addTask("pve1", "qmstart", "100", "OK", 0, "")
		saved, _ := s.addBackup("pve1", "pbs", 0, 100)
		saved = saved.Round(0).Add(s.nodeAhead)
		s.pass(time.Minute)

		s.setOurClock(-wrongBy)
		s.pass(time.Minute)
		s.addTask("pve1", "qmigrate", "103", "migration problems", 0, "")
		s.addTask("pve1", "qmstop", "100", "OK", 0, "")
		stopped := s.nodeTime()
		s.pass(time.Minute)

		n := s.view.Nodes["pve1"]
		if n.Tasks.MigrationsFail != 2 || len(n.Tasks.NotMoved) != 2 {
			t.Errorf("%s: %d migrations have failed, of the guests %v", wrongBy, n.Tasks.MigrationsFail, n.Tasks.NotMoved)
		}
		if start, stop := n.Tasks.Started["qemu/100"], n.Tasks.Stopped["qemu/100"]; !start.Equal(saved) || !stop.Equal(stopped) {
			t.Errorf("%s: the start is at %s and the stop at %s, want %s and %s", wrongBy, start, stop, saved, stopped)
		}
		if n.Boot.Sub(s.boot).Abs() > pvestatdInterval {
			t.Errorf("%s: the boot is at %s, want %s", wrongBy, n.Boot, s.boot)
		}
		s.wantBackupsOf100(BackupTimes{"pbs": saved})
	}
}

func TestAMigrationCountsRightAfterTheClockOfItsNodeIsSet(t *testing.T) {
	for _, step := range []time.Duration{-time.Hour, time.Hour} {
		s := newAPISite(t)
		s.pass(time.Minute)

		s.nodeAhead = step
		s.boot = s.boot.Add(step)
		s.addTask("pve1", "qmigrate", "100", "migration problems", 0, "")
		end := s.now
		s.pass(roundInterval)
		if got := s.view.Nodes["pve1"].Tasks.NotMoved; !got["qemu/100"].Equal(end) {
			t.Errorf("%s: the failed migrations are %v, want one at %s", step, got, end)
		}
	}
}

func TestAPauseOfOurMachineMovesNoBoot(t *testing.T) {
	s := newSiteWithClock(t, 0)
	s.pass(time.Minute)
	before := s.view.Nodes["pve1"].Boot

	s.now = testkit.ClockSet(s.now, 3*time.Hour)
	s.pass(roundInterval)
	if after := s.view.Nodes["pve1"].Boot; !after.Equal(before) {
		t.Errorf("the boot has moved by %s", after.Sub(before))
	}
}

func TestTheClockIsReadOnceAnHour(t *testing.T) {
	s := newAPISite(t)
	for range 9 {
		s.addTask("pve1", "qmstart", "100", "OK", 0, "")
		s.pass(10 * time.Minute)
	}
	if n := s.count("pve1/time"); n != 2 {
		t.Errorf("%d requests in 90 minutes", n)
	}
}

func TestTheTimestampsOfHAAreOnOurClock(t *testing.T) {
	s := newAPISite(t)
	s.nodeAhead = 10 * time.Minute
	s.pass(time.Minute)

	written := s.nodeTime()
	read := s.watch.OnOurClock(func(context.Context) (pve.HA, error) {
		return pve.HA{At: s.now, Quorate: true, Master: "pve1", Updated: written, LRMs: []pve.HALRM{{Node: "pve2", Updated: written}}}, nil
	})
	first, _ := read(t.Context())
	if !first.Trusted() || !first.LRMs[0].Updated.Equal(s.now) {
		t.Errorf("at %s, the state is %+v", s.now, first)
	}

	// The manager would seem to be alive if a new comparison of the clocks changed its last timestamp.
	s.nodeAhead += 2 * time.Second
	s.pass(clockInterval)
	if second, _ := read(t.Context()); !second.Updated.Equal(first.Updated) {
		t.Errorf("the timestamp has moved by %s", second.Updated.Sub(first.Updated))
	}

	s.boot = s.boot.Add(-s.nodeAhead)
	s.nodeAhead = 0
	s.pass(factRetry + roundInterval)
	written = s.nodeTime()
	if third, _ := read(t.Context()); !third.Trusted() {
		t.Errorf("after the nodes' clocks were corrected, the state is %+v", third)
	}
}

func TestAQuickRebootIsOrderlyHoweverOldTheUptimeIs(t *testing.T) {
	for age := time.Duration(0); age <= time.Minute; age += 5 * time.Second {
		s := newAPISite(t)
		s.pass(time.Minute)
		s.addTask("pve1", "stopall", "", "OK", 0, "")
		boot := s.now.Add(time.Minute)
		s.now = boot.Add(2 * time.Minute)

		for _, sinceBoot := range []int64{9, 70} { // the second is a bulk start
			upid := fmt.Sprintf("UPID:pve1:00000001:%08X:%08X:startall::root@pam:", 100*sinceBoot, boot.Unix()+sinceBoot)
			s.tasks = append(s.tasks, pve.Task{UPID: upid, Node: "pve1", EndTime: pve.Int{V: boot.Unix() + sinceBoot + 5, Known: true}, Status: "OK"})
		}
		s.boot = boot.Add(age)
		s.pass(roundInterval)

		if n := s.view.Nodes["pve1"]; !n.Boot.Equal(boot) || !n.WasShutDown.V || !n.Tasks.StartedAll {
			t.Errorf("with an age of %s, the boot is %s late, orderly %v, and has started all: %t", age, n.Boot.Sub(boot), n.WasShutDown, n.Tasks.StartedAll)
		}
	}
}

func TestOnlyAnUptimeThatHasBegunAgainIsABoot(t *testing.T) {
	const day = 86400
	for name, tt := range map[string]struct {
		before, after, elapsed int64 // in seconds
		want                   bool
	}{
		"the node was paused":              {before: day, after: day + 15, elapsed: 120},
		"an old answer is repeated":        {before: day, after: day - 60, elapsed: 15},
		"a quick reset":                    {before: day, after: 20, elapsed: 45, want: true},
		"a reset soon after a boot":        {before: 100, after: 30, elapsed: 60, want: true},
		"a long gap with a longer uptime":  {before: 100, after: 3000, elapsed: day, want: true},
		"a boot while our machine is idle": {before: day, after: 3000, elapsed: 15, want: true},
	} {
		var c bootClock
		now := time.Unix(1_800_000_000, 0)
		c.observe(pve.Int{V: tt.before - 15, Known: true}, now.Add(-15*time.Second))
		c.observe(pve.Int{V: tt.before, Known: true}, now)
		boot := c.boot

		// The node is read as online in the meantime.
		now = now.Add(time.Duration(tt.elapsed) * time.Second)
		c.observe(pve.Int{V: tt.before, Known: true}, now.Add(-15*time.Second))
		c.observe(pve.Int{V: tt.after, Known: true}, now)
		if got := !c.boot.Equal(boot); got != tt.want {
			t.Errorf("%s: a boot is found: %t", name, got)
		}
	}
}
