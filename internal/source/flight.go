// Package source has what all sources share. A source is a package that talks to one daemon: corosync, ceph, pve, qemu
// or linkprobe.
//
// C libraries such as librados cannot cancel a call. A Flight runs such a call in a goroutine: callers leave when their
// context ends, and no second call starts until the first one has returned. Stats counts the calls.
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

// StuckAfter is shorter than the time limit of a collector, so that the collector can report it.
const StuckAfter = 2500 * time.Millisecond

// A Flight runs one call at a time for all callers. While a call is stuck, new callers get a StuckError at once.
type Flight[T any] struct {
	stats *Stats
	limit time.Duration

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

// Do returns the result of fn, or of the call that already runs. If ctx ends before, it returns an error, and fn
// continues: others may wait for it, so fn must not use ctx. A panic in fn is returned as an error.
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
	case <-c.done: // it returned at the same moment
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

// Protect returns a panic in fn as an error.
func Protect[T any](fn func() (T, error)) (v T, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return fn()
}

// StepDown returns d or a little less: one of four values between each duration and its double. So callers with about
// the same time limit can share a call.
func StepDown(d time.Duration) time.Duration {
	d = max(d, 100*time.Millisecond)
	step := time.Duration(1) << (bits.Len64(uint64(d)) - 3)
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

func (*StuckError) Reason() string { return "stuck" }

// Reason returns the result of the error's method Reason, "timeout" if a context has ended, or "other".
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
