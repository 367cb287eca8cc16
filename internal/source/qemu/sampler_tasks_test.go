package qemu

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve/watch"
)

// steppedSampler returns a Sampler with VM 100 that does not run: the test calls its steps.
func steppedSampler(t *testing.T) (*Sampler, *fakeQEMUs) {
	f := newFakeQEMUs(t)
	s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: f})
	s.tracker.countsTasks = true
	s.vms[100] = &vm{stop: func() {}}
	return s, f
}

func failsWith(err error) func(context.Context, bool) (Sample, error) {
	return func(context.Context, bool) (Sample, error) { return Sample{}, err }
}

func TestOnlyARunningVMWithoutATaskRests(t *testing.T) {
	runs := alwaysReturns(stateRunning, Migration{}, 1)
	for name, c := range map[string]struct {
		answer    func(context.Context, bool) (Sample, error)
		taskAge   time.Duration
		tasksErr  error
		unwatched bool
		want      time.Duration
	}{
		"it runs":                    {answer: runs, want: 15 * time.Second},
		"it has a task":              {answer: runs, taskAge: time.Second, want: 200 * time.Millisecond},
		"its task copies disks":      {answer: runs, taskAge: time.Hour, want: time.Second},
		"the tasks are unreadable":   {answer: runs, tasksErr: os.ErrPermission, want: time.Second},
		"no inotify":                 {answer: runs, unwatched: true, want: time.Second},
		"it is halted":               {answer: alwaysReturns("io-error", Migration{}, 1), want: time.Second},
		"it is busy":                 {answer: failsWith(ErrBusy), want: time.Second},
		"it hangs":                   {answer: failsWith(ErrNoGreeting), want: time.Second},
		"it migrates without a task": {answer: alwaysReturns(stateRunning, numbers("active", 1, 1), 1), want: 200 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, f := steppedSampler(t)
			running := map[int]time.Time{}
			if c.taskAge > 0 {
				running[100] = time.Now().Add(-c.taskAge)
			}
			s.Tasks = func() (map[int]time.Time, []Task, error) { return running, nil, c.tasksErr }
			_ = s.readTasks(!c.unwatched)
			f.set(100, runs)
			time.Sleep(s.sample(t.Context(), 100, s.vms[100], "100.qmp"))
			f.set(100, c.answer)
			if got := s.sample(t.Context(), 100, s.vms[100], "100.qmp"); (got-c.want).Abs() > c.want/5 || got > RestInterval {
				t.Errorf("%s: the next sample is after %s, want %s", name, got, c.want)
			}
		})
	}
}

func TestRestingVMIsUnknownOnlyIfItsSampleIsOverdue(t *testing.T) {
	now := time.Now()
	tr := NewTracker(now)
	tr.Sampled(100, Sample{At: now, VMState: stateRunning})
	tr.Sampled(101, Sample{At: now, VMState: "io-error"})
	for age, want := range map[time.Duration]string{16 * time.Second: "map[101:0s]", 21 * time.Second: "map[100:0s 101:0s]"} {
		if got := fmt.Sprint(tr.View(now.Add(age)).Silent); got != want {
			t.Errorf("unknown after %s: %s, want %s", age, got, want)
		}
	}
}

// QEMU has completed the migration. Then the task cannot finish the copy of a disk, resumes the guest and ends.
func TestTaskCountsWithASampleFromAfterItsEnd(t *testing.T) {
	s, f := steppedSampler(t)
	completed := numbers(statusCompleted, 3, 1)
	for _, answer := range []func(context.Context, bool) (Sample, error){
		alwaysReturns(stateRunning, numbers("active", 1, 1), 1),
		alwaysReturns(statePostmigrate, completed, 1),
		func(ctx context.Context, urgent bool) (Sample, error) {
			s.taskEnded(Task{VMID: 100, Live: true})
			return alwaysReturns(statePostmigrate, completed, 1)(ctx, urgent)
		},
		failsWith(ErrBusy), // another client has the monitor
		alwaysReturns(stateRunning, completed, 1),
	} {
		f.set(100, answer)
		s.sample(t.Context(), 100, s.vms[100], "100.qmp")
	}
	if got, want := s.tracker.results(), "outgoing failed:1 "; got != want {
		t.Errorf("counted %q, want %q", got, want)
	}
}

func TestTaskCountsIfItsVMEnds(t *testing.T) {
	s, _ := steppedSampler(t)
	s.taskEnded(Task{VMID: 100, OK: true, Live: true})
	s.remove(100)
	if got, want := s.tracker.results(), "outgoing completed:1 "; got != want {
		t.Errorf("counted %q, want %q", got, want)
	}
}

func TestTasksCountIfTheirVMHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, f := steppedSampler(t)
		f.set(100, neverReturns)
		go s.sample(t.Context(), 100, s.vms[100], "100.qmp")
		s.Tasks = func() (map[int]time.Time, []Task, error) { return map[int]time.Time{}, []Task{{VMID: 100}}, nil }
		for i := range uint64(2) {
			_ = s.readTasks(true)
			time.Sleep(requestTimeout + time.Second)
			if got := viewOf(s).Results[Outcome{Outgoing, Failed}]; got != i+1 {
				t.Errorf("counted %d of %d", got, i+1)
			}
		}
	})
}

// All intervals are so long that only inotify can cause a sample, except in the first minutes of a task.
func TestTaskListsWakeRestingVMs(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, watch.TaskDir)
	replace := func(name, text string) {
		tmp := filepath.Join(dir, name+".tmp.1")
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(tmp, []byte(text), 0o600), os.Rename(tmp, filepath.Join(dir, name))); err != nil {
			t.Fatal(err)
		}
	}
	now := time.Now().Unix()
	line := func(vmid int, rest string) string {
		return fmt.Sprintf("UPID:pve1:00000001:000A0000:%08X:qmigrate:%d:root@pam: %s\n", now, vmid, rest)
	}
	f := newFakeQEMUs(t)
	for vmid := 100; vmid <= 103; vmid++ {
		f.start(t, vmid, alwaysReturns(stateRunning, Migration{}, vmid))
	}
	replace("active", line(100, "0"))
	const never = 1000 * time.Hour
	tasks := NewTaskLog(watch.TaskFiles{Root: os.DirFS(root)})
	s := f.run(t, SamplerConfig{Tasks: tasks.Read, TaskDir: dir, Often: time.Millisecond, Idle: never, Rest: never, Task: never})
	polling.Until(t, "the task that is older than the sampler", func() bool { return f.count(100) > 5 && f.count(103) > 0 })

	replace("active", line(102, "0")+line(101, "0")+line(100, "0"))
	polling.Until(t, "two new tasks", func() bool { return f.count(101) > 5 && f.count(102) > 5 })

	aborted := fmt.Sprintf("%08X migration aborted", now)
	replace("index.1", line(100, aborted)+line(101, aborted)+line(102, aborted))
	replace("active", "")
	polling.Until(t, "the ends in the rotated list", func() bool { return viewOf(s).Results[Outcome{Outgoing, Failed}] == 3 })
	if n := f.count(103); n != 1 {
		t.Errorf("%d requests for the VM without a task, want 1", n)
	}

	if err := os.Mkdir(filepath.Join(dir, "index"), 0o700); err != nil {
		t.Fatal(err)
	}
	polling.Until(t, "a request because a list is unreadable", func() bool { return f.count(103) > 1 })
}

// pvestatd connects every 10 s. If QEMU hangs, two of these connections can fill its queue before the next sample of a resting VM.
func TestVMWhoseQueueStaysFullIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, f := steppedSampler(t)
		sampleFor := func(seconds int, answer func(context.Context, bool) (Sample, error)) string {
			f.set(100, answer)
			for range seconds {
				s.sample(t.Context(), 100, s.vms[100], "100.qmp")
				time.Sleep(time.Second)
			}
			return fmt.Sprintf("silent %v, up %t, %s", viewOf(s).Silent, s.Status().Up, s.tracker.results())
		}
		for range 2 {
			sampleFor(1, alwaysReturns(stateRunning, Migration{}, 1))
			if got, want := sampleFor(5, failsWith(ErrBusy)), "silent map[], up true, "; got != want {
				t.Errorf("busy for 5 s: got %q, want %q", got, want)
			}
		}
		s.taskEnded(Task{VMID: 100})
		if got, want := sampleFor(55, failsWith(ErrBusy)), "silent map[100:1m0s], up false, outgoing failed:1 "; got != want {
			t.Errorf("busy for a minute: got %q, want %q", got, want)
		}
	})
}
