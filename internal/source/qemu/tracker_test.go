package qemu

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/digitalocean/go-qemu/qmp/raw"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve/watch"
)

// sampleAt returns a sample at a number of seconds.
func sampleAt(at float64, state string, m Migration) Sample {
	return Sample{At: moment(at), VMState: state, Migration: m, Started: moment(-1000)}
}

// startedAt returns the same sample from another process.
func startedAt(at float64, s Sample) Sample {
	s.Started = moment(at)
	return s
}

func status(s string) Migration { return Migration{Status: s} }

func failed(why string) Migration { return Migration{Status: statusFailed, ErrorDesc: why} }

func trackerAt0() *Tracker { return NewTracker(moment(0)) }

func (tr *Tracker) all(samples ...Sample) *Tracker {
	for _, s := range samples {
		tr.Sampled(100, s)
	}
	return tr
}

// results returns what was counted, as "direction result:count".
func (tr *Tracker) results() string {
	text := ""
	for _, o := range Outcomes() {
		if n := tr.counts.Results[o]; n > 0 {
			text += fmt.Sprintf("%s %s:%d ", o.Direction, o.Result, n)
		}
	}
	return text
}

func TestTrackerCountsEachResultOnce(t *testing.T) {
	idle, here := Migration{}, status(statusCompleted) // a VM that migrated to this node has the second reply
	done := numbers(statusCompleted, 3, 3)
	gone := Sample{}
	for name, c := range map[string]struct {
		say  []Sample
		want string
	}{
		"completed":                          {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(4, statePostmigrate, done), sampleAt(5, statePostmigrate, done)}, "outgoing completed:1 "},
		"failed, whose reply has no numbers": {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(1.2, stateRunning, failed("x")), sampleAt(2, stateRunning, failed("x"))}, "outgoing failed:1 "},
		"cancelled":                          {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(1.1, stateRunning, numbers("cancelling", 0.6, 1)), sampleAt(1.2, stateRunning, status(statusCancelled))}, "outgoing cancelled:1 "},
		"QEMU 11 fails in two steps":         {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(1.1, stateRunning, status("failing")), sampleAt(1.2, stateRunning, failed("x"))}, "outgoing failed:1 "},
		"a status that is new":               {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("quantum", 0.5, 1)), sampleAt(4, statePostmigrate, done)}, "outgoing completed:1 "},
		"between two samples":                {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, failed("x")), sampleAt(2, stateRunning, failed("y")), sampleAt(3, stateRunning, status(statusCancelled))}, "outgoing failed:2 outgoing cancelled:1 "},
		"words of a failure that come late":  {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(1.1, stateRunning, failed("")), sampleAt(1.2, stateRunning, failed("x"))}, "outgoing failed:1 "},
		"before the start":                   {[]Sample{sampleAt(0, stateRunning, failed("x")), sampleAt(1, stateRunning, failed("x"))}, ""},
		"before the start, then another":     {[]Sample{sampleAt(0, stateRunning, failed("x")), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(1.2, stateRunning, failed("x"))}, "outgoing failed:1 "},
		"a guest that came here once":        {[]Sample{sampleAt(0, stateRunning, here), sampleAt(1, stateRunning, here)}, ""},
		"and migrates on":                    {[]Sample{sampleAt(0, stateRunning, here), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(4, statePostmigrate, done)}, "outgoing completed:1 "},
		"resumed on the source, and again": {[]Sample{
			sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(4, statePostmigrate, done), sampleAt(5, stateRunning, done),
			sampleAt(6, stateRunning, numbers("active", 0.5, 1)), sampleAt(8, statePostmigrate, numbers(statusCompleted, 2.2, 2)),
		}, "outgoing completed:2 "},
		"postcopy that is cut and recovers": {[]Sample{
			sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(2, stateFinishMigrate, numbers("postcopy-active", 1.5, 1)),
			sampleAt(3, statePostmigrate, numbers("postcopy-paused", 2.5, 1)), sampleAt(4, statePostmigrate, numbers("postcopy-recover", 3.5, 1)), sampleAt(5, statePostmigrate, numbers(statusCompleted, 4.5, 2)),
		}, "outgoing completed:1 "},
		"completed a moment before it is summed up": {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(3.9, stateFinishMigrate, numbers(statusCompleted, 0, 3)), sampleAt(4, statePostmigrate, done)}, "outgoing completed:1 "},
		"a snapshot with memory":                    {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, status(statusSetup)), sampleAt(9, stateRunning, numbers(statusCompleted, 0, 3)), sampleAt(10, stateRunning, numbers(statusCompleted, 0, 3))}, ""},
		"one that fails":                            {[]Sample{sampleAt(0, stateRunning, idle), sampleAt(1, stateRunning, status(statusSetup)), sampleAt(2, stateRunning, failed(""))}, ""},
		"an incoming one":                           {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, status("active")), sampleAt(1.2, statePaused, here), sampleAt(1.6, stateRunning, here), sampleAt(2, stateRunning, here)}, "incoming completed:1 "},
		"an incoming one by postcopy":               {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, stateRunning, status("postcopy-active")), sampleAt(2, stateRunning, status("postcopy-paused")), sampleAt(3, stateRunning, here)}, "incoming completed:1 "},
		"an incoming one that dies":                 {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, status("active")), gone}, "incoming failed:1 "},
		"an incoming one that dies before it runs":  {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, statePaused, here), gone}, "incoming failed:1 "},
		"an incoming one that fails and stays":      {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, failed("x")), sampleAt(2, stateInmigrate, failed("x")), gone}, "incoming failed:1 "},
		"QEMU 11 fails to take it in steps": {[]Sample{
			sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, status("active")), sampleAt(1.1, stateInmigrate, status("failing")), sampleAt(1.2, stateInmigrate, failed("x")),
			sampleAt(1.4, statePaused, failed("x: y")), sampleAt(1.6, statePaused, status("failing")), sampleAt(1.8, statePaused, failed("z")), gone,
		}, "incoming failed:1 "},
		"QEMU 11 says that the source cancelled it": {[]Sample{
			sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, status("active")), sampleAt(1.1, stateInmigrate, status("cancelling")), sampleAt(1.2, stateInmigrate, status(statusCancelled)),
			sampleAt(1.4, statePaused, failed("x")), gone,
		}, "incoming cancelled:1 "},
		"cancelled, and gone at once":             {[]Sample{sampleAt(0, stateInmigrate, idle), sampleAt(1, stateInmigrate, status("cancelling")), gone}, "incoming cancelled:1 "},
		"a process that came between two samples": {[]Sample{sampleAt(0, stateRunning, idle), startedAt(0.5, sampleAt(1, stateRunning, here)), startedAt(0.5, sampleAt(2, stateRunning, here))}, "incoming completed:1 "},
	} {
		t.Run(name, func(t *testing.T) {
			tr := trackerAt0()
			for _, s := range c.say {
				if s.At.IsZero() {
					tr.Gone(100)
				} else {
					tr.Sampled(100, s)
				}
			}
			if got := tr.results(); got != c.want {
				t.Errorf("counted %q, want %q", got, c.want)
			}
		})
	}
}

func TestMigrationWhoseProcessEndedBeforeItsResult(t *testing.T) {
	for _, c := range []struct {
		tasks  bool
		before string
		after  string
	}{{true, "", "outgoing completed:1 "}, {false, "outgoing unknown:1 ", "outgoing unknown:1 "}} {
		tr := trackerAt0()
		tr.countsTasks = c.tasks
		tr.all(sampleAt(0, stateRunning, Migration{}), sampleAt(10, stateRunning, numbers("active", 0.5, 1)))
		tr.Gone(100)
		if got := tr.results(); got != c.before {
			t.Errorf("counted %q before the end of the task, want %q", got, c.before)
		}
		if c.tasks {
			tr.TaskEnded(Task{VMID: 100, OK: true, Live: true}, false)
		}
		if got := tr.results(); got != c.after || tr.counts.TransferredBytes != 1e6 || len(tr.counts.Durations) != 0 {
			t.Errorf("counted %q, %g bytes, durations %v; want %q", got, tr.counts.TransferredBytes, tr.counts.Durations, c.after)
		}
	}
}

func TestMigrationCountsWhenItsTaskHasEnded(t *testing.T) {
	down := 33 * time.Millisecond
	done := numbers(statusCompleted, 3, 3)
	done.Downtime = ptr(20)
	idle, active := sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, numbers("active", 0.5, 1))
	completed, cancelled := sampleAt(4, statePostmigrate, done), sampleAt(4, stateRunning, status(statusCancelled))
	for name, c := range map[string]struct {
		say      []Sample
		task     Task
		gone     bool
		want     string
		downtime time.Duration
		bytes    float64
	}{
		"QEMU has the numbers":                  {[]Sample{idle, active, completed}, Task{OK: true, Live: true, Downtime: &down}, true, "outgoing completed:1 ", 20 * time.Millisecond, 3e6},
		"Proxmox VE could not clean up":         {[]Sample{idle, active, completed}, Task{Live: true}, true, "outgoing completed:1 ", 20 * time.Millisecond, 3e6},
		"cancelled":                             {[]Sample{idle, active, cancelled}, Task{Live: true, Cancelled: true}, false, "outgoing cancelled:1 ", 0, 1e6},
		"not seen":                              {[]Sample{idle}, Task{OK: true, Live: true, Downtime: &down}, true, "outgoing completed:1 ", down, 0},
		"cancelled, and not seen":               {[]Sample{idle}, Task{Live: true, Cancelled: true}, false, "outgoing cancelled:1 ", 0, 0},
		"refused":                               {[]Sample{idle}, Task{}, false, "outgoing failed:1 ", 0, 0},
		"refused, of a guest that is off":       {nil, Task{}, true, "", 0, 0},
		"of a guest that is off":                {nil, Task{OK: true}, true, "", 0, 0},
		"the VM has never answered":             {nil, Task{OK: true, Live: true}, true, "outgoing completed:1 ", 0, 0},
		"the log of the task could not be read": {[]Sample{idle, active, completed}, Task{OK: true}, true, "outgoing completed:1 ", 20 * time.Millisecond, 3e6},
	} {
		t.Run(name, func(t *testing.T) {
			tr := trackerAt0()
			tr.countsTasks = true
			tr.all(c.say...)
			if c.gone {
				tr.Gone(100)
			}
			if got := tr.results(); got != "" {
				t.Errorf("counted %q before the end of the task", got)
			}
			c.task.VMID = 100
			tr.TaskEnded(c.task, !c.gone)
			var downtimes []time.Duration
			if c.downtime > 0 {
				downtimes = []time.Duration{c.downtime}
			}
			if got := tr.results(); got != c.want || tr.counts.TransferredBytes != c.bytes {
				t.Errorf("counted %q and %g bytes, want %q and %g", got, tr.counts.TransferredBytes, c.want, c.bytes)
			}
			if d := cmp.Diff(downtimes, tr.counts.Downtimes); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestAVMArrivesUntilItsMemoryIsHere(t *testing.T) {
	tr := trackerAt0()
	tr.all(sampleAt(1, stateInmigrate, status("active")))
	if got := tr.View(moment(1)).Arriving; len(got) != 1 || got[0] != 100 {
		t.Errorf("during the migration: %v", got)
	}
	tr.Sampled(100, sampleAt(2, stateRunning, status(statusCompleted)))
	if got := tr.View(moment(2)).Arriving; got != nil {
		t.Errorf("after the migration: %v", got)
	}
}

func TestTheWaitForTheResumeEndsWithItsProcessOrAfterAnHour(t *testing.T) {
	here := status(statusCompleted)
	tr := trackerAt0().all(sampleAt(1, stateInmigrate, status("active")), sampleAt(1.5, statePaused, here),
		sampleAt(21, statePaused, here), sampleAt(21.5, stateRunning, here))
	if got := tr.View(moment(3600)).ResumeWait; got[100] != 20*time.Second {
		t.Errorf("got %v, want 20 s", got)
	}
	if got := tr.View(moment(3700)).ResumeWait; len(got) > 0 {
		t.Errorf("after an hour: %v", got)
	}

	tr.Gone(100)
	if got := tr.View(moment(30)).ResumeWait; len(got) > 0 {
		t.Errorf("after the end of the process: %v", got)
	}
}

func TestGuestThatStaysPausedAfterItsMigration(t *testing.T) {
	here := status(statusCompleted)
	tr := trackerAt0()
	tr.all(sampleAt(1, stateInmigrate, Migration{}), sampleAt(2, stateInmigrate, status("active")), sampleAt(2.2, statePaused, here))
	for at := 3.0; at < 100; at++ {
		tr.Sampled(100, sampleAt(at, statePaused, here))
		tr.Advance(moment(at))
	}
	v := tr.View(moment(99))
	if d := v.Stopped[100]; d.Round(time.Second) != 97*time.Second || v.Results[Outcome{Incoming, Completed}] != 1 || len(v.Pauses) != 0 {
		t.Errorf("stopped %s, %v, pauses %v", d, tr.results(), v.Pauses)
	}
	tr.Sampled(100, sampleAt(100, stateRunning, here))
	tr.Sampled(100, sampleAt(101, statePaused, here)) // by hand
	v = tr.View(moment(101))
	if len(v.Stopped) != 0 || len(v.Pauses) != 1 || v.Pauses[0].Round(time.Second) != 97*time.Second || tr.results() != "incoming completed:1 " {
		t.Errorf("%v, %v, pauses %v", v.Stopped, tr.results(), v.Pauses)
	}
}

// QEMU 7.2 has reported 25,000,929 ms, which was the uptime of the machine.
func TestDowntimeLongerThanTheMigrationIsIgnored(t *testing.T) {
	for ms, want := range map[int64][]time.Duration{
		12:       {12 * time.Millisecond},
		3000:     {3 * time.Second},
		25000929: nil,
	} {
		done := numbers(statusCompleted, 3, 3)
		done.Downtime = &ms
		tr := trackerAt0().all(sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(4, statePostmigrate, done))
		if got := tr.results(); got != "outgoing completed:1 " {
			t.Errorf("%v ms: counted %q", ms, got)
		}
		if d := cmp.Diff(want, tr.counts.Downtimes); d != "" {
			t.Errorf("%v ms: %s", ms, d)
		}
	}
}

// A fast migration ends before the first sample on the target. Then the pause started after the socket was created.
func TestPauseIfTheTransferEndedBeforeTheFirstSample(t *testing.T) {
	for name, c := range map[string]struct {
		came, landed, runs float64
		want               []time.Duration
	}{
		"soon":                        {1, 1.2, 2, []time.Duration{500 * time.Millisecond}},
		"too late to say":             {1, 2.2, 2.4, nil},
		"running at the first sample": {1, 0, 1.2, nil},
	} {
		t.Run(name, func(t *testing.T) {
			tr := trackerAt0()
			here := status(statusCompleted)
			if c.landed > 0 {
				tr.Sampled(101, startedAt(c.came, sampleAt(c.landed, statePaused, here)))
			}
			tr.Sampled(101, startedAt(c.came, sampleAt(c.runs, stateRunning, here)))
			if got := tr.results(); got != "incoming completed:1 " {
				t.Errorf("counted %q", got)
			}
			if d := cmp.Diff(c.want, tr.counts.Pauses); d != "" {
				t.Error(d)
			}
		})
	}
}

// A sample has two replies. The transfer can end between them.
func TestTransferThatEndsWithinTheFirstSample(t *testing.T) {
	here := status(statusCompleted)
	tr := trackerAt0().all(startedAt(1, sampleAt(1.2, statePaused, status("active"))), startedAt(1, sampleAt(1.4, statePaused, here)))
	if v := tr.View(moment(3.4)); v.Stopped[100] != 2*time.Second {
		t.Errorf("paused guests: %v", v.Stopped)
	}
	if tr.all(startedAt(1, sampleAt(3.6, stateRunning, here))); tr.results() != "incoming completed:1 " {
		t.Errorf("counted %q", tr.results())
	}
}

func TestPausedSourceIsShown(t *testing.T) {
	active, done := numbers("active", 0.5, 1), numbers(statusCompleted, 1.5, 1)
	for name, c := range map[string]struct {
		say  []Sample
		want bool
	}{
		"completed and left standing":  {[]Sample{sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, active), sampleAt(2, statePostmigrate, done), sampleAt(3, statePostmigrate, done)}, true},
		"completed and resumed":        {[]Sample{sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, active), sampleAt(2, statePostmigrate, done), sampleAt(3, stateRunning, done)}, false},
		"failed and left standing":     {[]Sample{sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, active), sampleAt(2, statePaused, failed("x")), sampleAt(3, statePaused, failed("x"))}, true},
		"failed and runs":              {[]Sample{sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, active), sampleAt(2, stateRunning, failed("x"))}, false},
		"suspended before it migrated": {[]Sample{sampleAt(0, statePaused, Migration{}), sampleAt(1, statePaused, active), sampleAt(2, statePaused, failed("x"))}, false},
		"suspended by hand":            {[]Sample{sampleAt(0, statePaused, status(statusCompleted)), sampleAt(1, statePaused, status(statusCompleted))}, false},
		"standing when first seen":     {[]Sample{sampleAt(0, statePostmigrate, done), sampleAt(1, statePostmigrate, done)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			tr := trackerAt0().all(c.say...)
			at := c.say[len(c.say)-1].At
			if _, is := tr.View(at).Stopped[100]; is != c.want {
				t.Errorf("shown: %t, want %t", is, c.want)
			}
			tr.Gone(100)
			if v := tr.View(at); len(v.Stopped) != 0 {
				t.Errorf("shown when it is gone: %v", v.Stopped)
			}
		})
	}
}

func TestOldNumbersAreNotShown(t *testing.T) {
	tr := trackerAt0().all(sampleAt(0, stateRunning, Migration{}), sampleAt(10, stateRunning, numbers("active", 0.5, 1)))
	shown := func(at float64) bool { return len(tr.View(moment(at)).Running) == 1 }
	if !shown(10) || !shown(14) || shown(16) {
		t.Error("a sample is shown for 5 s")
	}
	tr.Silent(100)
	if shown(11) {
		t.Error("shown although the VM does not answer")
	}
	tr.Sampled(100, sampleAt(12, stateRunning, numbers("active", 2.5, 3)))
	if r := tr.View(moment(12)).Running; len(r) != 1 || r[0].RAMTransferred.V != 3e6 || r[0].Elapsed.V != 2.5 {
		t.Errorf("shown %+v", r)
	}
	tr.Sampled(100, sampleAt(13, stateRunning, failed("x")))
	if shown(13) {
		t.Error("shown although it is over")
	}
}

func TestTimesOfASwitchoverAreShownFor10Minutes(t *testing.T) {
	done := numbers(statusCompleted, 1.5, 1)
	done.Downtime = ptr(200)
	tr := trackerAt0().all(sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, numbers("active", 1, 1)), sampleAt(2, statePostmigrate, done))
	// It started at 0 and took 1.5 s. The guest was paused for the last 0.2 s.
	if d := cmp.Diff(map[int]time.Time{100: moment(1.3)}, tr.View(moment(2)).SourceStopped); d != "" {
		t.Error(d)
	}
	tr.Gone(100)
	if v := tr.View(moment(500)); len(v.SourceStopped) != 1 {
		t.Error("forgotten within 10 minutes")
	}
	tr.Advance(moment(700))
	if v := tr.View(moment(700)); len(v.SourceStopped) != 0 {
		t.Error("shown after 10 minutes")
	}
}

func TestConverging(t *testing.T) {
	pass := func(count int64, left, dirty, mbps float64) Migration {
		return Migration{Status: "active", MigrationInfo: raw.MigrationInfo{RAM: &raw.MigrationStats{
			DirtySyncCount: count, Remaining: int64(left), DirtyPagesRate: int64(dirty / 4096), PageSize: 4096, Mbps: mbps,
		}}}
	}
	for name, c := range map[string]struct {
		say  []Migration
		want string
	}{
		"first pass":                 {[]Migration{pass(1, 260e6, 0, 200)}, "unknown"},
		"much less dirt than sent":   {[]Migration{pass(1, 260e6, 0, 200), pass(2, 10e6, 4e6, 200)}, "yes"},
		"as much dirt as is sent":    {[]Migration{pass(1, 260e6, 0, 200), pass(2, 94e6, 24.7e6, 201.6)}, "no"},
		"and again":                  {[]Migration{pass(1, 260e6, 0, 200), pass(2, 94e6, 24.7e6, 201.6), pass(3, 95.6e6, 25.1e6, 201.6), pass(3, 20e6, 25.1e6, 201.6)}, "no"},
		"throttled, so it gets less": {[]Migration{pass(1, 260e6, 0, 270), pass(2, 96e6, 33.2e6, 264), pass(3, 60e6, 33.1e6, 270)}, "yes"},
		"met in a later pass":        {[]Migration{pass(7, 60e6, 33.1e6, 270)}, "no"},
		"postcopy":                   {[]Migration{{Status: "postcopy-active"}}, "yes"},
	} {
		t.Run(name, func(t *testing.T) {
			var p passes
			for _, m := range c.say {
				p.update(m)
			}
			got := "unknown"
			if will := p.converging(c.say[len(c.say)-1]); will.Known {
				got = map[bool]string{true: "yes", false: "no"}[will.V]
			}
			if got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestTaskLogReturnsEachMigrationOnce(t *testing.T) {
	epoch := time.Unix(0x6B00F000, 0)
	upid := func(n, start int, kind, id string) string {
		return fmt.Sprintf("UPID:pve1:%08X:000A0000:%08X:%s:%s:root@pam:", n, epoch.Unix()+int64(start), kind, id)
	}
	line := func(u string, end int, status string) string {
		return fmt.Sprintf("%s %08X %s\n", u, epoch.Unix()+int64(end), status)
	}
	good, stopped, refused := upid(1, 10, "qmigrate", "100"), upid(2, 20, "qmigrate", "101"), upid(3, 30, "qmigrate", "102")
	fsys := fstest.MapFS{
		"var/log/pve/tasks/active": {Data: []byte(upid(4, 40, "qmigrate", "103") + " 0\n")},
		"var/log/pve/tasks/index": {Data: []byte(line(upid(5, -20, "qmigrate", "100"), 0, "OK") + line(good, 20, "OK") + line(stopped, 30, "migration problems") +
			line(refused, 31, "migration aborted") + line(upid(6, 30, "vzmigrate", "104"), 35, "OK") + line(upid(7, 30, "vzdump", ""), 35, "OK"))},
		"var/log/pve/tasks/A/" + good:    {Data: []byte("x starting online/live migration on tcp:10.0.0.2:60000\nx average migration speed: 1 MiB/s - downtime 33 ms\n")},
		"var/log/pve/tasks/4/" + stopped: {Data: []byte("x start migrate command to unix:/x\nx ERROR: online migrate failure - interrupted by signal\n")},
	}
	log := NewTaskLog(watch.TaskFiles{Root: fsys})
	log.ended, log.now = watch.NewEndedTasks(epoch.Add(300*time.Millisecond)), func() time.Time { return epoch.Add(time.Hour) }
	down := 33 * time.Millisecond
	want := []Task{
		{VMID: 100, OK: true, Live: true, Downtime: &down},
		{VMID: 101, Live: true, Cancelled: true},
		{VMID: 102}, // its log is lost
	}
	for _, want := range [][]Task{want, nil} {
		running, got, err := log.Read()
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, got) + cmp.Diff(map[int]time.Time{103: epoch.Add(40 * time.Second)}, running); d != "" {
			t.Error(d)
		}
	}
	fsys["var/log/pve/tasks/index"] = &fstest.MapFile{Data: []byte(line(upid(4, 40, "qmigrate", "103"), 50, "OK"))}
	if _, got, err := log.Read(); err != nil || len(got) != 1 || got[0].VMID != 103 {
		t.Errorf("%+v, %v", got, err)
	}
	if _, _, err := NewTaskLog(watch.TaskFiles{Root: fstest.MapFS{}}).Read(); err == nil {
		t.Error("a machine without a task list is no error")
	}
}
