package history

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// maxKeptResults limits the memory of a refreshers.
	maxKeptResults = 32
	// maxRunningReads limits what visitors of the pages can ask of Prometheus, whose rules wait in the same queue.
	maxRunningReads = 3
)

// refreshers has a Refresher for each of the keys that were asked for last. It is safe for concurrent use.
type refreshers[T any] struct {
	mu    sync.Mutex
	byKey map[string]*usedRefresher[T]
}

type usedRefresher[T any] struct {
	Refresher[T]
	usedAt time.Time
}

// get returns the result for a key. It starts read if the last result is older than keepFor says, and waits for at most maxWait. If too
// many reads run, it starts none: a page that is loading asks again.
func (r *refreshers[T]) get(
	ctx context.Context, key string, maxWait time.Duration, keepFor func(T) time.Duration, read func(context.Context, time.Time) (T, error),
) (T, error) {
	r.mu.Lock()
	one, running := r.use(key)
	last, err := one.Result(time.Hour)
	interval := keepFor(last)
	if err != nil {
		interval = retryInterval
	}
	wait := func() {}
	if running < maxRunningReads {
		wait = one.Refresh(ctx, interval, maxWait, read)
	}
	r.mu.Unlock()

	if _, err := one.Result(interval + pastTimeout); errors.Is(err, ErrLoading) { // otherwise the last result is shown at once
		wait()
	}
	return one.Result(interval + pastTimeout)
}

// use returns the refresher of a key, and the number of reads for other keys that run. The caller holds r.mu.
func (r *refreshers[T]) use(key string) (_ *usedRefresher[T], running int) {
	if r.byKey == nil {
		r.byKey = map[string]*usedRefresher[T]{}
	}
	if r.byKey[key] == nil {
		r.byKey[key] = &usedRefresher[T]{}
	}
	r.byKey[key].usedAt = time.Now()

	oldest := key
	for other, one := range r.byKey {
		switch {
		case other == key:
		case one.isRunning():
			running++
		case oldest == key || one.usedAt.Before(r.byKey[oldest].usedAt):
			oldest = other
		}
	}
	if len(r.byKey) > maxKeptResults {
		delete(r.byKey, oldest)
	}
	return r.byKey[key], running
}
