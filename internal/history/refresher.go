package history

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/source"
)

// A Refresher keeps the result of a read that can be slow, and runs at most one such read at a time. It is safe for concurrent use.
type Refresher[T any] struct {
	mu     sync.Mutex
	ready  chan struct{} // closed when callers need not wait for the running read; nil if none runs
	readAt time.Time     // the start of the last read that has ended
	value  T
	err    error
}

// Refresh starts read unless the result is at most maxAge old, or a read runs. The returned function waits until that read has ended, or
// has run for maxWait. With a maxWait of 0, there is no such limit.
func (r *Refresher[T]) Refresh(ctx context.Context, maxAge, maxWait time.Duration, read func(context.Context, time.Time) (T, error)) (wait func()) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if time.Since(r.readAt) > maxAge && r.ready == nil {
		r.ready = make(chan struct{})
		// All visitors of the page share the result, so the read must go on if the first visitor cancels the request.
		go r.run(context.WithoutCancel(ctx), r.ready, maxWait, read)
	}

	ready := r.ready
	return func() {
		if ready != nil {
			<-ready
		}
	}
}

func (r *Refresher[T]) run(ctx context.Context, ready chan struct{}, maxWait time.Duration, read func(context.Context, time.Time) (T, error)) {
	setReady := sync.OnceFunc(func() { close(ready) })
	defer setReady()
	if maxWait > 0 {
		defer time.AfterFunc(maxWait, setReady).Stop()
	}

	now := time.Now()
	value, err := source.Protect(func() (T, error) { return read(ctx, now) })

	r.mu.Lock()
	defer r.mu.Unlock()
	r.value = value
	r.err = err
	r.readAt = now
	r.ready = nil
}

// Result returns the last result, or ErrLoading if that is older than maxAge.
func (r *Refresher[T]) Result(maxAge time.Duration) (value T, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.readAt) > maxAge {
		return value, ErrLoading
	}
	return r.value, r.err
}

func (r *Refresher[T]) isRunning() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ready != nil
}
