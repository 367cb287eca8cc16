package ceph

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
)

// An apiListCache keeps the lists of OSDs and pools, because they cost Proxmox VE eight commands to Ceph. They are read again after
// maxIdleAge, or when the OSD map changes.
type apiListCache struct {
	calls *source.Flight[*apiLists]
	last  atomic.Pointer[apiListResult]
}

type apiListResult struct {
	lists  *apiLists
	err    error
	began  time.Time
	status apiStatus // from just before the read
}

// get returns lists that fit the status.
func (c *apiListCache) get(ctx context.Context, api API, status apiStatus) (*apiLists, error) {
	last := c.last.Load()
	if last.fits(status, maxIdleAge) && last.status.OSDMap.Epoch == status.OSDMap.Epoch {
		return last.lists, nil
	}

	_, err := c.calls.Do(ctx, func() (*apiLists, error) {
		ctx, cancel := context.WithTimeout(context.Background(), apiTimeout)
		defer cancel()

		r := &apiListResult{began: time.Now(), status: status}
		r.lists, r.err = readAPILists(ctx, api, status)
		c.last.Store(r)
		return r.lists, r.err
	})

	// In a large or busy cluster, the read can take longer than a scrape waits. The last result then counts while no OSD has changed its
	// state. A gap in each minute would start the wait of the alerts again, so they would never fire.
	switch last = c.last.Load(); {
	case last.fits(status, 3*maxIdleAge):
		return last.lists, nil
	case last != nil && last.err != nil && last.status.MgrMap.Active == status.MgrMap.Active:
		return nil, last.err
	case err != nil:
		return nil, err
	}
	return nil, newError(ErrAnswer, nil, "an OSD has changed its state during the read")
}

// fits reports whether r has lists that are younger than maxAge, and in which each OSD has its current state. r may be nil.
func (r *apiListResult) fits(status apiStatus, maxAge time.Duration) bool {
	return r != nil && r.err == nil && time.Since(r.began) < maxAge && r.status.hasSameOSDStates(status)
}
