package guestwatch_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// faultDelay leaves half a minute of the ten for the rule and the message.
const faultDelay = 9*time.Minute + 30*time.Second

func TestAVMThatHangsIsStuckWithinTenMinutesUntilItWorks(t *testing.T) {
	for name, c := range map[string]struct {
		cpu              float64
		isIdle, balloons bool
	}{
		"it has worked":                   {},
		"it was idle, and its CPU spins":  {isIdle: true, cpu: 1},
		"it was idle, and has the driver": {isIdle: true, balloons: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{Guests: []pvesim.Guest{{VMID: 100, CPU: c.cpu}}})
			if c.balloons {
				s.LoadBalloonDriver(100)
			}
			if c.isIdle {
				s.SetInside(100, pvesim.Idle)
			}
			s.play(7 * time.Minute)

			s.SetInside(100, pvesim.Hanging)
			s.play(faultDelay)
			want(t, "after the hang", s.stuck(), pve.StuckHanging)
			s.restart()
			s.scrape()
			want(t, "after a restart of the exporter", s.stuck(), pve.StuckHanging)

			s.SetInside(100, pvesim.Working)
			s.scrape()
			want(t, "after its reset", s.stuck(), "")
		})
	}
}

func TestARestartOfTheExporterForgetsNoAgentThatHasAnswered(t *testing.T) {
	s := newSite(t, pvesim.Options{Guests: []pvesim.Guest{{VMID: 100, CPU: 1}}})
	s.play(2 * time.Minute)
	s.SetInside(100, pvesim.Hanging)
	s.restart()
	s.play(faultDelay)
	want(t, "the VM", s.stuck(), pve.StuckHanging)
}

func TestAVMThatWorksIsNeverStuck(t *testing.T) {
	for name, story := range map[string]func(*site){
		"idle": func(s *site) {
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Idle)
		},
		"an agent that never ran": func(s *site) {
			s.SetAgentRunning(100, false)
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Idle)
		},
		"idle, and then its agent is stopped": func(s *site) {
			s.SetInside(100, pvesim.Idle)
			s.play(2 * time.Minute)
			s.SetAgentRunning(100, false)
		},
		"its agent is stopped, and much later it is idle": func(s *site) {
			s.play(2 * time.Minute)
			s.SetAgentRunning(100, false)
			s.play(62 * time.Minute)
			s.SetInside(100, pvesim.Idle)
		},
		"all its programs are stopped, and its balloon driver answers": func(s *site) {
			s.LoadBalloonDriver(100)
			s.play(2 * time.Minute)
			s.SetAgentRunning(100, false)
			s.SetInside(100, pvesim.Idle)
		},
		"a reboot that is quiet for four minutes": func(s *site) {
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Hanging)
			s.play(4 * time.Minute)
			s.SetInside(100, pvesim.Working)
		},
		"paused": func(s *site) {
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Idle)
			s.Halt(100, "paused")
		},
		"a freeze of half a minute": func(s *site) {
			s.SetInside(100, pvesim.Frozen)
			s.play(time.Minute)
			s.SetInside(100, pvesim.Working)
		},
		"a failed thaw that its agent refutes": func(s *site) {
			s.play(2 * time.Minute)
			s.beginBackup(0, 0, failedThaw()...)
			s.endBackup()
			s.SetInside(100, pvesim.Idle)
		},
		"the failed thaw of another VM": func(s *site) {
			s.SetConfig(100, "tags", "no-agent")
			s.beginBackup(0, 0, append([]string{"INFO: Starting Backup of VM 100 (qemu)", "INFO: Starting Backup of VM 101 (qemu)"}, failedThaw()[1:]...)...)
			s.SetInside(100, pvesim.Idle)
		},
		"it hangs, and has the tag no-alert": func(s *site) {
			s.SetConfig(100, "tags", "no-alert")
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Hanging)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			story(s)
			s.play(20 * time.Minute)
			want(t, "it was stuck", s.wasStuck, false)
		})
	}
}

func failedThaw() []string {
	return []string{
		"INFO: Starting Backup of VM 100 (qemu)",
		"INFO: issuing guest-agent 'fs-thaw' command",
		"ERROR: VM 100 qga command 'guest-fsfreeze-thaw' failed - got timeout",
	}
}

func TestAVMThatStaysFrozenIsStuckWithinTenMinutesUntilItsThaw(t *testing.T) {
	for name, story := range map[string]func(*site){
		"its agent says so": func(*site) {},
		"its agent says so while the job saves other guests": func(s *site) { s.beginBackup(0, 0) },
		"the log says so while its backup goes on": func(s *site) {
			s.beginBackup(0, 0, failedThaw()...)
			s.SetLock(100, "backup")
		},
		"the log says so, and its agent is never asked": func(s *site) {
			s.SetConfig(100, "tags", "no-agent")
			s.beginBackup(0, 0, failedThaw()...)
			s.endBackup()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.play(2 * time.Minute)
			story(s)
			s.SetInside(100, pvesim.Frozen)
			s.play(faultDelay)
			want(t, "after the freeze", s.stuck(), pve.StuckFrozen)
			s.restart()
			s.scrape()
			want(t, "after a restart of the exporter", s.stuck(), pve.StuckFrozen)

			s.SetInside(100, pvesim.Working)
			s.play(3 * time.Minute)
			want(t, "after the thaw", s.stuck(), "")
		})
	}
}

func TestEachLockHasALimitOfTime(t *testing.T) {
	for _, lock := range append(pve.GuestLocks(), "of-a-later-release") {
		t.Run(lock, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.tasks.Running.Others = 1
			s.scrape()
			s.SetLock(100, lock)
			s.KillGuest(100)
			s.scrape()

			limit := pve.GuestLock(lock).TimeLimit()
			if limit == 0 {
				s.Advance(time.Hour)
				s.scrape()
				want(t, "a hibernated VM", s.stuck(), "")
				return
			}
			s.Advance(limit - time.Minute)
			s.scrape()
			want(t, "before the limit", s.stuck(), "")
			s.scrape()
			want(t, "after the limit", s.stuck(), pve.StuckLocked)
		})
	}
}

// The target of a backup in the mode snapshot stalls, or the VM hangs under a lock that was left over.
func TestARunningVMThatStopsWritingUnderALockIsStuck(t *testing.T) {
	for name, end := range map[string]func(*site){
		"it writes again":     func(s *site) { s.SetInside(100, pvesim.Working) },
		"the lock is removed": func(s *site) { s.SetLock(100, "") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.play(32 * time.Minute)
			s.SetLock(100, "backup")
			s.play(time.Minute)
			asked := s.requests("/agent/")

			s.SetInside(100, pvesim.Hanging)
			s.play(14 * time.Minute)
			want(t, "before the limit", s.stuck(), "")
			s.play(2 * time.Minute)
			want(t, "after the limit", s.stuck(), pve.StuckLocked)
			s.restart()
			s.scrape()
			want(t, "after a restart of the exporter", s.stuck(), pve.StuckLocked)
			want(t, "requests to its agent", s.requests("/agent/"), asked)

			end(s)
			s.scrape()
			want(t, "at the end", s.stuck(), "")
		})
	}
}

func TestAVMThatIsIdleUnderALockIsNotStuck(t *testing.T) {
	for name, story := range map[string]func(*site){
		"it has only written in its boot": func(s *site) {
			s.SetLock(100, "backup")
			s.play(5 * time.Minute)
		},
		"it has slept until its backup": func(s *site) {
			s.Halt(100, "suspended")
			s.play(32 * time.Minute)
			s.Halt(100, "")
			s.SetLock(100, "backup")
			s.play(5 * time.Minute)
		},
		"nothing has scraped the exporter": func(s *site) {
			s.scrape()
			s.Advance(40 * time.Minute)
			s.SetLock(100, "backup")
			s.play(5 * time.Minute)
		},
		"it has been idle before": func(s *site) {
			s.SetInside(100, pvesim.Idle)
			s.play(5 * time.Minute)
			s.SetInside(100, pvesim.Working)
			s.play(32 * time.Minute)
			s.SetLock(100, "backup")
		},
		"it was idle when it got the lock": func(s *site) {
			s.play(32 * time.Minute)
			s.SetInside(100, pvesim.Idle)
			s.play(5 * time.Minute)
			s.SetLock(100, "backup")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.SetAgentRunning(100, false)
			story(s)
			s.SetInside(100, pvesim.Idle)
			s.play(20 * time.Minute)
			want(t, "it was stuck", s.wasStuck, false)
		})
	}
}

func TestABackupMayKeepAGuestFromRunningThreeTimesAsLongAsUsual(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	backUp := func(d time.Duration) pve.StuckReason {
		s.scrape()
		s.beginBackup(0, 2*time.Hour)
		s.SetLock(100, "backup")
		s.Halt(100, "paused")
		s.scrape()
		s.restart()
		s.Advance(d)
		s.scrape()
		reason := s.stuck()

		s.SetLock(100, "")
		s.Halt(100, "")
		s.endBackup()
		s.scrape()
		want(t, "after the backup", s.stuck(), "")
		return reason
	}

	want(t, "a fifth of the usual time of its job", backUp(24*time.Minute), "")
	want(t, "twice its own time", backUp(48*time.Minute), "")
	want(t, "four times that", backUp(200*time.Minute), pve.StuckLocked)
}

func TestANewExporterJudgesALockByItsTask(t *testing.T) {
	for name, c := range map[string]struct {
		began                     time.Duration
		mustRun, wasStoppedBefore bool
		want                      pve.StuckReason
	}{
		"it has hung for hours":        {began: 20 * time.Hour, mustRun: true, want: pve.StuckLocked},
		"it has just begun":            {began: 2 * time.Minute, mustRun: true},
		"the guest need not run":       {began: 20 * time.Hour},
		"a user had stopped the guest": {began: 20 * time.Hour, mustRun: true, wasStoppedBefore: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.mustRun = c.mustRun
			if c.wasStoppedBefore {
				s.tasks.Stopped = map[string]time.Time{"qemu/100": s.Now().Add(-30 * time.Hour)}
			}
			s.beginBackup(c.began, 2*time.Minute)
			s.StartForBackup(100)
			s.play(3 * time.Minute)
			want(t, "the guest", s.stuck(), c.want)
		})
	}
}

func TestAGuestThatWasOffBeforeItsBackupIsNotStuck(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.KillGuest(100)
	s.play(3 * time.Minute)
	s.beginBackup(0, time.Minute)
	s.StartForBackup(100)
	s.play(40 * time.Minute)
	want(t, "it was stuck", s.wasStuck, false)
}

func TestOnlyAVMThatMustRunIsStuckInItsSleep(t *testing.T) {
	for mustRun, wanted := range map[bool]pve.StuckReason{true: pve.StuckAsleep, false: ""} {
		s := newSite(t, pvesim.Options{})
		s.mustRun = mustRun
		s.Halt(100, "suspended")
		s.play(3 * time.Minute)
		want(t, "the VM", s.stuck(), wanted)
	}
}

func TestAFailedThawIsOverOnceTheVMHasWrittenAfterItsBackup(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.SetConfig(100, "tags", "no-agent")
	backUp := func() {
		s.SetLock(100, "backup")
		s.play(time.Minute)
		s.SetLock(100, "")
	}

	s.beginBackup(0, 0, failedThaw()...)
	first := s.tasks.RecentBackups
	s.scrape()
	s.beginBackup(0, 0, failedThaw()...) // it waits for the first
	second := s.tasks.RecentBackups
	s.tasks.RecentBackups = first

	backUp()
	s.play(5 * time.Minute)
	s.SetInside(100, pvesim.Idle)
	s.play(6 * time.Minute)
	s.restart()
	s.play(6 * time.Minute)
	want(t, "it was stuck while the job saved other guests", s.wasStuck, false)

	first[0].End = s.Now()
	s.tasks.RecentBackups = append(first, second...)
	s.SetInside(100, pvesim.Working)
	s.play(time.Minute)
	backUp()
	s.SetInside(100, pvesim.Frozen)
	s.play(faultDelay)
	want(t, "after the job that has waited", s.stuck(), pve.StuckFrozen)
}

func TestAFreezeEndsWithAWriteIfItsAgentCanNoLongerBeAsked(t *testing.T) {
	for name, change := range map[string]func(*site){
		"the tag":      func(s *site) { s.SetConfig(100, "tags", "no-agent") },
		"the flag":     func(s *site) { s.mode = guestwatch.Off; s.restart() },
		"the option":   func(s *site) { s.SetConfig(100, "agent", "") },
		"no privilege": func(s *site) { s.Inject(pvesim.Rule{Path: "/nodes/*/qemu/*/agent/*", Status: 403}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.play(2 * time.Minute)
			s.SetInside(100, pvesim.Frozen)
			s.play(faultDelay)
			change(s)
			s.play(3 * time.Minute)
			want(t, "before the thaw", s.stuck(), pve.StuckFrozen)

			s.SetInside(100, pvesim.Working)
			s.play(time.Minute)
			want(t, "after the thaw", s.stuck(), "")
		})
	}
}

func TestAGuestStaysStuckUntilItRuns(t *testing.T) {
	for name, change := range map[string]func(*site){
		"a backup of only this guest waits for the one that hangs": func(s *site) {
			waiting := watch.NodeTask{UPID: "waiting", Type: pve.TaskBackup, ID: "100", Start: s.Now()}
			s.tasks.RunningTasks = append(s.tasks.RunningTasks, watch.RunningTask{NodeTask: waiting, Usual: 5 * time.Hour})
		},
		"the next job takes the place of the one that hangs": func(s *site) { s.beginBackup(0, time.Minute) },
		"it gets another lock":                               func(s *site) { s.SetLock(100, "snapshot-delete") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.scrape()
			s.beginBackup(0, time.Minute)
			s.SetLock(100, "backup")
			s.Halt(100, "paused")
			s.scrape()
			s.Advance(time.Hour)
			s.scrape()
			want(t, "after an hour", s.stuck(), pve.StuckLocked)

			change(s)
			s.scrape()
			want(t, "after the change", s.stuck(), pve.StuckLocked)
			s.Halt(100, "")
			s.scrape()
			want(t, "when it runs", s.stuck(), "")
		})
	}
}
