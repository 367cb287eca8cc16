package ceph

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
)

// maxSettledAge is the age at which the lists are read again while the OSD map stays the same. It is just below a multiple of the
// usual scrape intervals.
const maxSettledAge = 5*time.Minute - 3*time.Second

// An apiListCache keeps the lists of OSDs and pools, because they cost Proxmox VE eight commands to Ceph. All states and flags in them
// are from the OSD map, so only usage and latency change while its epoch stays the same.
//
// They are read when the map changes, again after maxIdleAge because a new OSD reports its size late, and then after maxSettledAge.
// Only the list of OSDs shows that the manager hangs. So it is also read if the manager has shown no activity for maxIdleAge.
type apiListCache struct {
	calls *source.Flight[*apiLists]
	last  atomic.Pointer[apiListResult]
}

type apiListResult struct {
	lists     *apiLists
	err       error
	began     time.Time
	status    apiStatus // from just before the read
	poolsAt   time.Time // when the read of the pools began, which can be an earlier one
	isSettled bool      // the read before had the same OSD map, and this one is complete
}

// get returns lists that fit the status.
func (c *apiListCache) get(ctx context.Context, api API, status apiStatus) (*apiLists, error) {
	last := c.last.Load()
	if last.isCurrent(status) && last.showsManager(status) {
		return last.lists, nil
	}

	_, err := c.calls.Do(ctx, func() (*apiLists, error) {
		ctx, cancel := context.WithTimeout(context.Background(), apiTimeout)
		defer cancel()

		r := readAPILists(ctx, api, status, last)
		c.last.Store(r)
		return r.lists, r.err
	})

	// In a large or busy cluster, the read can take longer than a scrape waits. The last result then counts while no OSD has changed its
	// state. A gap in each minute would start the wait of the alerts again, so they would never fire.
	switch last := c.last.Load(); {
	case last.fits(status, 2*maxIdleAge):
		return last.lists, nil
	case last != nil && last.err != nil && last.status.MgrMap.Active == status.MgrMap.Active:
		return nil, last.err
	case err != nil:
		return nil, err
	}
	return nil, newError(ErrAnswer, nil, "an OSD has changed its state during the read")
}

// readAPILists reads the OSDs, and the pools unless those of the last result are current. last may be nil.
func readAPILists(ctx context.Context, api API, status apiStatus, last *apiListResult) *apiListResult {
	r := &apiListResult{began: time.Now(), status: status}
	tree, err := readAPIOSDs(ctx, api, status)
	if err != nil {
		r.err = err
		return r
	}

	r.lists = &apiLists{tree: tree}
	if last.isCurrent(status) && last.isSettled {
		r.lists.pools = last.lists.pools
		r.poolsAt = last.poolsAt
	} else {
		r.lists.pools, r.lists.poolsErr = readAPIPools(ctx, api, status)
		r.poolsAt = r.began
	}

	r.isSettled = last != nil && last.err == nil && last.status.OSDMap == status.OSDMap && r.lists.poolsErr == nil
	return r
}

// isCurrent reports whether r has lists of the current OSD map that are not yet due. r may be nil.
func (r *apiListResult) isCurrent(status apiStatus) bool {
	return r.fits(status, 0) && r.status.OSDMap.Epoch == status.OSDMap.Epoch
}

// showsManager reports whether r or the status shows that the manager has worked within maxIdleAge.
func (r *apiListResult) showsManager(status apiStatus) bool {
	return time.Since(r.began) < maxIdleAge || time.Since(status.managerActiveAt) < maxIdleAge
}

// fits reports whether r has lists in which each OSD has its current state, and that have been due for less than overdue. r may be nil.
func (r *apiListResult) fits(status apiStatus, overdue time.Duration) bool {
	if r == nil || r.err != nil || !r.status.hasSameOSDStates(status) {
		return false
	}

	maxAge := maxIdleAge
	if r.isSettled {
		maxAge = maxSettledAge
	}
	return time.Since(r.poolsAt) < maxAge+overdue
}
