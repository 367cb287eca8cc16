package watch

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

// An HAWatch reads the HA state, and counts fencing and failovers. It is safe for concurrent use.
type HAWatch struct {
	read     pve.HAReadFunc
	interval time.Duration
	log      *slog.Logger
	flight   *source.Flight[HAView]
	tracker  *HATracker // needs no lock, because flight runs one read at a time
	last     atomic.Pointer[HACounts]
	readAt   atomic.Pointer[time.Time] // the start of the last successful read
}

// An HAView is the HA state, and the counts up to now.
type HAView struct {
	HA     pve.HA
	Counts HACounts
}

// NewHAWatch returns an HAWatch. It reads nothing yet.
func NewHAWatch(read pve.HAReadFunc, stats *source.Stats, log *slog.Logger) *HAWatch {
	return NewSlowHAWatch(read, haInterval, source.StuckAfter, stats, log)
}

// NewSlowHAWatch returns an HAWatch for reads that are costly or slow. A read counts as stuck after stuckAfter.
func NewSlowHAWatch(read pve.HAReadFunc, interval, stuckAfter time.Duration, stats *source.Stats, log *slog.Logger) *HAWatch {
	w := &HAWatch{read: read, interval: interval, log: log, flight: source.NewFlight[HAView](stats, stuckAfter), tracker: NewHATracker()}
	w.last.Store(&HACounts{})
	return w
}

// Run reads the HA state regularly until ctx ends. It logs once when the reads begin to fail, and once when they work again.
func (w *HAWatch) Run(ctx context.Context) {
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
func (w *HAWatch) awaitDue(ctx context.Context) error {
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
func (w *HAWatch) HA(ctx context.Context) (HAView, error) {
	v, err := w.flight.Do(ctx, func() (HAView, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), haAbandonedReadTimeout)
		defer cancel()
		began := time.Now()
		h, err := w.read(ctx)
		if err != nil {
			return HAView{}, err
		}

		w.readAt.Store(&began)
		w.tracker.Observe(h)
		counts := w.tracker.Counts()
		w.last.Store(&counts)
		return HAView{h, counts}, nil
	})

	if err != nil {
		v = HAView{Counts: *w.last.Load()}
		v.Counts.InProgress = nil // the counters stay true, but the failovers in progress may have ended
		return v, fmt.Errorf("read the HA state: %w", err)
	}
	return v, nil
}
