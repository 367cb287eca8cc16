package status

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// In a merge, Ceph removes a placement group about every 5 s, and at least every 10 s.
const (
	peeringReads = 6
	peeringPause = 3 * time.Second
)

var errNoPGProgress = errors.New("the placement groups make no progress")

// awaitPGProgress reads Ceph again for some seconds if only placement groups that peer seem to block guests. One reading cannot tell a hang
// from a split or a merge. Without progress, s keeps its reading, and so its problem.
func awaitPGProgress(ctx context.Context, c *operation.Cluster, s *cluster.State) {
	if !s.Ceph.MayOnlyPeer() {
		return
	}
	defer c.Waiting(progress.Wait{For: "the placement groups to peer", Until: c.Clock.Now().Add(peeringReads * peeringPause)})()

	var pgs faults.PGWatch
	pgs.Observe(c.Clock.Now(), s.Ceph)

	ctx, cancel := context.WithTimeout(ctx, peeringReads*peeringPause+nodeTimeout)
	defer cancel()
	policy := wait.Policy{Clock: c.Clock, Tries: peeringReads, Pauses: []time.Duration{peeringPause}}
	_ = wait.Retry(ctx, policy, func(ctx context.Context) error {
		later := *s
		if err := c.StateReader().ReadCeph(ctx, &later); err != nil {
			return err
		}

		ceph := later.Ceph
		if ceph.PGs == 0 { // the manager has stopped, so no placement group counts as inactive
			return errNoPGProgress
		}
		if ceph.Progress = pgs.Observe(c.Clock.Now(), ceph); ceph.Progress != cluster.PGsAdvance {
			return errNoPGProgress
		}
		s.Ceph = ceph
		return nil
	})
}
