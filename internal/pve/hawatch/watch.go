package hawatch

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	haInterval             = 5 * time.Second  // half a round of the HA manager, so that no state is missed
	haAbandonedReadTimeout = 30 * time.Second // limits the read itself, which continues after its callers have stopped waiting
)

// A Watch reads the HA state, and counts fencing and failovers. It is safe for concurrent use.
type Watch struct {
	read     pve.HAReadFunc
	interval time.Duration
	log      *slog.Logger
	flight   *source.Flight[View]
	tracker  *Tracker // needs no lock, because flight runs one read at a time
	last     atomic.Pointer[Counts]
	readAt   atomic.Pointer[time.Time] // the start of the last successful read
}

// A View is the HA state, and the counts up to now.
type View struct {
	HA     pve.HA
	Counts Counts
}

// New returns a Watch. It reads nothing yet.
func New(read pve.HAReadFunc, stats *source.Stats, log *slog.Logger) *Watch {
	return NewSlow(read, haInterval, source.StuckAfter, stats, log)
}

// NewSlow returns a Watch for reads that are costly or slow. A read counts as stuck after stuckAfter.
func NewSlow(read pve.HAReadFunc, interval, stuckAfter time.Duration, stats *source.Stats, log *slog.Logger) *Watch {
	w := &Watch{read: read, interval: interval, log: log, flight: source.NewFlight[View](stats, stuckAfter), tracker: NewTracker()}
	w.last.Store(&Counts{})
	return w
}

// Run reads the HA state regularly until ctx ends. It logs once when the reads begin to fail, and once when they work again.
func (w *Watch) Run(ctx context.Context) {
	failing := false
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, w.interval) {
		if !failing && w.awaitDue(ctx) != nil {
			return
		}

		_, err := w.HA(ctx) // returns when the read is stuck
		switch {
		case ctx.Err() != nil: // the exporter stops, which is no failure
		case err != nil && !failing:
			w.log.Warn("cannot read the HA state; fencing and failovers are not counted", "err", err)
		case err == nil && failing:
			w.log.Info("HA state is readable again")
		}
		failing = err != nil
	}
}

// awaitDue waits until the interval has passed since the last successful read. A scrape can read the state during the wait and so postpone
// the next read, which is why awaitDue checks again after each sleep.
func (w *Watch) awaitDue(ctx context.Context) error {
	for {
		at := w.readAt.Load()
		if at == nil || time.Since(*at) >= w.interval {
			return nil
		}
		if err := wait.Sleep(ctx, w.interval-time.Since(*at)); err != nil {
			return err
		}
	}
}

// HA reads the HA state. If that fails, it returns the error together with the counts up to the last successful read.
func (w *Watch) HA(ctx context.Context) (View, error) {
	v, err := w.flight.Do(ctx, func() (View, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), haAbandonedReadTimeout)
		defer cancel()
		began := time.Now()
		h, err := w.read(ctx)
		if err != nil {
			return View{}, err
		}

		w.readAt.Store(&began)
		w.tracker.Observe(h)
		counts := w.tracker.Counts()
		w.last.Store(&counts)
		return View{h, counts}, nil
	})

	if err != nil {
		v = View{Counts: *w.last.Load()}
		v.Counts.InProgress = nil // the counters stay true, but the failovers in progress may have ended
		return v, fmt.Errorf("read the HA state: %w", err)
	}
	return v, nil
}
