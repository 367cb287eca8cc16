package nodefacts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// A Reader asks the nodes for facts. It is safe for concurrent use.
type Reader struct {
	api      API
	log      *slog.Logger
	now      func() time.Time
	tasks    []task
	store    Store // nil without a state directory
	observed chan struct{}

	saving sync.Mutex // keeps the saves in the order of their contents
	saved  []byte

	mu    sync.Mutex
	nodes map[string]Node
	busy  map[route]bool
	holds map[nodeLane]*hold
	logs  map[nodeLane]*source.ChangeLog
}

// A route is a daemon of a node. It gets one request at a time.
type route struct {
	node    string
	isProxy bool
}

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
		holds:    map[nodeLane]*hold{},
		logs:     map[nodeLane]*source.ChangeLog{},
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
		nodes[n.Name] = n
	}
	r.nodes = nodes

	for _, t := range r.tasks {
		t.follow(nodes)
	}
	r.followHolds()

	select {
	case r.observed <- struct{}{}:
	default:
	}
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

	if r.store == nil && slices.ContainsFunc(r.tasks, func(t task) bool { return t.lane() == OfDisks }) {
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
			if to.isProxy {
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
			to := route{n.Name, t.lane() == InProxy}
			if n.Online && !r.busy[to] && (r.mayRead(t, n, false) || r.holds[nodeLane{n.Name, t.lane()}] != nil) {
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

// mayRead reports whether a node gets the request of a task now. r.mu must be locked.
//
// If zpool or lvs hangs, pvestatd usually hangs too. So the disks are read only just after a new report.
func (r *Reader) mayRead(t task, n Node, joins bool) bool {
	if t.lane() == OfDisks && (r.store == nil || !n.hasNewReport) {
		return false
	}
	return r.closedBy(nodeLane{n.Name, t.lane()}) == nil && t.isDue(n, joins)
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

// result reports whether a node was asked in a lane, and returns the first error. r.mu must be locked.
func (r *Reader) result(of nodeLane) (wasAsked bool, err error) {
	if h := r.closedBy(of); h != nil && !h.isAwaited {
		return true, r.hangOf(h)
	}

	for _, t := range r.tasks {
		if t.lane() != of.lane {
			continue
		}
		asked, taskErr := t.result(of.node)
		wasAsked = wasAsked || asked
		if taskErr != nil {
			err = cmp.Or(err, fmt.Errorf("%s: %w", t.name(), taskErr))
		}
	}
	return wasAsked, err
}

func (r *Reader) logResult(ctx context.Context, of nodeLane) {
	if ctx.Err() != nil { // the exporter stops, which is no failure
		return
	}

	r.mu.Lock()
	_, err := r.result(of)
	if r.logs[of] == nil {
		log := r.log.With("node", of.node, "source", string(of.lane))
		r.logs[of] = source.NewChangeLog(log, "cannot read facts of a node", "the facts of the node are read again")
	}
	changes := r.logs[of]
	r.mu.Unlock()
	changes.Report(err)
}

// Statuses returns a function for the source of each lane. A source exists if an online node was asked. It is down if the last read of
// such a node has failed, or if its lane is closed.
//
// A node that does not answer at all counts only for the source of the services, and not while hasBadURL is true. So it is reported once.
func (r *Reader) Statuses(hasBadURL func() bool) (all []func() source.Status) {
	for _, lane := range []Lane{InProxy, OfSystemd, OfDisks} {
		all = append(all, func() source.Status { return r.status(lane, lane != OfSystemd || hasBadURL()) })
	}
	return all
}

func (r *Reader) status(lane Lane, skipsSilence bool) source.Status {
	r.mu.Lock()
	defer r.mu.Unlock()

	s := source.Status{Name: string(lane), Up: true}
	for _, n := range r.nodes {
		wasAsked, err := r.result(nodeLane{n.Name, lane})
		isSilence := errors.Is(err, errNoDaemon) || pve.IsKind(err, pve.NodeUnreachable) || pve.IsKind(err, pve.Timeout)
		if !n.Online || isSilence && skipsSilence {
			continue
		}
		s.Configured = s.Configured || wasAsked
		s.Up = s.Up && err == nil
	}
	return s
}

// Hangs returns the unanswered requests that keep a lane of an online node closed, ordered by node.
func (r *Reader) Hangs() (all []Hang) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, node := range slices.Sorted(maps.Keys(r.nodes)) {
		for _, lane := range daemonLanes() {
			if h := r.holds[nodeLane{node, lane}]; h != nil && !h.isAwaited && r.nodes[node].Online {
				all = append(all, r.hangOf(h))
			}
		}
	}
	return all
}
