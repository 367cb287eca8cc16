package operation

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// Begin takes the cluster lock, and then reads the state. The lock keeps other runs of Quorate from changing what the operation has
// checked. Those runs show command as the holder of the lock. what names the operation in a refusal, such as "take pve2 down".
//
// The operation must use locked in place of c, and call unlock at its end.
func (c *Cluster) Begin(ctx context.Context, command, what string) (locked *Cluster, s cluster.State, unlock func(), err error) {
	if locked, unlock, err = c.Lock(ctx, what, nodes.LockRequest{For: command, Wait: c.Wait}); err != nil {
		return nil, s, nil, err
	}
	s, err = locked.ReadState(ctx)
	if err == nil && !isAnyNodeWithoutHA(s) {
		err = locked.completeMaintenance(ctx, &s)
	}
	if err != nil {
		unlock()
	}
	return locked, s, unlock, err
}

// Lock takes the cluster lock, and returns a copy of c that refuses changes once the lock is lost. If c already has the lock, as in a
// migration within a maintenance, Lock returns c and an unlock that does nothing.
//
// The error is a *RefusedError if another run has the lock and r.Wait is not set, or if there is no quorum.
func (c *Cluster) Lock(ctx context.Context, what string, r nodes.LockRequest) (locked *Cluster, unlock func(), err error) {
	if c.Unguarded != nil {
		return c, func() {}, nil
	}

	log := c.Log("lock")
	r.Who = cmp.Or(r.Who, c.Job.Who)
	r.Report = ui.WaitEvents(log.send)
	lock, err := c.takeLock(ctx, r)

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
	// For any other error, the operation continues without the lock only if that is allowed and ctx has not ended.
	case !c.LockOptional || ctx.Err() != nil:
		return nil, nil, err
	}

	log.Warning("", "", "cannot lock the cluster; make sure that no other run changes it: "+err.Error(), nil)
	return c, func() {}, nil
}

// takeLock takes the lock, and retries while /etc/pve is not mounted, because a restart of pmxcfs takes some seconds. A request that
// takes the lock over from another run is urgent, so it is not retried.
func (c *Cluster) takeLock(ctx context.Context, r nodes.LockRequest) (lock *nodes.Lock, err error) {
	restarts := func(err error) bool { return errors.Is(err, nodes.ErrNotMounted) && !r.TakeOver }
	policy := wait.Policy{Clock: c.Clock, Tries: 6, Pauses: []time.Duration{2 * time.Second}, Again: restarts}
	err = wait.Retry(ctx, policy, func(ctx context.Context) (err error) {
		lock, err = nodes.TakeLock(ctx, c.Nodes, c.Names, r)
		return err
	})
	return lock, err
}
