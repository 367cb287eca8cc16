package hawatch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

func haQuiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

func TestHAWatchCountsWhileNobodyAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		story := newHAStory(t).see(0, nil).lossToFence().see(10*time.Second, both(node3("unknown"), guest("started", "pve1"))).see(10*time.Second, running)
		begun := time.Now()
		read := func(context.Context) (pve.HA, error) { // the story goes on in the bubble's time
			return story.seen[min(int(time.Since(begun)/(10*time.Second)), len(story.seen)-1)], nil
		}
		w := New(read, source.NewStats("ha", nil), haQuiet())
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); w.Run(ctx) }()
		time.Sleep(5*time.Minute + time.Second)
		cancel()
		<-done
		v, err := w.HA(t.Context())
		if err != nil || v.Counts.Fences["pve3"] != 1 || v.Counts.Failovers["pve3"] != 1 || len(v.Counts.Durations) != 1 {
			t.Errorf("counts %+v, %v", v.Counts, err)
		}
	})
}

func TestHAWatchReadsOnlyWhenNoScrapeHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		var reads []time.Duration
		w := New(func(context.Context) (pve.HA, error) {
			reads = append(reads, time.Since(begun))
			return pve.HA{}, nil
		}, source.NewStats("ha", nil), haQuiet())
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		for _, at := range []time.Duration{3 * time.Second, 7 * time.Second} {
			time.AfterFunc(at, func() { _, _ = w.HA(ctx) })
		}
		w.Run(ctx)
		if got, want := fmt.Sprint(reads), "[0s 3s 7s 12s 17s]"; got != want {
			t.Errorf("reads at %s, want %s", got, want)
		}
	})
}

func TestHAWatchHangAndErrorKeepTheCountsOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mode atomic.Value
		mode.Store("good")
		release := make(chan struct{})
		read := func(context.Context) (pve.HA, error) {
			switch mode.Load() {
			case "hang":
				<-release
				return pve.HA{}, errors.New("late")
			case "error":
				return pve.HA{}, errors.New("pmxcfs is not there")
			}
			return newHAStory(t).h, nil
		}
		var log bytes.Buffer
		stats := source.NewStats("ha", nil)
		w := New(read, stats, slog.New(slog.NewTextHandler(&log, nil)))
		if v, err := w.HA(t.Context()); err != nil || v.HA.Master != "pve1" {
			t.Fatalf("%+v, %v", v, err)
		}
		for _, m := range []string{"error", "hang"} {
			mode.Store(m)
			for range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				begun := time.Now()
				v, err := w.HA(ctx)
				cancel()
				if err == nil || v.HA.Master != "" || len(v.Counts.Fences) != 3 || time.Since(begun) > time.Second {
					t.Errorf("%s: %+v, %v after %s", m, v, err, time.Since(begun))
				}
			}
		}
		if s := stats.Status(); s.Up || s.Requests != 5 || s.Stuck == 0 {
			t.Errorf("status %+v, want one stuck call of five", s)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); w.Run(ctx) }()
		time.Sleep(time.Minute)
		close(release)
		mode.Store("good")
		time.Sleep(time.Minute)
		cancel()
		<-done
		if n := strings.Count(log.String(), "\n"); n != 2 || !strings.Contains(log.String(), "readable again") {
			t.Errorf("log has %d lines: %s", n, log.String())
		}
	})
}

func TestHATrackerWith2000GuestsIsLinear(t *testing.T) {
	h := newHAStory(t).h
	for i := range 2000 {
		h.Services = append(h.Services, pve.HAService{SID: fmt.Sprintf("vm:%d", 100+i), Known: true, State: "started", Node: "pve3", Running: true})
	}
	tracker := NewTracker()
	tracker.Observe(h)
	h.At, h.Updated = h.At.Add(time.Minute), h.Updated.Add(time.Minute)
	h.Nodes[2].State = "unknown"
	tracker.Observe(h)
	if n := len(tracker.Counts().InProgress); n != 2001 {
		t.Errorf("%d in progress", n)
	}
}
