package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

var vm100OnPBS = StoredGuest{ID: "qemu/100", Storage: "pbs"}

// An overdueCase is VM 100 at noon on Sunday, 14 June, five hours west of UTC. The exporter has just started.
type overdueCase struct {
	BackupEvidence
	guest GuestSchedule
	job   JobSelection
	last  time.Time
}

// june returns a time of that month in the zone of the node.
func june(day, hour int) time.Time {
	return time.Date(2026, 6, day, hour, 0, 0, 0, time.FixedZone("", -5*3600))
}

func TestABackupIsOverdueAfterTwoRunsThatNothingExplains(t *testing.T) {
	for _, tt := range []struct {
		name     string
		schedule string
		last     time.Time
		change   func(*overdueCase)
		want     JobHealth
	}{
		{"saved last night", "01:00", june(14, 2), nil, Works},
		{"one night missed", "01:00", june(13, 2), nil, Works},
		{"two nights missed", "01:00", june(12, 2), nil, Fails},
		{"the second run is due in UTC, but not on the node", "14:00", june(12, 15), nil, Works},
		{"an hourly job has missed less than a day", "hourly", june(13, 13), nil, Works},
		{"an hourly job has missed a day", "hourly", june(13, 11), nil, Fails},
		{"a job for workdays on a Sunday", "mon..fri 21:00", june(11, 22), nil, Works},
		{"a monthly job", "*-*-20 04:00", june(-11, 5), nil, Works},
		{"a monthly job has missed two runs", "*-*-20 04:00", june(-72, 5), nil, Fails},
		{"a job that has never been due", "2026-07-01 04:00", time.Time{}, nil, Works},

		{"the first run has not ended", "01:00", june(13, 2), func(c *overdueCase) { c.Tasks.Running.Backups = 1 }, Works},
		{"the second run, or any other backup, has not ended", "01:00", june(12, 2), func(c *overdueCase) { c.Tasks.Running.Backups = 1 }, Excused},
		{"a task hangs", "01:00", june(11, 2), func(c *overdueCase) { c.Tasks.Running.Backups = 1 }, Fails},
		{"the tasks have failed", "01:00", june(2, 2), func(c *overdueCase) {
			c.Failed = &FailedBackups{Any: true, Guests: map[StoredGuest]bool{vm100OnPBS: true}}
		}, Excused},
		{"the task of another storage has failed", "01:00", june(2, 2), func(c *overdueCase) {
			c.Failed = &FailedBackups{Any: true, Guests: map[StoredGuest]bool{{ID: "qemu/100", Storage: "nas"}: true}}
		}, Fails},

		{"the schedule was changed yesterday", "01:00", june(2, 2), func(c *overdueCase) { c.job.IsNew, c.job.SeenSince = true, june(13, 9) }, Excused},
		{"it was changed two runs ago", "01:00", june(2, 2), func(c *overdueCase) { c.job.IsNew, c.job.SeenSince = true, june(12, 9) }, Fails},

		{"no log of a backup is left", "01:00", time.Time{}, nil, Excused},
		{"and two runs have passed since the start", "01:00", time.Time{}, func(c *overdueCase) { c.job.SeenSince = june(12, 9) }, Fails},
		{"and the guest was restored since", "01:00", time.Time{}, func(c *overdueCase) {
			c.job.SeenSince = june(1, 9)
			c.Replaced = map[string]time.Time{"qemu/100": june(13, 9)}
		}, Works},
		{"and some logs are unread", "01:00", time.Time{}, func(c *overdueCase) { c.job.SeenSince, c.HasUnreadLogs = june(1, 9), true }, Undecided},
		{"the backup is of an earlier guest", "01:00", june(2, 2), func(c *overdueCase) { c.guest.Created = june(13, 9) }, Works},

		{"the node was off for days", "01:00", june(9, 2), func(c *overdueCase) { c.Tasks.ShutDown, c.Tasks.Boot = june(9, 18), june(13, 9) }, Excused},
		{"and two runs have passed since", "01:00", june(9, 2), func(c *overdueCase) { c.Tasks.ShutDown, c.Tasks.Boot = june(9, 18), june(12, 9) }, Fails},
		{"the node is off each night", "01:00", june(9, 2), func(c *overdueCase) { c.Tasks.ShutDown, c.Tasks.Boot = june(13, 18), june(14, 7) }, Fails},
		{"the node has crashed", "01:00", june(9, 2), func(c *overdueCase) { c.Tasks.ShutDown, c.Tasks.Boot = june(1, 18), june(14, 7) }, Fails},

		{"the guest is back from a node that was read", "01:00", june(2, 2), func(c *overdueCase) { c.moveAt(june(13, 9), true) }, Fails},
		{"it is back from one that was not read", "01:00", june(2, 2), func(c *overdueCase) { c.moveAt(june(13, 9), false) }, Excused},
		{"it has been back for two runs", "01:00", june(2, 2), func(c *overdueCase) { c.moveAt(june(12, 9), false) }, Fails},
		{"it was only restarted", "01:00", june(2, 2), func(c *overdueCase) {
			c.moveAt(june(13, 9), false)
			c.guest.Arrived = june(1, 0)
		}, Fails},
	} {
		c := &overdueCase{last: tt.last, guest: GuestSchedule{ID: "qemu/100"}}
		c.job = JobSelection{Schedule: tt.schedule, Storage: "pbs", SeenSince: june(14, 12)}
		c.BackupEvidence = BackupEvidence{Now: june(14, 12), SeesAllNodes: true, LastBackup: func(StoredGuest) time.Time { return c.last }}
		if tt.change != nil {
			tt.change(c)
		}

		c.guest.Selections = []JobSelection{c.job}
		if got := c.JudgeBackups([]GuestSchedule{c.guest})[vm100OnPBS]; got != tt.want {
			t.Errorf("%s: got judgement %d, want %d", tt.name, got, tt.want)
		}
	}
}

func (c *overdueCase) moveAt(at time.Time, seesAllNodes bool) {
	c.guest.Arrived = at
	c.Tasks.Started = map[string]time.Time{"qemu/100": at}
	c.SeesAllNodes = seesAllNodes
}

func TestTheArrivalOfAGuestIsItsMoveOrElseTheTimeOfItsFile(t *testing.T) {
	c := newBackupCluster(t, nil)
	c.expect(0, "lxc/101 0; qemu/100 0")

	c.files["nodes/pve1/qemu-server/102.conf"] = c.files["nodes/pve2/qemu-server/102.conf"]
	delete(c.files, "nodes/pve2/qemu-server/102.conf")
	guests := c.expect(time.Minute, "lxc/101 0; qemu/100 0; qemu/102 0")

	if got, want := c.show(guests[1].Arrived)+", "+c.show(guests[2].Arrived), "Mon 01 00:00, Sun 14 12:01"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A scheduledSite is an apiSite with a backup job. The nodes are in UTC.
type scheduledSite struct {
	*apiSite
	job string // as /cluster/backup lists it
}

func newScheduledSite(t *testing.T, job string) *scheduledSite {
	s := &scheduledSite{apiSite: newAPISite(t), job: job}
	s.watch = NewClusterWatch(s, func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	return s
}

func (s *scheduledSite) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	if err := s.apiSite.Do(ctx, method, path, params, out); err != nil {
		return err
	}

	switch {
	case path == "/cluster/backup":
		return json.Unmarshal([]byte("["+s.job+"]"), out)
	case strings.HasSuffix(path, "/time"):
		return json.Unmarshal(fmt.Appendf(nil, `{"time":%d,"localtime":%[1]d,"timezone":"UTC"}`, s.now.Unix()), out)
	}
	return nil
}

func (s *scheduledSite) want100(want JobHealth) {
	s.t.Helper()
	node := s.guestsOn[100]
	evidence, isRead := s.view.BackupEvidence(node, s.now)
	if !isRead {
		s.t.Fatalf("%s is not read", node)
	}
	if got := evidence.JudgeBackups(s.watch.Schedules()[node])[vm100OnPBS]; got != want {
		s.t.Fatalf("got judgement %d, want %d", got, want)
	}
}

const nightlyJob = `{"id":"nightly","schedule":"01:00","storage":"pbs","vmid":"100"}`

func TestWithATokenTheJobsAreComparedWithTheLogsOfAllNodes(t *testing.T) {
	s := newScheduledSite(t, nightlyJob)
	s.addBackup("pve1", "pbs", 12, 100)
	s.pass(time.Minute)
	s.want100(Fails)

	s.addBackup("pve2", "pbs", 0, 100)
	s.pass(time.Minute)
	s.want100(Works)

	if n := s.count("/cluster/backup"); n != 1 {
		t.Errorf("the jobs are read %d times in 2 minutes", n)
	}
}

func TestWithATokenAChangedJobGetsTwoRuns(t *testing.T) {
	for job, want := range map[string]JobHealth{
		nightlyJob: Fails,
		strings.Replace(nightlyJob, "01:00", "02:00", 1):        Excused,
		strings.Replace(nightlyJob, `"100"`, `"101"`, 1):        Works,
		strings.Replace(nightlyJob, `}`, `,"enabled":0}`, 1):    Works,
		strings.Replace(nightlyJob, `}`, `,"node":"pve2"}`, 1):  Works,
		nightlyJob + `,{"id":"bad","schedule":"often","all":1}`: Fails,
	} {
		t.Run(job, func(t *testing.T) {
			s := newScheduledSite(t, nightlyJob)
			s.addBackup("pve1", "pbs", 12, 100)
			s.pass(time.Minute)

			s.job = job
			s.pass(apiScheduleInterval)
			s.want100(want)
		})
	}
}

func TestWithATokenAGuestFromANodeThatWasNeverReadIsNotOverdue(t *testing.T) {
	s := newScheduledSite(t, nightlyJob)
	s.offline = "pve2"
	s.addBackup("pve1", "pbs", 12, 100)
	s.addTask("pve1", "qmstart", "100", "OK", time.Hour, "")
	s.pass(time.Minute)
	s.want100(Excused)

	s.offline = ""
	s.pass(time.Minute)
	s.want100(Fails)
}

func TestJobsThatCannotBeReadAreASourceThatIsDown(t *testing.T) {
	s := newScheduledSite(t, nightlyJob)
	s.failures["/cluster/backup"] = errors.New("no answer")
	s.pass(time.Minute)
	if status := s.watch.BackupJobStatus(); !status.Configured || status.Up || s.watch.Schedules() != nil {
		t.Errorf("the source is %+v, and the schedules are %v", status, s.watch.Schedules())
	}

	clear(s.failures)
	s.pass(time.Minute)
	if status := s.watch.BackupJobStatus(); !status.Up || s.watch.Schedules() == nil {
		t.Errorf("after the repair, the source is %+v, and the schedules are %v", status, s.watch.Schedules())
	}
}
