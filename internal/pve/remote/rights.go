package remote

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// rightsLifetime is how long a token that had all privileges is not checked again.
const rightsLifetime = time.Minute

// A rightsCache remembers when the token last had all privileges.
type rightsCache struct{ completeAt atomic.Pointer[time.Time] }

func (r *rightsCache) check(ctx context.Context, client *pve.Client) error {
	if at := r.completeAt.Load(); at != nil && time.Since(*at) < rightsLifetime {
		return nil
	}

	err := CheckRights(ctx, client)
	if err == nil {
		r.completeAt.Store(new(time.Now()))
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
