package nodefacts

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// An API is that of a cluster, as pve.Client implements it.
type API interface {
	pve.API
	GetOnce(ctx context.Context, path string, out any) error
}

// A Router is an API with the URLs of several nodes, as remote.Cluster implements it.
type Router interface {
	// ClientOf returns the client for a working URL of a node, or nil. It sends no request.
	ClientOf(node string) *pve.Client
}

// A Reader asks the nodes for facts. It is safe for concurrent use.
type Reader struct {
	api      API
	log      *slog.Logger
	now      func() time.Time
	tasks    []task
	store    Store // nil without a state directory
	observed chan struct{}

	saving       sync.Mutex // keeps the saves in the order of their contents
	savedNote    []byte
	savedOutline outline

	mu      sync.Mutex
	nodes   map[string]Node
	busy    map[route]bool
	holds   []*hold // the oldest first
	changes uint64  // counts the changes of readings that are saved at once
	logs    map[nodeLane]*source.ChangeLog
	omitted map[nodeTask]omission // at the last scrape

	lvmInactiveAt map[string]time.Time // when findsLVMInactive was last true, by node
}

// A route gets one request at a time.
type route struct {
	node string
	kind routeKind
}

type routeKind int

const (
	toProxy routeKind = iota
	toDaemon
)

type nodeLane struct {
	node string
	lane Lane
}

// NewReader returns a Reader without facts.
func NewReader(api API, now func() time.Time, log *slog.Logger) *Reader {
	return &Reader{
		api:      api,
		log:      log,
		now:      now,
		observed: make(chan struct{}, 1),
		busy:     map[route]bool{},
		logs:     map[nodeLane]*source.ChangeLog{},

		lvmInactiveAt: map[string]time.Time{},
	}
}

// Observe takes all members of a cluster with quorum, and lets Run begin a round. It does not wait.
func (r *Reader) Observe(members []Node) {
	if len(members) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()

	nodes := make(map[string]Node, len(members))
	for _, n := range members {
		before, wasSeen := r.nodes[n.Name]
		n.listedAt = r.now()
		n.hasNewReport = wasSeen && !n.Silent && n.Uptime > 0 && n.Uptime != before.Uptime
		if router, isRouter := r.api.(Router); isRouter {
			n.client = router.ClientOf(n.Name)
		}
		nodes[n.Name] = n
	}
	r.nodes = nodes

	r.followHolds()
	for _, t := range r.tasks {
		t.follow(nodes)
	}
	r.logOmissions()
	r.Wake()
}

// Wake lets Run begin a round. It does not wait.
func (r *Reader) Wake() {
	select {
	case r.observed <- struct{}{}:
	default:
	}
}

// sortedNodes returns the members of the last scrape. r.mu must be locked.
func (r *Reader) sortedNodes() []Node {
	return slices.SortedFunc(maps.Values(r.nodes), func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
}

// nearestAPI returns the API at the URL of a node, or else the one that forwards its requests.
func (r *Reader) nearestAPI(n Node) API {
	if n.client != nil {
		return n.client
	}
	return r.api
}

// onlineNodes returns the sorted names of the nodes that were online at the last scrape.
func (r *Reader) onlineNodes() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.nodes)), func(name string) bool { return !r.nodes[name].Online })
}

// Run makes the requests until ctx ends. It then waits up to stopGrace for the answers of pvedaemon.
func (r *Reader) Run(ctx context.Context) error {
	var rounds sync.WaitGroup
	defer rounds.Wait()

	if r.lacksStore() {
		r.log.Warn("the pools and disks of the nodes are not read; set --state.dir, so that no restart repeats a request that hangs")
	}

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.observed:
			r.startRound(ctx, &rounds)
		}
	}
}

func (r *Reader) startRound(ctx context.Context, rounds *sync.WaitGroup) {
	for to, n := range r.claimRoutes() {
		rounds.Go(func() {
			defer r.release(to)
			if to.kind == toProxy {
				r.askProxy(ctx, n)
			} else {
				r.askDaemon(ctx, n)
			}
		})
	}
}

// claimRoutes returns the routes of online nodes that have work and are not busy, and marks them as busy.
func (r *Reader) claimRoutes() map[route]Node {
	r.mu.Lock()
	defer r.mu.Unlock()

	claimed := map[route]Node{}
	for _, n := range r.nodes {
		for _, t := range r.tasks {
			to := route{n.Name, toProxy}
			hasWork := r.mayRead(t, n, false)
			if t.lane() != InProxy {
				to.kind = toDaemon
				hasWork = hasWork || r.unanswered(n.Name) != nil
			}

			if n.Online && hasWork && !r.busy[to] {
				r.busy[to] = true
				claimed[to] = n
			}
		}
	}
	return claimed
}

func (r *Reader) release(to route) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.busy, to)
}

// dueTasks returns the tasks of a lane for which a node is asked now.
func (r *Reader) dueTasks(n Node, lane Lane) (due []task) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.tasks {
		if t.lane() == lane && r.mayRead(t, n, true) {
			due = append(due, t)
		}
	}
	return due
}

// askProxy reads the due facts that need no worker of pvedaemon. The client limits the time of each request.
func (r *Reader) askProxy(ctx context.Context, n Node) {
	for _, t := range r.dueTasks(n, InProxy) {
		t.read(ctx, r.api, n, n.listedAt)
	}
	r.logResult(ctx, nodeLane{n.Name, InProxy})
}
