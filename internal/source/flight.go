package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"sync"
	"time"
)

// StuckAfter is the default age at which a running call counts as stuck. It is shorter than the time limit of a collector, so that the
// collector still has time to report the stuck source.
const StuckAfter = 2500 * time.Millisecond

// A Flight runs one call at a time, and gives its result to all callers that arrive while it runs. Once the call is stuck, new callers
// get a StuckError at once.
type Flight[T any] struct {
	stats *Stats
	limit time.Duration // the age at which a call is stuck

	mu  sync.Mutex
	cur *call[T] // nil if no call runs
}

type call[T any] struct {
	done    chan struct{}
	started time.Time
	val     T
	err     error
}

// NewFlight returns a Flight. limit is the age at which a call is stuck; 0 means StuckAfter.
func NewFlight[T any](stats *Stats, limit time.Duration) *Flight[T] {
	return &Flight[T]{stats: stats, limit: cmp.Or(limit, StuckAfter)}
}

// Do runs fn and returns its result. If a call already runs, Do returns the result of that call instead. A panic in fn is returned as an
// error.
//
// If ctx ends or the call becomes stuck, Do returns an error while fn continues. fn should not depend on ctx, because other callers may
// still wait for its result.
func (f *Flight[T]) Do(ctx context.Context, fn func() (T, error)) (T, error) {
	var zero T
	c, err := f.join(fn)
	if err != nil {
		return zero, err
	}

	stuck := time.NewTimer(f.limit - f.stats.now().Sub(c.started))
	defer stuck.Stop()
	reason := context.DeadlineExceeded
	select {
	case <-c.done:
		return c.val, c.err
	case <-ctx.Done():
		reason = ctx.Err()
	case <-stuck.C:
	}

	select {
	case <-c.done: // the call has returned at the same moment, so prefer its result
		return c.val, c.err
	default:
		return zero, fmt.Errorf("%s does not answer: %w", f.stats.name, reason)
	}
}

// join returns the call that runs, or starts one.
func (f *Flight[T]) join(fn func() (T, error)) (*call[T], error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	now := f.stats.now()
	if c := f.cur; c != nil {
		if age := now.Sub(c.started); age >= f.limit {
			err := &StuckError{Source: f.stats.name, For: age}
			f.stats.Fail(err)
			return nil, err
		}
		return c, nil
	}

	c := &call[T]{done: make(chan struct{}), started: now}
	f.cur = c
	f.stats.begin(now, f.limit)
	go func() {
		v, err := Protect(fn)
		f.mu.Lock()
		c.val, c.err = v, err
		f.cur = nil
		f.stats.end(err)
		f.mu.Unlock()
		close(c.done)
	}()
	return c, nil
}

// Protect calls fn. If fn panics, Protect returns the panic as an error.
func Protect[T any](fn func() (T, error)) (v T, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return fn()
}

// StepDown rounds a time limit down by less than a fifth, so that callers with similar limits get the same value and can share a call. It
// keeps only the three highest bits of the duration, which leaves four possible results between any duration and its double. A limit below
// 100 ms is treated as 100 ms.
func StepDown(d time.Duration) time.Duration {
	d = max(d, 100*time.Millisecond)
	step := time.Duration(1) << (bits.Len64(uint64(d)) - 3) // a quarter of the highest power of two in d
	return d - d%step
}

// A StuckError means that a call was not started, because an earlier one has not returned.
type StuckError struct {
	Source string
	For    time.Duration // age of the earlier call
}

func (e *StuckError) Error() string {
	return fmt.Sprintf("%s: an earlier call has been running for %s", e.Source, e.For.Round(time.Millisecond))
}

// Reason returns the value for the label reason of the error metrics.
func (*StuckError) Reason() string { return "stuck" }

// Reason classifies an error for the label reason of the error metrics. If the error has a method Reason, it returns that method's
// result. Otherwise it returns "timeout" for an ended context, and "other" for the rest.
func Reason(err error) string {
	var r interface{ Reason() string }
	switch {
	case errors.As(err, &r):
		return r.Reason()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return "timeout"
	}
	return "other"
}
