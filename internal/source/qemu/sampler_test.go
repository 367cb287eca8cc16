package qemu

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
)

// fakeQEMUs is a Querier for VMs whose sockets are normal files.
type fakeQEMUs struct {
	dir string

	mu     sync.Mutex
	answer map[int]func(ctx context.Context, urgent bool) (Sample, error)
	asked  map[int]int
	inside map[int]bool

	inotifyErr error // set before run
}

func newFakeQEMUs(t testing.TB) *fakeQEMUs {
	return &fakeQEMUs{dir: filepath.Join(t.TempDir(), "qemu-server"), answer: map[int]func(context.Context, bool) (Sample, error){}, asked: map[int]int{}, inside: map[int]bool{}}
}

func (f *fakeQEMUs) Query(ctx context.Context, path string, urgent bool) (Sample, error) {
	id, _ := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), ".qmp"))
	f.mu.Lock()
	if f.inside[id] {
		f.mu.Unlock()
		return Sample{}, ErrBusy
	}
	f.asked[id]++
	f.inside[id] = true
	answer := f.answer[id]
	f.mu.Unlock()
	defer func() {
		f.mu.Lock()
		f.inside[id] = false
		f.mu.Unlock()
	}()
	if answer == nil {
		return Sample{}, ErrGone
	}
	return answer(ctx, urgent)
}

// start creates the socket of a VM with an answer.
func (f *fakeQEMUs) start(t testing.TB, vmid int, answer func(ctx context.Context, urgent bool) (Sample, error)) {
	t.Helper()
	f.set(vmid, answer)
	f.touch(t, vmid)
}

func (f *fakeQEMUs) touch(t testing.TB, vmid int) {
	t.Helper()
	err := os.MkdirAll(f.dir, 0o700)
	if err == nil {
		err = os.WriteFile(f.path(vmid), nil, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (f *fakeQEMUs) path(vmid int) string { return filepath.Join(f.dir, fmt.Sprintf("%d.qmp", vmid)) }

func (f *fakeQEMUs) set(vmid int, answer func(ctx context.Context, urgent bool) (Sample, error)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answer[vmid] = answer
}

func (f *fakeQEMUs) count(vmid int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.asked[vmid]
}

// alwaysReturns returns the same sample at once.
func alwaysReturns(state string, m Migration, pid int) func(context.Context, bool) (Sample, error) {
	return func(context.Context, bool) (Sample, error) {
		return Sample{At: time.Now(), VMState: state, Migration: m, Started: time.Unix(int64(pid), 0)}, nil
	}
}

// neverReturns is a VM that hangs.
func neverReturns(ctx context.Context, _ bool) (Sample, error) {
	<-ctx.Done()
	return Sample{}, ErrTimeout
}

// run runs a Sampler until the end of the test.
func (f *fakeQEMUs) run(t testing.TB, c SamplerConfig) *Sampler {
	t.Helper()
	c.Dir, c.Querier = f.dir, f
	c.Log = slog.New(slog.NewTextHandler(t.Output(), nil))
	if c.Took == nil {
		c.Took = ignore
	}
	if c.TaskDir == "" {
		c.TaskDir = filepath.Join(t.TempDir(), "missing")
	}
	s := NewSampler(c)
	if f.inotifyErr != nil {
		s.NewWatcher = func() (*fsnotify.Watcher, error) { return nil, f.inotifyErr }
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done // Run ends with its context
	})
	return s
}

func viewOf(s *Sampler) View {
	v, _ := s.Migrations(context.Background())
	return v
}

// testConfig returns short intervals.
func testConfig() SamplerConfig {
	return SamplerConfig{Idle: 200 * time.Millisecond, Often: 10 * time.Millisecond, List: 50 * time.Millisecond, Task: 50 * time.Millisecond}
}

func TestSamplerFindsVMsInANewDirectory(t *testing.T) {
	f := newFakeQEMUs(t)
	s := f.run(t, testConfig())
	running := alwaysReturns(stateRunning, numbers("active", 1, 1), 1)
	shown := func(vmid int) func() bool {
		return func() bool {
			v := viewOf(s)
			return len(v.Running) == 1 && v.Running[0].VMID == vmid
		}
	}
	f.start(t, 100, running)
	polling.Until(t, "a VM in a directory that was not there", shown(100))
	if err := os.RemoveAll(f.dir); err != nil {
		t.Fatal(err)
	}
	f.set(100, nil)
	polling.Until(t, "nothing, without the directory", func() bool { return len(viewOf(s).Running) == 0 })
	f.start(t, 101, running)
	polling.Until(t, "a VM in a directory that is there again", shown(101))
	for _, name := range []string{"102.qga", "103.qmp.tmp", "0104.qmp", "x.qmp", "-1.qmp"} {
		if err := os.WriteFile(filepath.Join(f.dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f.touch(t, 105)
	polling.Until(t, "the last of them", func() bool { return f.count(105) > 0 })
	for _, id := range []int{102, 103, 104, -1, 1} {
		if f.count(id) > 0 {
			t.Errorf("%d was asked", id)
		}
	}
}

// QEMU creates its socket some time before it listens on it.
func TestSamplerRetriesWhileQEMUStarts(t *testing.T) {
	f := newFakeQEMUs(t)
	f.run(t, SamplerConfig{Idle: time.Hour, Often: 10 * time.Millisecond, List: 10 * time.Millisecond})
	f.start(t, 100, nil)
	polling.Until(t, "a third request", func() bool { return f.count(100) > 2 })
}

func TestSamplerIntervalsOfVMsThatMigrateOrHaveATask(t *testing.T) {
	f := newFakeQEMUs(t)
	f.start(t, 100, alwaysReturns(stateRunning, Migration{}, 1))
	f.start(t, 101, alwaysReturns(stateRunning, Migration{}, 2))
	f.start(t, 102, alwaysReturns(stateRunning, numbers("active", 1, 1), 3))
	c := testConfig()
	c.Idle, c.Often = 2*time.Second, 10*time.Millisecond
	begun := time.Now()
	c.Tasks = func() (map[int]time.Time, []Task, error) { return map[int]time.Time{101: begun}, nil, nil }
	f.run(t, c)
	polling.Until(t, "100 requests for the VM that migrates and for the one with a task", func() bool { return f.count(101) > 100 && f.count(102) > 100 })
	if n := f.count(100); n > f.count(101)/4 {
		t.Errorf("%d requests for the idle VM", n)
	}
}

func TestIdleVMsAreSampledInGroups(t *testing.T) {
	now := time.Unix(1795223668, 123456789)
	const draws = 1000
	var sum time.Duration
	for range draws {
		wait := untilIdleSample(now, time.Second)
		sum += wait
		if at := now.Add(wait); !at.Equal(at.Truncate(100 * time.Millisecond)) {
			t.Fatalf("a sample at %s: not in a group", at)
		}
	}
	if mean := sum / draws; mean < 900*time.Millisecond || mean > 1100*time.Millisecond {
		t.Errorf("%s between two samples, want 1 s", mean)
	}
}

func TestHangingVMsDoNotDelayOthers(t *testing.T) {
	f := newFakeQEMUs(t)
	for id := range 20 {
		f.start(t, 100+id, neverReturns)
	}
	f.start(t, 1, alwaysReturns(stateRunning, numbers("active", 1, 1), 1))
	s := f.run(t, testConfig())
	polling.Until(t, "requests for the VM that migrates", func() bool { return f.count(1) > 50 })
	if v := viewOf(s); len(v.Running) != 1 || v.Running[0].VMID != 1 {
		t.Errorf("shown are %+v", v.Running)
	}
}

func TestNoNumbersOfAVMThatDoesNotAnswer(t *testing.T) {
	f := newFakeQEMUs(t)
	answers := alwaysReturns(stateRunning, numbers("active", 1, 1), 1)
	f.start(t, 100, answers)
	s := f.run(t, testConfig())
	shown := func() bool { return len(viewOf(s).Running) == 1 }
	polling.Until(t, "numbers", shown)
	f.set(100, func(context.Context, bool) (Sample, error) { return Sample{}, ErrBusy })
	before := f.count(100)
	polling.Until(t, "requests", func() bool { return f.count(100) > before+5 })
	if !shown() {
		t.Error("a busy monitor costs a round, not the numbers of the last")
	}
	for _, kind := range []Kind{ErrNoGreeting, ErrTimeout, ErrDenied, ErrLost, ErrBackingOff} {
		f.set(100, func(context.Context, bool) (Sample, error) { return Sample{}, kind })
		polling.Until(t, "no numbers with "+string(kind), func() bool { return !shown() })
		f.set(100, answers)
		polling.Until(t, "numbers again", shown)
	}
}

func TestSamplerCountsAMigrationWithItsTask(t *testing.T) {
	f := newFakeQEMUs(t)
	f.start(t, 100, alwaysReturns(stateRunning, Migration{}, 1))
	c := testConfig()
	var ended, told atomic.Bool
	c.Tasks = func() (map[int]time.Time, []Task, error) {
		if ended.Load() && !told.Swap(true) {
			return map[int]time.Time{}, []Task{{VMID: 100, OK: true, Live: true}}, nil
		}
		return map[int]time.Time{}, nil, nil
	}
	s := f.run(t, c)
	polling.Until(t, "a request", func() bool { return f.count(100) > 0 })
	f.set(100, alwaysReturns(stateRunning, numbers("active", 0, 1), 1))
	polling.Until(t, "the migration", func() bool { return len(viewOf(s).Running) == 1 })
	f.set(100, alwaysReturns(statePostmigrate, numbers(statusCompleted, 0.5, 1), 1))
	polling.Until(t, "its end", func() bool { return len(viewOf(s).Running) == 0 })
	f.set(100, nil)
	if err := os.Remove(f.path(100)); err != nil {
		t.Fatal(err)
	}
	polling.Until(t, "the end of the VM", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.vms) == 0
	})
	if n := viewOf(s).Results[Outcome{Outgoing, Completed}]; n != 0 {
		t.Errorf("counted %d before the end of the task", n)
	}
	ended.Store(true)
	polling.Until(t, "the result", func() bool { return viewOf(s).Results[Outcome{Outgoing, Completed}] == 1 })
	if d := viewOf(s).Durations; len(d) != 1 {
		t.Errorf("durations %v", d)
	}
}

func TestSamplerCountsResultsOfQEMUWithoutATaskList(t *testing.T) {
	f := newFakeQEMUs(t)
	f.start(t, 100, alwaysReturns(stateRunning, numbers("active", 0, 1), 1))
	c := testConfig()
	var asked atomic.Int32
	c.Tasks = func() (map[int]time.Time, []Task, error) {
		asked.Add(1)
		return nil, nil, errors.New("no such directory")
	}
	s := f.run(t, c)
	polling.Until(t, "the migration", func() bool { return len(viewOf(s).Running) == 1 && asked.Load() > 1 })
	f.set(100, alwaysReturns(statePostmigrate, numbers(statusCompleted, 0.5, 1), 1))
	polling.Until(t, "the result", func() bool { return viewOf(s).Results[Outcome{Outgoing, Completed}] == 1 })
}

func TestLateAnswerOfAnOldProcessIsIgnored(t *testing.T) {
	f := newFakeQEMUs(t)
	release := make(chan struct{})
	var late atomic.Bool
	f.start(t, 100, func(ctx context.Context, _ bool) (Sample, error) {
		if f.count(100) == 2 { // the reply is read after the end of its process
			late.Store(true)
			<-release
		}
		return Sample{At: time.Now(), VMState: statePostmigrate, Migration: numbers(statusCompleted, 3, 1), Started: time.Unix(1, 0)}, nil
	})
	s := f.run(t, testConfig())
	polling.Until(t, "the late reply", late.Load)
	if err := os.Remove(f.path(100)); err != nil {
		t.Fatal(err)
	}
	polling.Until(t, "no socket", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.vms[100] == nil
	})
	f.start(t, 100, alwaysReturns(stateRunning, Migration{}, 2))
	before := f.count(100)
	close(release)
	polling.Until(t, "requests for the new process", func() bool { return f.count(100) > before+3 })
	if n := viewOf(s).Results[Outcome{Outgoing, Completed}]; n != 0 {
		t.Errorf("%d migrations counted: the result was history when the sampler began", n)
	}
}

func TestSamplerEndsItsGoroutines(t *testing.T) {
	before := runtime.NumGoroutine()
	t.Run("runs", func(t *testing.T) {
		f := newFakeQEMUs(t)
		for id := range 50 {
			f.start(t, id+1, alwaysReturns(stateRunning, Migration{}, id))
		}
		f.start(t, 100, neverReturns)
		f.run(t, testConfig())
		polling.Until(t, "requests for all VMs", func() bool { return f.count(1) > 2 && f.count(50) > 2 && f.count(100) > 0 })
	})
	polling.Until(t, "as many goroutines as before", func() bool { return runtime.NumGoroutine() <= before })
}

// BenchmarkSampler measures the CPU time for 200 VMs as a share of one core, without the requests.
func BenchmarkSampler(b *testing.B) {
	for _, migrate := range []int{0, 10} {
		b.Run(fmt.Sprintf("vms=200/migrating=%d", migrate), func(b *testing.B) {
			f := newFakeQEMUs(b)
			for id := range 200 {
				m := Migration{}
				if id < migrate {
					m = numbers("active", 1, 1)
				}
				f.start(b, id+1, alwaysReturns(stateRunning, m, id+1))
			}
			f.run(b, SamplerConfig{})
			time.Sleep(1200 * time.Millisecond) // all VMs are known by now
			begun, used := time.Now(), cpuTime(b)
			for b.Loop() {
				time.Sleep(time.Second)
			}
			b.ReportMetric(100*float64(cpuTime(b)-used)/float64(time.Since(begun)), "%core")
		})
	}
}

// A querier is a Querier that is a function.
type querier func(path string) error

func (q querier) Query(_ context.Context, path string, _ bool) (Sample, error) {
	return Sample{At: time.Now(), VMState: stateRunning}, q(path)
}

func TestBackOffAfterTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		var asked []int // seconds
		hangs := true
		s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error {
			asked = append(asked, int(time.Since(begun).Seconds()))
			if hangs {
				return ErrNoGreeting
			}
			return nil
		})})
		s.vms[100] = &vm{}
		sample := func(seconds int) {
			for range seconds {
				s.sample(t.Context(), 100, s.vms[100], "100.qmp")
				time.Sleep(time.Second)
			}
		}
		sample(1100)
		if want := []int{0, 1, 31, 91, 211, 451, 751, 1051}; !slices.Equal(asked, want) {
			t.Errorf("asked after %d s, want %d", asked, want)
		}
		if st := s.Status(); st.Up || st.Requests != 8 || st.Errors["no_greeting"] != 8 || st.Errors["backing_off"] != 1092 {
			t.Errorf("status %+v", st)
		}
		hangs = false
		sample(300)
		hangs, asked = true, nil
		sample(30)
		if len(asked) != 2 {
			t.Errorf("asked %d times after it had answered, want 2", len(asked))
		}
	})
}

func TestStatusWithAVMThatHangs(t *testing.T) {
	var err error
	s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error { return err })})
	if !s.Status().Up {
		t.Error("not up where no VM runs")
	}
	s.vms[1], s.vms[2] = &vm{}, &vm{}
	for i, c := range []struct {
		vmid int
		err  error
		up   bool
	}{
		{1, ErrNoGreeting, false}, {2, nil, true}, {1, ErrNoGreeting, true}, {2, ErrBusy, true}, {1, ErrDenied, true},
		{2, ErrTimeout, false}, {2, nil, true}, {2, ErrGone, false}, {1, ErrGone, true},
	} {
		err = c.err
		s.vms[c.vmid].notBefore = time.Time{}
		s.sample(t.Context(), c.vmid, s.vms[c.vmid], "")
		if got := s.Status().Up; got != c.up {
			t.Errorf("step %d: up is %t", i, got)
		}
	}
}

func TestLongRequestCountsAsATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sampled := 0
		s := NewSampler(SamplerConfig{Took: func(time.Duration) { sampled++ }, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error {
			time.Sleep(time.Minute) // QEMU is starting
			return nil
		})})
		s.vms[100] = &vm{}
		go s.sample(t.Context(), 100, s.vms[100], "")
		time.Sleep(requestTimeout + time.Second)
		if st := s.Status(); st.Errors["timeout"] != 1 || st.Up {
			t.Errorf("status %+v", st)
		}
		time.Sleep(time.Minute)
		if st := s.Status(); sampled != 1 || st.Errors["timeout"] != 1 || !st.Up {
			t.Errorf("%d samples, status %+v", sampled, st)
		}
	})
}

func TestAVMThatDoesNotAnswerIsShownAsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var err error
		s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error { return err })})
		s.vms[100] = &vm{}
		for i, c := range []struct {
			err    error
			silent time.Duration
		}{
			{ErrNoGreeting, 10 * time.Minute}, // it has never answered
			{ErrTimeout, 20 * time.Minute},
			{ErrBusy, 30 * time.Minute},
			{nil, 0},
			{ErrBusy, 0},
			{ErrTimeout, 10 * time.Minute},
			{ErrGone, 0},
		} {
			err = c.err
			s.sample(t.Context(), 100, s.vms[100], "")
			time.Sleep(10 * time.Minute)
			if v, _ := s.Migrations(t.Context()); v.Silent[100] != c.silent {
				t.Errorf("step %d: silent for %s, want %s", i, v.Silent[100], c.silent)
			}
		}
	})
}

// After a restart of the exporter, a VM without any series would look as if its fault had ended.
func TestAVMIsUnknownUntilItsFirstResult(t *testing.T) {
	for _, result := range []error{nil, ErrGone} {
		synctest.Test(t, func(t *testing.T) {
			s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error { return result })})
			var all sync.WaitGroup
			t.Cleanup(all.Wait)

			s.mu.Lock()
			s.add(t.Context(), &all, 100, time.Second)
			s.mu.Unlock()
			if silent, isUnknown := viewOf(s).Silent[100]; !isUnknown || silent != 0 {
				t.Errorf("before the first sample: unknown %t, silent for %s; want unknown, and 0", isUnknown, silent)
			}

			time.Sleep(2 * time.Second)
			if got := viewOf(s).Silent; len(got) != 0 {
				t.Errorf("after the result %v: silent %v, want none", result, got)
			}
		})
	}
}
