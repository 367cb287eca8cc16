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
	// maxAbsenceAge is how long a cluster counts as one without Ceph while no node confirms that.
	maxAbsenceAge = 2 * absenceLifetime
	// silenceLifetime is how long errors of the API do not end a silence of the monitors. It covers one scrape, and is below the minute
	// for which CephMonitorsUnreachable waits.
	silenceLifetime = 30 * time.Second
	// minDetour and maxDetour limit how long the requests go to another node after the node of the API has failed.
	minDetour = time.Minute
	maxDetour = 16 * time.Minute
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
// The source "ceph" is down only if Proxmox VE shows that the monitors do not answer. After any other error their state is unknown: that
// source is absent then, and "ceph_mgr" is down, which gives a warning and no critical alert.
//
// Each request occupies one of the three workers of a node's pvedaemon, for 5 s if Ceph hangs. So while the monitors are silent, each
// scrape asks only one node, and the next scrape another one.
type APIClient struct {
	choose func(context.Context) (API, pve.Members, error)

	mon, mgr *source.Stats
	calls    *source.Flight[apiStatus]
	lists    apiListCache

	placement placementCache

	exists   atomic.Bool               // a node has shown that the cluster has Ceph
	absentAt atomic.Pointer[time.Time] // when the nodes last showed that it has none
	silence  atomic.Pointer[silence]   // nil unless the monitors count as silent

	// Only the call of the Flight uses the next fields.
	failedAt map[string]time.Time // by node
	detour   time.Duration        // after which the failure of the API's node is forgotten
	checks   monReader
	manager  managerActivity
}

// A silence is the last evidence that the monitors do not answer. It can arrive after its scrape has ended.
type silence struct {
	at  time.Time
	err error
}

// NewAPIClient returns an APIClient. choose returns the API of a node, and the members as that node reports them.
func NewAPIClient(choose func(context.Context) (API, pve.Members, error)) *APIClient {
	c := &APIClient{
		choose:   choose,
		mon:      source.NewStats("ceph", nil),
		mgr:      source.NewStats("ceph_mgr", nil),
		failedAt: map[string]time.Time{},
		detour:   minDetour,
	}
	c.calls = source.NewFlight[apiStatus](source.NewStats("the API", nil), apiStuckAfter)
	c.lists.calls = source.NewFlight[*apiLists](source.NewStats("the list of OSDs", nil), 0)
	c.placement.requests = make(chan placementRequest)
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
	if c.wasAbsentWithin(absenceLifetime) {
		return Snapshot{}, ErrNotConfigured
	}
	api, members, err := c.choose(ctx)
	if err != nil {
		c.expireSilence()
		c.setConfigured(false) // a silent API says nothing about the monitors
		return Snapshot{}, err
	}

	status, err := c.calls.Do(ctx, func() (apiStatus, error) { return c.readStatus(api, members) })
	if !c.exists.Load() && c.wasAbsentWithin(maxAbsenceAge) {
		c.setConfigured(false)
		return Snapshot{}, ErrNotConfigured
	}

	if err != nil {
		return Snapshot{}, c.recordFailure(err)
	}

	c.mon.Record(nil)
	c.setConfigured(true)
	s, err := c.complete(ctx, api, status)
	c.mgr.Record(err)
	return s, err
}

// recordFailure updates the sources after the status could not be read, and returns the error to report.
func (c *APIClient) recordFailure(err error) error {
	c.mgr.Fail(err)
	c.mgr.SetConfigured(true)

	silent := c.silence.Load()
	if silent == nil {
		c.mon.SetConfigured(false)
		return fmt.Errorf("read status: %w", err)
	}

	c.mon.Record(silent.err)
	c.mon.SetConfigured(true)
	return fmt.Errorf("read monitors: %w", silent.err)
}

// noteSilence stores that the monitors do not answer, and reports whether that was known before.
func (c *APIClient) noteSilence(err error) (wasKnown bool) {
	c.exists.Store(true)
	return c.silence.Swap(&silence{at: time.Now(), err: err}) != nil
}

// expireSilence ends a silence that no recent answer has confirmed.
func (c *APIClient) expireSilence() {
	if s := c.silence.Load(); s != nil && time.Since(s.at) >= silenceLifetime {
		c.silence.CompareAndSwap(s, nil)
	}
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
	s.Mgr.HostsNeeded = c.placement.get(api, status, lists.pools).hostsNeeded(status.PGMap, lists)
	return s, lists.poolsErr
}

// readStatus asks the nodes in turn, until one has Ceph. A cluster can have nodes without the packages of Ceph.
func (c *APIClient) readStatus(api API, members pve.Members) (apiStatus, error) {
	ctx, cancel := context.WithTimeout(context.Background(), apiTimeout)
	defer cancel()
	defer c.expireSilence()

	var failure error
	lacking := 0 // nodes without Ceph
	online := c.candidates(members)
	for _, node := range online {
		if ctx.Err() != nil { // the next read begins with the nodes that were not asked
			failure = cmp.Or(failure, ctx.Err())
			break
		}

		status, err := readAPIStatus(ctx, api, node)
		if err == nil {
			return c.noteStatus(status, members), nil
		}
		c.failedAt[node] = time.Now()

		switch {
		case pve.Says(err, "configuration not initialized") && !c.exists.Load(): // all nodes share ceph.conf
			return apiStatus{}, c.noteAbsence()
		case pve.CephAbsent(err):
			lacking++
		case pve.CephSilent(err), errors.Is(err, ErrNoQuorum):
			// The first such answer may come from an election, or from a node that has lost its network to Ceph. So ask one more node.
			if wasKnown := c.noteSilence(err); wasKnown {
				return apiStatus{}, err
			}
			failure = err
		default:
			failure = cmp.Or(failure, err)
		}
	}
	return apiStatus{}, c.noteNoStatus(members, len(online), lacking, failure)
}

// noteStatus stores that the monitors have answered, and completes their status.
func (c *APIClient) noteStatus(status apiStatus, members pve.Members) apiStatus {
	c.exists.Store(true)
	c.silence.Store(nil)
	status.cleared = c.checks.updateCleared(status.health())
	status.managerActiveAt = c.manager.observe(status.PGMap)

	for _, node := range c.candidates(members) {
		if node != status.node {
			status.spare = node
			break
		}
	}

	c.endDetour(apiNode(members), status.node)
	return status
}

// endDetour forgets an old failure of the API's own node, because a request that it forwards costs a second pveproxy and a handshake.
// The wait doubles while that node keeps failing, because each attempt can take the time of a scrape.
func (c *APIClient) endDetour(own, answered string) {
	failedAt, hasFailed := c.failedAt[own]
	switch {
	case answered == own:
		delete(c.failedAt, own)
		c.detour = minDetour
	case hasFailed && time.Since(failedAt) >= c.detour:
		delete(c.failedAt, own)
		c.detour = min(2*c.detour, maxDetour)
	}
}

// apiNode returns the name of the node whose API gets the requests.
func apiNode(members pve.Members) string { return cmp.Or(members.Node, "localhost") }

// noteNoStatus decides what it means that no node has given a status, and returns that as an error. online counts the nodes that are
// online, and lacking those of them without Ceph. failure is the error of one of the others, or nil.
func (c *APIClient) noteNoStatus(members pve.Members, online, lacking int, failure error) error {
	// Ceph hardly ever runs on only one node of a cluster, so one node need not answer. If the cluster had no Ceph before, several need not.
	mayIgnoreUnread := online-lacking == 1 || c.wasAbsentWithin(maxAbsenceAge)
	seemsAbsent := lacking > 0 && mayIgnoreUnread && !errors.Is(failure, ErrAnswer)
	exists := c.exists.Load()

	switch {
	case lacking == len(members.Nodes):
		return c.noteAbsence()
	case exists && failure != nil:
		return failure
	case exists:
		err := newError(ErrNotConnected, nil, "no node with Ceph is online")
		if members.Quorate { // a node without quorum does not know which others run
			c.noteSilence(err)
		}
		return err
	case failure == nil, seemsAbsent:
		return c.noteAbsence()
	}
	return failure
}

// wasAbsentWithin reports whether the nodes have shown, less than age ago, that the cluster has no Ceph.
func (c *APIClient) wasAbsentWithin(age time.Duration) bool {
	at := c.absentAt.Load()
	return at != nil && time.Since(*at) < age
}

func (c *APIClient) noteAbsence() error {
	c.exists.Store(false)
	c.silence.Store(nil)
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

	all := append([]string{apiNode(members)}, others...)
	slices.SortStableFunc(all, func(a, b string) int { return c.failedAt[a].Compare(c.failedAt[b]) })
	return all
}
