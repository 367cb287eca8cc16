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
