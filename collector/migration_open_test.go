package collector

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/source/qemu"
)

// restarted returns the open faults of the next exporter.
func restarted(t *testing.T, open *faults.Open, now func() time.Time) *faults.Open {
	t.Helper()
	saved, err := open.Memory()
	if err != nil {
		t.Fatal(err)
	}

	next := faults.NewOpen(now)
	if err := next.Restore(saved); err != nil {
		t.Fatal(err)
	}
	return next
}

func TestAFaultOfQEMUContinuesAfterARestartOnlyForTheSameProcess(t *testing.T) {
	first, second := time.Unix(1_700_000_000, 1), time.Unix(1_700_000_000, 2)
	halted := func(process time.Time, status string) qemu.View {
		return qemu.View{Started: map[int]time.Time{100: process}, HasAnswered: map[int]bool{100: true}, Halted: map[int]string{100: status}}
	}
	silent := func(process time.Time, d time.Duration) qemu.View {
		return qemu.View{Started: map[int]time.Time{100: process}, Silent: map[int]time.Duration{100: d}}
	}

	paused, running := halted(first, "paused"), halted(first, "")
	stuck := halted(first, "paused")
	stuck.Stopped = map[int]time.Duration{100: 5 * time.Minute}
	onSource := halted(first, "")
	onSource.Stopped = map[int]time.Duration{100: time.Second}
	hung := silent(first, 11*time.Minute)
	silentAgain := silent(first, time.Second)
	silentAgain.HasAnswered = map[int]bool{100: true}

	type views = []qemu.View
	for name, tt := range map[string]struct {
		before qemu.View
		after  views  // one every 15 s
		want   string // the pauses and the silences in the last
	}{
		"it stays paused":               {stuck, views{paused, paused}, "map[100:5m15s] map[]"},
		"it stays on its source":        {stuck, views{onSource}, "map[100:5m0s] map[]"},
		"its first sample is late":      {stuck, views{{IsUnlisted: true}, silent(time.Time{}, 0), paused}, "map[100:5m0s] map[]"},
		"its state is not known yet":    {stuck, views{silent(first, 0)}, "map[] map[100:0s]"},
		"it was resumed, and is paused": {stuck, views{running, paused}, "map[] map[]"},
		"it was stopped":                {stuck, views{{}, paused}, "map[] map[]"},
		"a new process is paused":       {stuck, views{halted(second, "paused")}, "map[] map[]"},
		"a user has paused it":          {paused, views{paused}, "map[] map[]"},
		"it keeps hanging":              {hung, views{silent(first, 0), silent(first, 9*time.Second)}, "map[] map[100:11m0s]"},
		"no request has failed yet":     {hung, views{silent(first, 0)}, "map[] map[100:0s]"},
		"it has answered between two":   {hung, views{silent(first, time.Second), silentAgain}, "map[] map[100:1s]"},
		"it answers":                    {hung, views{running}, "map[] map[]"},
		"a new process does not answer": {hung, views{silent(second, time.Second)}, "map[] map[100:1s]"},
	} {
		for _, clockStep := range []time.Duration{0, -2 * time.Hour, 2 * time.Hour} {
			now := time.Unix(1_800_000_000, 0)
			clock := func() time.Time { return now }
			open := faults.NewOpen(clock)
			got := withOpenVMFaults(open, tt.before)

			now = now.Add(clockStep)
			open = restarted(t, open, clock)
			for _, v := range tt.after {
				now = now.Add(15 * time.Second)
				got = withOpenVMFaults(open, v)
			}
			if text := fmt.Sprint(got.Stopped, got.Silent); text != tt.want {
				t.Errorf("%s, with a step of %s: got %s, want %s", name, clockStep, text, tt.want)
			}
		}
	}
}

func TestAPauseFromBeforeTheExporterCountsIfTheTasksShowItsMigration(t *testing.T) {
	now := time.Now()
	tracker := qemu.NewTracker(now)
	arrived := qemu.Migration{Status: "completed"}
	sample := func(vmid int, state string, m qemu.Migration) {
		tracker.Sampled(vmid, qemu.Sample{At: now, VMState: state, Started: now.Add(-time.Hour), Migration: m})
	}
	sample(100, "paused", arrived)
	sample(101, "paused", qemu.Migration{}) // it was started here
	sample(102, "running", arrived)
	sample(102, "paused", arrived)

	src := Sources{
		Migrations: func(context.Context) (Migrations, error) { return Migrations{View: tracker.View(now)}, nil },
		PausedArrivals: func(_ context.Context, processes map[int]time.Time) map[int]time.Duration {
			paused := map[int]time.Duration{}
			for vmid, started := range processes {
				paused[vmid] = now.Sub(started)
			}
			return paused
		},
	}
	var m Metrics
	if err := MigrationSpec().Collect(t.Context(), src, &m); err != nil {
		t.Fatal(err)
	}
	wantJudged(t, factsOf(&m), migrationStopped, "vmid", map[string]float64{"100": 3600})
}
