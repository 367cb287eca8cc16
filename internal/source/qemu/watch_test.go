package qemu

import (
	"log/slog"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
)

func TestSamplerReadsANewSocketAtOnce(t *testing.T) {
	f := newFakeQEMUs(t)
	f.start(t, 1, alwaysReturns(stateRunning, Migration{}, 1))
	c := testConfig()
	c.List = time.Hour // only inotify can find it
	s := f.run(t, c)
	polling.Until(t, "the first listing", func() bool { return f.count(1) > 0 })
	f.start(t, 100, alwaysReturns(stateRunning, numbers("active", 1, 1), 2))
	polling.Until(t, "the new VM", func() bool { return len(viewOf(s).Running) == 1 })
	if err := os.Remove(f.path(100)); err != nil {
		t.Fatal(err)
	}
	polling.Until(t, "that it has gone", func() bool { return len(viewOf(s).Running) == 0 })
}

// QEMU replaces the socket that a crashed process has left.
func TestSamplerReadsAReplacedSocketAtOnce(t *testing.T) {
	f := newFakeQEMUs(t)
	f.start(t, 100, alwaysReturns(stateRunning, Migration{}, 1))
	f.run(t, SamplerConfig{Idle: time.Hour, Often: time.Millisecond, List: time.Hour})
	polling.Until(t, "the first request", func() bool { return f.count(100) > 0 })
	if err := os.Remove(f.path(100)); err != nil {
		t.Fatal(err)
	}
	f.touch(t, 100)
	polling.Until(t, "a request to the new process", func() bool { return f.count(100) > 1 })
}

func TestSamplerFindsVMsWithoutInotify(t *testing.T) {
	f := newFakeQEMUs(t)
	f.inotifyErr = syscall.EMFILE
	f.touch(t, 1)
	f.run(t, testConfig())
	polling.Until(t, "the first listing", func() bool { return f.count(1) > 0 })
	f.start(t, 100, alwaysReturns(stateInmigrate, Migration{}, 1))
	polling.Until(t, "a request", func() bool { return f.count(100) > 0 })
}

func TestLostEventsCauseAListingAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failures := make(chan error, 1)
		failures <- fsnotify.ErrEventOverflow
		begun := time.Now()
		new(dirWatcher).follow(t.Context(), nil, failures, time.Hour)
		if waited := time.Since(begun); waited != 0 {
			t.Errorf("the listing came after %s", waited)
		}
	})
}

func TestBackOffForASocketWithoutAListener(t *testing.T) {
	var answer error = ErrGone
	s := NewSampler(SamplerConfig{Took: ignore, Log: slog.New(slog.DiscardHandler), Querier: querier(func(string) error { return answer })})
	s.vms[100] = &vm{}
	next := func() int64 { return s.sample(t.Context(), 100, s.vms[100], "100.qmp").Milliseconds() }
	var delays []int64
	for range 9 {
		delays = append(delays, next())
	}
	if want := []int64{20, 40, 80, 160, 320, 640, 1000, 1000, 1000}; !slices.Equal(delays, want) {
		t.Errorf("tried again after %d ms, want %d", delays, want)
	}
	answer = nil
	next()
	answer = ErrGone
	if delay := next(); delay != 20 {
		t.Errorf("after an answer, tried again after %d ms, want 20", delay)
	}
}
