package operation

import (
	"cmp"
	"context"
	"errors"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/ui"
)

// Begin takes the cluster lock, so that what an operation has checked stays true while it changes the cluster, and reads the
// state.
func (c *Cluster) Begin(ctx context.Context, command, what string) (locked *Cluster, s cluster.State, unlock func(), err error) {
	if locked, unlock, err = c.Lock(ctx, what, nodes.LockRequest{For: command, Wait: c.Wait}); err != nil {
		return nil, s, nil, err
	}
	if s, err = locked.ReadState(ctx); err != nil {
		unlock()
	}
	return locked, s, unlock, err
}

// Lock takes the cluster lock. An operation that is part of another one uses the lock of that one. The error is a *RefusedError
// if another run has the lock and r.Wait is not set, or if there is no quorum.
func (c *Cluster) Lock(ctx context.Context, what string, r nodes.LockRequest) (locked *Cluster, unlock func(), err error) {
	if c.Unguarded != nil {
		return c, func() {}, nil
	}
	log := c.Log("lock")
	r.Who = cmp.Or(r.Who, c.Job.Who)
	r.Report = ui.WaitEvents(log.send)
	lock, err := nodes.TakeLock(ctx, c.Nodes, c.Names, r)
	var held *nodes.HeldError
	switch {
	case err == nil:
		guarded := *c
		guarded.Unguarded = c.Nodes
		guarded.Nodes = lock.Guard(c.Nodes)
		unlock = func() {
			if err := lock.Release(ctx); err != nil {
				log.Warning("", "", "cannot release the cluster lock, which expires after 2 minutes: "+err.Error(), nil)
			}
		}
		if err := c.Announce(ctx); err != nil {
			unlock()
			return nil, nil, err
		}
		return &guarded, unlock, nil
	case errors.As(err, &held) || errors.Is(err, nodes.ErrNoQuorum):
		return nil, nil, &RefusedError{What: what, Reasons: []string{err.Error()}}
	case !c.LockOptional || ctx.Err() != nil:
		return nil, nil, err
	}
	log.Warning("", "", "cannot lock the cluster without SSH; make sure that no other run changes it: "+err.Error(), nil)
	return c, func() {}, nil
}
