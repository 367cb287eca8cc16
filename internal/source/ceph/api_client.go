package ceph

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// apiStuckAfter is above the 5 s for which Proxmox VE waits for the monitors.
	apiStuckAfter = 6 * time.Second
	// apiTimeout limits a read that continues after its scrape has ended.
	apiTimeout = 30 * time.Second
	// absenceLifetime is how long a cluster without Ceph is not asked again.
	absenceLifetime = 2 * time.Minute
)

// An API is the API of a Proxmox VE node, as pve.Client implements it.
type API interface {
	// Reply returns the body of the reply to a GET.
	Reply(ctx context.Context, path string) ([]byte, error)
}

// readFromAPI reads /nodes/NODE/ceph/WHAT.
func readFromAPI[T any](ctx context.Context, api API, node, what string) (T, error) {
	var reply struct{ Data T }
	path := pve.NodePath(node, "ceph/"+what)
	text, err := api.Reply(ctx, path)
	if err != nil {
		return reply.Data, err
	}

	if err := json.Unmarshal(text, &reply); err != nil {
		return reply.Data, newError(ErrAnswer, err, "unexpected answer to %s", path)
	}
	return reply.Data, nil
}

// An APIClient reads Ceph through the API of Proxmox VE, for a machine that has no key of Ceph. It is safe for concurrent use.
//
// Each request occupies one of the three workers of a node's pvedaemon, for 5 s if Ceph hangs. So a scrape asks only one node. If that
// node gets no answer from Ceph, the next scrape asks another one.
type APIClient struct {
	choose func(context.Context) (API, pve.Members, error)

	mon, mgr *source.Stats
	calls    *source.Flight[apiStatus]
	lists    apiListCache

	exists   atomic.Bool               // a node has shown that the cluster has Ceph
	absentAt atomic.Pointer[time.Time] // when the nodes last showed that it has none

	// Only the call of the Flight uses the next fields.
	failedAt map[string]time.Time // by node
	checks   monReader
}

// NewAPIClient returns an APIClient. choose returns the API of a node, and the members as that node reports them.
func NewAPIClient(choose func(context.Context) (API, pve.Members, error)) *APIClient {
	c := &APIClient{
		choose:   choose,
		mon:      source.NewStats("ceph", nil),
		mgr:      source.NewStats("ceph_mgr", nil),
		failedAt: map[string]time.Time{},
	}
	c.calls = source.NewFlight[apiStatus](c.mon, apiStuckAfter)
	c.lists.calls = source.NewFlight[*apiLists](source.NewStats("the list of OSDs", nil), 0)
	c.setConfigured(false)
	return c
}

// Stats returns the counters of the sources "ceph" (monitors) and "ceph_mgr" (manager).
func (c *APIClient) Stats() []*source.Stats { return []*source.Stats{c.mon, c.mgr} }

func (c *APIClient) setConfigured(yes bool) {
	c.mon.SetConfigured(yes)
	c.mgr.SetConfigured(yes)
}

// Ceph returns the state of the cluster, as Client.Ceph does.
func (c *APIClient) Ceph(ctx context.Context) (Snapshot, error) {
	if at := c.absentAt.Load(); at != nil && time.Since(*at) < absenceLifetime {
		return Snapshot{}, ErrNotConfigured
	}
	api, members, err := c.choose(ctx)
	if err != nil {
		c.setConfigured(false) // a silent API says nothing about the monitors
		return Snapshot{}, err
	}

	status, err := c.calls.Do(ctx, func() (apiStatus, error) { return c.readStatus(api, members) })
	exists := c.exists.Load()
	if !exists && c.absentAt.Load() != nil {
		c.setConfigured(false)
		return Snapshot{}, ErrNotConfigured
	}

	// If it is unknown whether the cluster has Ceph, only the manager counts as down. That gives a warning, and no critical alert.
	c.mon.SetConfigured(exists)
	c.mgr.SetConfigured(true)
	if err != nil {
		if ctx.Err() != nil {
			c.mon.Fail(err)
		}
		c.mgr.Fail(err)
		return Snapshot{}, fmt.Errorf("read monitors: %w", err)
	}

	s, err := c.complete(ctx, api, status)
	c.mgr.Record(err)
	return s, err
}

// complete returns the snapshot of a status, with the OSDs and pools. The API needs the manager for both.
func (c *APIClient) complete(ctx context.Context, api API, status apiStatus) (Snapshot, error) {
	s := Snapshot{HasMon: true, Mon: status.monPart()}
	if !status.MgrMap.Available {
		return s, newError(ErrNoManager, nil, "no active manager, so the metrics of OSDs, PGs and pools are missing: start a ceph-mgr")
	}

	lists, err := c.lists.get(ctx, api, status)
	if pve.CephSilent(err) { // the manager hangs, so the PGs in the status are old
		return s, fmt.Errorf("read manager: %w", err)
	}

	s.HasMgr = true
	s.Mgr = status.mgrPart()
	if err != nil {
		return s, fmt.Errorf("read OSDs: %w", err)
	}
	lists.addTo(&s)
	return s, lists.poolsErr
}

// readStatus asks the nodes in turn, until one has Ceph. A cluster can have nodes without the packages of Ceph.
func (c *APIClient) readStatus(api API, members pve.Members) (apiStatus, error) {
	ctx, cancel := context.WithTimeout(context.Background(), apiTimeout)
	defer cancel()

	var failure error
	lacking := 0 // nodes without Ceph
	for _, node := range c.candidates(members) {
		status, err := readAPIStatus(ctx, api, node)
		if err == nil {
			c.exists.Store(true)
			status.cleared = c.checks.updateCleared(status.health())
			return status, nil
		}
		c.failedAt[node] = time.Now()

		switch {
		case pve.Says(err, "configuration not initialized") && !c.exists.Load(): // all nodes share ceph.conf
			return apiStatus{}, c.noteAbsence()
		case pve.CephAbsent(err):
			lacking++
		case pve.CephSilent(err), errors.Is(err, ErrNoQuorum):
			c.exists.Store(true)
			return apiStatus{}, err
		default:
			failure = cmp.Or(failure, err)
		}
	}

	switch {
	case lacking == len(members.Nodes):
	case c.exists.Load():
		return apiStatus{}, cmp.Or[error](failure, newError(ErrNotConnected, nil, "no node with Ceph is online"))
	case failure != nil && c.absentAt.Load() == nil:
		return apiStatus{}, failure
	}
	return apiStatus{}, c.noteAbsence()
}

func (c *APIClient) noteAbsence() error {
	c.exists.Store(false)
	c.absentAt.Store(new(time.Now()))
	return ErrNotConfigured
}

// candidates returns the online nodes in the order in which they are asked. The node of the API is first, because it need not forward the
// request. Nodes that have failed are last, ordered by the time of the failure.
func (c *APIClient) candidates(members pve.Members) []string {
	var others []string
	for _, n := range members.Nodes {
		if n.Online.V && n.Name != members.Node {
			others = append(others, n.Name)
		}
	}
	slices.Sort(others)

	all := append([]string{cmp.Or(members.Node, "localhost")}, others...)
	slices.SortStableFunc(all, func(a, b string) int { return c.failedAt[a].Compare(c.failedAt[b]) })
	return all
}
