package watch

import (
	"log/slog"
	"testing"
	"time"
)

// restartWatch replaces the watch of a site with one that continues from its saved state.
func (s *apiSite) restartWatch() {
	s.t.Helper()
	saved, err := s.watch.Memory()
	if err != nil {
		s.t.Fatal(err)
	}

	s.watch = NewClusterWatch(s, func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	if err := s.watch.Restore(saved); err != nil {
		s.t.Fatal(err)
	}
}

func TestWithATokenAnOldFailedBackupOutlastsARestart(t *testing.T) {
	for name, tt := range map[string]struct {
		meanwhile func(*apiSite)
		want      string
	}{
		"nothing happens":           {func(*apiSite) {}, "failed qemu/100 qemu/101"},
		"Proxmox VE drops the task": {func(s *apiSite) { s.tasks = nil }, "failed qemu/100 qemu/101"},
		"a guest is saved":          {func(s *apiSite) { s.addBackup("pve1", "pbs", 0, 100) }, "failed qemu/101"},
		"another node saves both":   {func(s *apiSite) { s.addBackup("pve2", "pbs", 0, 100, 101) }, "none"},
		"a guest is removed":        {func(s *apiSite) { delete(s.guestsOn, 100) }, "failed qemu/101"},
		"a new guest gets the ID":   {func(s *apiSite) { s.addTask("pve1", "qmcreate", "100", "OK", 0, "") }, "failed qemu/101"},
		"the job has been removed":  {func(s *apiSite) { s.jobs = "" }, "none"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newJobSite(t, "*-*-05 02:00", "sun 04:00")
			s.runJob(5, 2)
			s.now = s.now.Add(apiLookBack + 24*time.Hour)

			s.restartWatch()
			tt.meanwhile(s)
			s.pass(2 * time.Minute)
			s.wantFailed(tt.want)
		})
	}
}

func TestWithATokenASavedFailureThatWasRepairedIsNeverReported(t *testing.T) {
	s := newJobSite(t, "*-*-05 02:00", "sun 04:00")
	s.runJob(5, 2)
	s.now = s.now.Add(24 * time.Hour)

	s.restartWatch()
	s.addBackup("pve1", "pbs", 0, 100, 101)
	for range 12 {
		s.pass(roundInterval)
		if got := s.failedOfPVE1(); got != "unknown" && got != "none" {
			t.Fatalf("the backups are %q", got)
		}
	}
	s.wantFailed("none")
}

func TestWithATokenASavedFailureCountsSoonIfItCannotBeChecked(t *testing.T) {
	s := newJobSite(t, "*-*-05 02:00", "sun 04:00")
	s.runJob(5, 2)

	s.restartWatch()
	s.offline = "pve1"
	s.pass(30 * time.Second)
	s.wantFailed("failed qemu/100 qemu/101")
}

func TestAFailedMigrationOfTheLastTenMinutesIsFoundAfterARestart(t *testing.T) {
	const starting = "starting migration of VM 100 to node 'pve2' (192.0.2.2)\n"
	for name, tt := range map[string]struct {
		endedAgo, uptime time.Duration
		log              string
		want             string // the target
	}{
		"it is recent":          {2 * time.Minute, time.Hour, starting, "pve2"},
		"it is old":             {11 * time.Minute, time.Hour, starting, ""},
		"it was cancelled":      {2 * time.Minute, time.Hour, starting + "ERROR: interrupted by signal\n", ""},
		"it is before the boot": {5 * time.Minute, 3 * time.Minute, starting, ""},
	} {
		s := newAPISite(t)
		s.boot = s.now.Add(-tt.uptime)
		s.addTask("pve1", "qmigrate", "100", "migration problems", tt.endedAgo, tt.log)

		s.pass(roundInterval)
		if got := s.view.Nodes["pve1"].Tasks; got.NotMovedTo["qemu/100"] != tt.want || got.MigrationsFail != 0 {
			t.Errorf("%s: the targets are %v, and %d are counted", name, got.NotMovedTo, got.MigrationsFail)
		}

		s.pass(notMovedRetention - time.Minute)
		if got := s.view.Nodes["pve1"].Tasks.NotMoved; len(got) > 0 {
			t.Errorf("%s: %v stay", name, got)
		}
	}
}

func TestTheStartOfASelectionOutlastsARestartWhileTheSelectionDoes(t *testing.T) {
	read := func(schedule string, seenSince time.Time, isNew bool) map[string][]GuestSchedule {
		job := JobSelection{Schedule: schedule, Storage: "pbs", SeenSince: seenSince, IsNew: isNew}
		return map[string][]GuestSchedule{"pve1": {{ID: "qemu/100", Selections: []JobSelection{job}}}}
	}

	selections := &Selections{}
	for _, step := range []struct {
		name    string
		read    map[string][]GuestSchedule // the first of a new exporter
		want    time.Time
		wantNew bool
	}{
		{"the first start", read("01:00", june(1, 9), false), june(1, 9), false},
		{"a restart", read("01:00", june(5, 9), false), june(1, 9), false},
		{"the job is changed", read("02:00", june(6, 9), true), june(6, 9), true},
		{"another restart", read("02:00", june(7, 9), false), june(6, 9), true},
		{"the job is changed back", read("01:00", june(8, 9), false), june(8, 9), false},
		{"the clock is set back", read("01:00", june(2, 9), false), june(2, 9), false},
	} {
		saved, err := selections.Memory()
		if err != nil {
			t.Fatal(err)
		}
		selections = &Selections{}
		if err := selections.Restore(saved); err != nil {
			t.Fatal(err)
		}

		got := selections.Continue(step.read)["pve1"][0].Selections[0]
		if !got.SeenSince.Equal(step.want) || got.IsNew != step.wantNew {
			t.Errorf("%s: got %+v, want %s and %t", step.name, got, step.want, step.wantNew)
		}
	}
}
