package watch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// replicationInterval is as long as the shortest schedule of a replication job.
	replicationInterval = time.Minute
	// replicationListInterval is the time between two reads of the list of jobs, which only says which nodes have one.
	replicationListInterval = 5 * time.Minute
	subscriptionInterval    = 15 * time.Minute
	// factRetry is the time after which a failed read of a slow fact is repeated.
	factRetry = time.Minute
)

// A slowFact is the result of a request that is repeated in the background. It is safe for concurrent use.
type slowFact[T any] struct {
	interval time.Duration

	mu      sync.Mutex
	triedAt time.Time // the start of the last read
	readAt  time.Time // the start of the last read that has ended
	value   T
	err     error
}

// refresh calls read if that is due.
func (f *slowFact[T]) refresh(ctx context.Context, now time.Time, read func(context.Context) (T, error)) {
	if !f.claim(now) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	value, err := read(ctx)

	f.mu.Lock()
	defer f.mu.Unlock()
	f.readAt = now
	f.value = value
	f.err = err
}

// claim reports whether a read is due. Of concurrent callers, only one gets true.
func (f *slowFact[T]) claim(now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	interval := f.interval
	if f.err != nil {
		interval = factRetry
	}
	if now.Sub(f.triedAt) < interval {
		return false
	}

	f.triedAt = now
	return true
}

// forget drops the result, and makes a read due.
func (f *slowFact[T]) forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.triedAt = time.Time{}
	f.readAt = time.Time{}
}

// get returns the result of the last read. isRecent is false if there was none, or if it is older than two intervals.
func (f *slowFact[T]) get(now time.Time) (value T, isRecent bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if now.Sub(f.readAt) > 2*f.interval {
		return value, false, nil
	}
	if f.err != nil {
		return value, true, f.err
	}
	return f.value, true, nil
}

// A configuredReplication is a row of /cluster/replication.
type configuredReplication struct {
	Guest pve.Int `json:"guest"`
}

// readFacts reads the replication jobs, the clock and the subscription of an online node, if they are due. All timeouts together are
// shorter than replicationInterval, so no result expires because another request hangs.
func (n *nodeWatch) readFacts(ctx context.Context) {
	c := n.cluster
	n.readReplication(ctx)
	n.reader.clock.refresh(ctx)

	n.subscription.refresh(ctx, c.now(), func(ctx context.Context) (pve.Subscription, error) {
		s, err := pve.Read[pve.Subscription](ctx, c.api, pve.NodePath(n.name, "subscription"))
		n.subscriptionLog.Report(err)
		return s, err
	})
}

// readReplication reads the state of the node's replication jobs. That request takes a lock of the cluster. So it is sent only with
// quorum, and not to a node that is known to have no job.
func (n *nodeWatch) readReplication(ctx context.Context) {
	c := n.cluster
	if !c.hasQuorum.Load() {
		return
	}

	c.replications.refresh(ctx, c.now(), func(ctx context.Context) ([]configuredReplication, error) {
		return pve.Read[[]configuredReplication](ctx, c.api, "/cluster/replication")
	})
	configured, isRecent, listErr := c.replications.get(c.now())
	if !isRecent { // the round of another node reads the list
		return
	}

	if listErr == nil {
		guests := n.replicatedGuests(configured)
		hasArrived := func(vmid int) bool { return !slices.Contains(n.replicated, vmid) }
		if guests == nil || slices.ContainsFunc(guests, hasArrived) {
			n.replication.forget()
		}

		n.replicated = guests
		if guests == nil {
			return
		}
	}

	n.replication.refresh(ctx, c.now(), func(ctx context.Context) ([]pve.ReplicationJob, error) {
		jobs, err := pve.ReadReplication(ctx, c.api, n.name)
		n.replicationLog.Report(err)
		return jobs, err
	})
}

// replicatedGuests returns the VMIDs of the node's guests that have a job.
func (n *nodeWatch) replicatedGuests(jobs []configuredReplication) (vmids []int) {
	hasJob := make(map[int]bool, len(jobs))
	for _, j := range jobs {
		hasJob[int(j.Guest.V)] = true
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	for _, g := range slices.Concat(n.guests, n.templates) {
		if hasJob[g.VMID] {
			vmids = append(vmids, g.VMID)
		}
	}
	return vmids
}

// replicationResult reports whether an online node was asked for its replication jobs, and returns those for which that has failed.
func (c *ClusterWatch) replicationResult() (isAsked bool, failures []source.NodeFailure) {
	for _, n := range c.nodeWatches() {
		_, isRecent, nodeErr := n.replication.get(c.now())
		if !isRecent || !n.isOnline() {
			continue
		}

		isAsked = true
		if nodeErr != nil {
			failures = append(failures, source.NodeFailure{Source: replicationSource, Node: n.name, Reason: source.Reason(nodeErr)})
		}
	}
	return isAsked, failures
}
