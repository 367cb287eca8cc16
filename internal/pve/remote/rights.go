package remote

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// rightsLifetime is how long a token that had all privileges is not checked again, while it sees no fewer resources.
	rightsLifetime = 5 * time.Minute
	// recheckTimeout limits such a further check, so that the rest of a scrape arrives in time.
	recheckTimeout = 2 * time.Second
	// recheckPause is the time after which a further check without an answer is repeated.
	recheckPause = time.Minute
)

// A rightsCache remembers when the token last had all privileges.
type rightsCache struct {
	completeAt atomic.Pointer[time.Time]
	visible    atomic.Int64 // the number of resources in the last list
}

// follow makes a check due if the token sees fewer resources than before. Without a privilege, the API leaves out the guests, the
// storages, or the numbers of the nodes. Without Sys.Audit on /, the choice of a node fails.
func (r *rightsCache) follow(resources []pve.Resource) {
	var visible int64
	for i := range resources {
		if row := &resources[i]; row.Type != "node" || row.MaxMem.Known {
			visible++
		}
	}

	if before := r.visible.Swap(visible); visible < before && r.completeAt.Load() != nil {
		r.completeAt.Store(new(time.Time))
	}
}

// check returns an error unless the token has all privileges. If a further check gets no answer in time, the last result stays: without
// it, no guest would be judged.
func (r *rightsCache) check(ctx context.Context, client *pve.Client) error {
	at := r.completeAt.Load()
	if at != nil && time.Since(*at) < rightsLifetime {
		return nil
	}

	limited := ctx
	if at != nil {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, recheckTimeout)
		defer cancel()
	}

	err := CheckRights(limited, client)
	isSlow := limited.Err() != nil && ctx.Err() == nil
	switch {
	case err == nil:
		r.completeAt.Store(new(time.Now()))
	case isSlow:
		r.completeAt.Store(new(time.Now().Add(recheckPause - rightsLifetime)))
		return nil
	case pve.IsKind(err, pve.Forbidden):
		r.completeAt.Store(nil)
	}
	return err
}

// CheckRights returns a *Failure if the token lacks a privilege. The API reports no error then: it leaves out guests and storages.
func CheckRights(ctx context.Context, client *pve.Client) error {
	missing, err := client.MissingRights(ctx)
	if err != nil {
		return explain(ctx, client, err)
	}
	if len(missing) == 0 {
		return nil
	}

	var names []string
	for _, r := range missing {
		names = append(names, r.Privilege+" on "+r.Path)
	}
	f := explain(ctx, client, &pve.Error{Kind: pve.Forbidden})
	f.Cause = lacksRights(strings.Join(names, ", "))
	return f
}
