package ceph

import (
	"context"
	"reflect"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A sharedSnapshot serves all scrapes until the next full 15 s of the clock, as long as the cluster is quiet: it was read whole, all PGs are
// clean, and its health and maps have not changed for a minute. So only the first sign of a fault can be late. Its course and its end are
// read in each scrape.
//
// The zero value has no snapshot. It is safe for concurrent use.
type sharedSnapshot struct {
	mu         sync.Mutex
	last       Snapshot
	quietSince time.Time    // zero if the last read was not quiet
	askedAt    [2]time.Time // the last two calls of get, the older one first
}

// get returns the last snapshot if a scrape may use it.
func (s *sharedSnapshot) get() (_ Snapshot, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.askedAt = [2]time.Time{s.askedAt[1], time.Now()}
	return s.last, s.isQuiet() && isCurrent(s.last.ReadAt, maxSharedAge)
}

// put takes the result of a read.
func (s *sharedSnapshot) put(next Snapshot, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	before, now := s.last.Mon.Status, next.Mon.Status
	switch {
	case err != nil, !next.Mgr.PGs.allClean():
		s.quietSince = time.Time{}
	case s.quietSince.IsZero(), now.mapState() != before.mapState(), !reflect.DeepEqual(now.Health, before.Health):
		s.quietSince = next.ReadAt
	}
	s.last = next
}

// isDue reports whether the snapshot has ended, and a scrape will need the next one. If scrapes are rarer, each reads for itself.
func (s *sharedSnapshot) isDue() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	isScraped := time.Since(s.askedAt[0]) <= 2*maxSharedAge
	return isScraped && s.isQuiet() && !isCurrent(s.last.ReadAt, maxSharedAge)
}

// isQuiet needs s.mu.
func (s *sharedSnapshot) isQuiet() bool {
	return !s.quietSince.IsZero() && s.last.ReadAt.Sub(s.quietSince) >= maxIdleAge
}

// readOnTheClock renews the shared snapshot at each full 15 s until ctx ends. The other nodes do so at the same moment.
func (c *Client) readOnTheClock(ctx context.Context) {
	for wait.Sleep(ctx, time.Until(time.Now().Truncate(maxSharedAge).Add(maxSharedAge))) == nil {
		if c.shared.isDue() {
			_, _ = c.read(ctx) // after an error, the next scrape reads again, and reports its own
		}
	}
}
