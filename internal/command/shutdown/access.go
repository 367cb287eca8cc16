package shutdown

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// findReader selects the node that answers for the cluster: one with quorum if there is one, and the own node if it can. With a
// time limit, it waits for a slow API only if no other one answers.
func (s *session) findReader(ctx context.Context) {
	limit := s.firstTryTimeout()
	best := s.bestView(ctx, limit)
	if best.Node == "" && limit < answerTimeout {
		best = s.bestView(ctx, answerTimeout)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.members = best
}

// bestView returns the members that the best reader sees. Each node has limit for its answer.
func (s *session) bestView(ctx context.Context, limit time.Duration) pve.Members {
	read := func(node string) (pve.Members, error) {
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		m, err := nodes.MembersAt(limited, s.Nodes, node)
		if err != nil && limited.Err() != nil && ctx.Err() == nil {
			s.avoidAPI(node)
		}
		otherCluster := s.Name != "" && m.Name != s.Name
		if err != nil || m.Name == "" || otherCluster {
			return pve.Members{}, err
		}
		return m, nil
	}

	// Ask one node first: the current reader, or else the node of this process, or else any node.
	var best pve.Members
	others := s.answering()
	first := s.reader()
	if first == "" {
		first = s.here
	}
	if first == "" && len(others) > 0 {
		first = others[0]
	}
	if first != "" {
		best, _ = read(first)
	}

	// If that node has no quorum or does not answer, ask all others.
	if !best.Quorate {
		others = slices.DeleteFunc(others, func(n string) bool { return n == first })
		views, _ := parallel.Map(others, read)
		for _, m := range views {
			firstWithQuorum := m.Quorate && !best.Quorate
			if best.Node == "" || firstWithQuorum {
				best = m
			}
		}
	}
	return best
}

// view returns the members as the reader sees them. It is zero if the API of no node answers.
func (s *session) view() pve.Members {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.members
}

func (s *session) reader() string { return s.view().Node }

func (s *session) quorate() bool { return s.view().Quorate }

// online reports whether a node is a member of the cluster with quorum.
func (s *session) online(node string) bool {
	m := s.view()
	_, online := m.Has(node)
	return m.Quorate && online
}

// A route is the way to a node that has worked last.
type route struct {
	index int
	until time.Time // then the direct way is tried again
}

// Indexes of the ways to a node. The last one leads through the API of the reader.
const (
	wayDirect = iota
	wayOverSSH
)

// routeTime is how long a route is used.
const routeLifetime = time.Minute

// avoidAPI makes the next calls try the other ways to a node first, so that they do not wait for its hanging API again.
func (s *session) avoidAPI(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	index := max(s.routes[node].index, wayOverSSH)
	s.routes[node] = route{index: index, until: s.Clock.Now().Add(routeLifetime)}
}

// routedNodes is a nodes.Set whose API calls use the routes of a session.
type routedNodes struct {
	nodes.Set
	s *session
}

// API implements nodes.Set.
func (r routedNodes) API(node string) pve.API {
	if node == r.s.reader() { // its API has just answered
		return r.Set.API(node)
	}
	return r.s.api(node)
}

// A nodeAPI makes the calls about the guests, tasks and storages of a node. If the API of the node does not answer, it uses SSH,
// and then the API of another node, which reaches it at its address in the cluster.
type nodeAPI struct {
	s    *session
	node string
}

func (s *session) api(node string) pve.API { return nodeAPI{s, node} }

// Do implements pve.API. A write can be carried out twice.
func (a nodeAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	do := func(ctx context.Context, way pve.API) error { return way.Do(ctx, method, path, p, out) }
	if method != http.MethodGet { // with --transport ssh, the call ends with its task
		return a.tryWays(ctx, guestStartTimeout, do)
	}

	if a.s.hasLeft(ctx, a.node) {
		return errHasLeft
	}

	// With a time limit, an API that hangs must not use up the time of the guests. A slow one gets its time after the other ways.
	if limit := a.s.firstTryTimeout(); limit < answerTimeout && a.s.firstWay(a.node) == wayDirect {
		timedOut, err := tryWithin(ctx, limit, a.s.Nodes.API(a.node), do)
		answered := !timedOut && !isUnanswered(err)
		if ctx.Err() != nil || answered {
			return err
		}
		a.s.avoidAPI(a.node)
	}

	return a.tryWays(ctx, answerTimeout, do)
}

var errHasLeft = errors.New("it has left the cluster, and does not answer over SSH")

// hasLeft reports whether a shutdown with a time limit gives a node up, as it does at the beginning of its next round. Each further
// call to a node that has crashed would take seconds from the guests of the others.
func (s *session) hasLeft(ctx context.Context, node string) bool {
	if !s.isUrgent() || s.peer(node).answers || s.reader() == node {
		return false
	}
	if s.online(node) {
		s.findReader(ctx)
	}

	return s.reader() != "" && s.reader() != node && !s.online(node)
}

// firstWay returns the index of the way to a node that is tried first.
func (s *session) firstWay(node string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := s.routes[node]; !s.Clock.Now().After(last.until) {
		return last.index
	}

	return wayDirect
}

// tryWithin calls do with one way. late is true if it has used up limit.
func tryWithin(ctx context.Context, limit time.Duration, way pve.API, do func(context.Context, pve.API) error) (timedOut bool, err error) {
	err = operation.Within(ctx, limit, func(ctx context.Context) error {
		defer func() { timedOut = ctx.Err() != nil }()
		return do(ctx, way)
	})

	return timedOut && err != nil, err
}

// tryWays calls do with one way to the node after the other, until one gets an answer.
func (a nodeAPI) tryWays(ctx context.Context, limit time.Duration, do func(context.Context, pve.API) error) error {
	s := a.s
	ways := []pve.API{s.Nodes.API(a.node), nodes.DetachedAPI(s.Nodes.Shell(a.node))}
	if reader := s.reader(); reader != "" && reader != a.node {
		ways = append(ways, s.Nodes.API(reader))
	}

	first := s.firstWay(a.node)
	var firstErr error
	for i := range ways {
		index := (first + i) % len(ways)
		timedOut, err := tryWithin(ctx, limit, ways[index], do)
		if err == nil && i > 0 { // later calls begin with the way that has worked
			s.mu.Lock()
			s.routes[a.node] = route{index: index, until: s.Clock.Now().Add(routeLifetime)}
			s.mu.Unlock()
		}

		answered := !timedOut && !isUnanswered(err)
		if err == nil || ctx.Err() != nil || answered {
			return err
		}
		if firstErr == nil {
			firstErr = err
		}
		if s.hasLeft(ctx, a.node) {
			break
		}
	}
	return firstErr
}

// unanswered reports whether a call has failed on its way to Proxmox VE, or on the way back.
func isUnanswered(err error) bool {
	if e, ok := errors.AsType[*pve.Error](err); ok && e.Kind == pve.Server {
		return slices.Contains([]int{http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}, e.Status)
	}
	return nodes.Unreachable(err) || pve.IsKind(err, pve.Truncated)
}

// run runs short commands on a node.
func (s *session) run(ctx context.Context, node string, commands ...nodes.Command) error {
	return operation.Within(ctx, answerTimeout, func(ctx context.Context) error { return s.Run(ctx, node, commands...) })
}

// A nodeState is what runs on a node.
type nodeState struct {
	tasks  []pve.Task
	guests []pve.Guest
	err    error
}

// readNode reads the tasks first: a guest that runs and has no task to stop it then continues to run.
func (s *session) readNode(ctx context.Context, node string) (n nodeState) {
	n.tasks, n.err = pve.RunningTasks(ctx, s.api(node), node)
	if n.err == nil {
		n.guests, n.err = pve.ReadNodeGuests(ctx, s.api(node), node)
	}
	return n
}

// readNodes reads nodes at the same time.
func (s *session) readNodes(ctx context.Context, names []string) map[string]nodeState {
	states, _ := parallel.Map(names, func(node string) (nodeState, error) { return s.readNode(ctx, node), nil })
	all := map[string]nodeState{}
	for i, name := range names {
		all[name] = states[i]
	}
	return all
}

// anyGuest, in place of a VMID, selects a task whichever guest it is about, and also a task without a guest.
const anyGuest = 0

// task returns a running task of one of the types. With the VMID 0, it can be about any guest or none.
func (n nodeState) task(vmid int, types ...pve.TaskType) (pve.Task, bool) {
	return n.findTask(vmid, func(t pve.TaskType) bool { return slices.Contains(types, t) })
}

// findTask is task with a function that selects the types.
func (n nodeState) findTask(vmid int, selects func(pve.TaskType) bool) (pve.Task, bool) {
	for _, t := range n.tasks {
		matchesGuest := vmid == anyGuest || string(t.ID) == strconv.Itoa(vmid)
		if selects(t.Type) && matchesGuest {
			return t, true
		}
	}
	return pve.Task{}, false
}

// stopTask returns the running task that shuts a guest down or stops it.
func (n nodeState) stopTask(vmid int) (pve.Task, bool) {
	return n.findTask(vmid, pve.TaskType.PowersOff)
}

// guest returns a guest of the node. It is zero if the node does not have it.
func (n nodeState) guest(vmid int) pve.Guest {
	for _, g := range n.guests {
		if g.VMID == vmid {
			return g
		}
	}
	return pve.Guest{}
}

func guestPath(node, kind string, vmid int, below string) string {
	return pve.NodePath(node, kind+"/"+strconv.Itoa(vmid)+"/"+below)
}
