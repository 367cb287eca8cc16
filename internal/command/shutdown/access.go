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

// findSourceNode selects the reader, the node whose API is asked about the whole cluster. It prefers a node with quorum. In a shutdown
// with a time limit, it first asks the nodes with a short timeout. If none answers, it asks them again with the normal timeout.
func (s *session) findSourceNode(ctx context.Context) {
	limit := s.firstTryTimeout()
	best := s.bestView(ctx, limit)
	if best.Node == "" && limit < answerTimeout {
		best = s.bestView(ctx, answerTimeout)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.members = best
}

// bestView asks the nodes for the members of the cluster. It returns the answer of a node with quorum, or else the answer of any node.
// It returns the zero value if no node answers. limit is the timeout for each node.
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

// view returns the members of the cluster, as the last call of findReader has read them. It is zero if no node's API answers.
func (s *session) view() pve.Members {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.members
}

// reader returns the node that findReader has selected, or "".
func (s *session) reader() string { return s.view().Node }

func (s *session) quorate() bool { return s.view().Quorate }

// online reports whether the cluster has quorum, and lists the node as online.
func (s *session) online(node string) bool {
	m := s.view()
	_, online := m.Has(node)
	return m.Quorate && online
}

// A route is a detour to the API of a node. After a call to the node's own HTTPS API has failed, later calls try the way with this
// index first. See wayDirect for the indexes.
type route struct {
	index int
	until time.Time // after this time, the direct way is tried first again
}

// Indexes of the ways to the API of a node: its own HTTPS API, or pvesh over SSH. A third way, with the index 2, leads through the
// API of the reader.
const (
	wayDirect = iota
	wayOverSSH
)

// routeLifetime is how long a route is used.
const routeLifetime = time.Minute

// avoidAPI notes that the HTTPS API of a node has timed out. For routeLifetime, calls to that node try SSH or the API of another node
// first, so that they do not wait for the same timeout again.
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
	if node == r.s.reader() { // the reader's API has just answered, so it needs no other way
		return r.Set.API(node)
	}
	return r.s.api(node)
}

// A nodeAPI is the API of one node, with fallbacks. If the node's own API does not answer, it runs pvesh there over SSH. If that
// fails too, it asks the API of the reader, which forwards the request over the cluster network.
type nodeAPI struct {
	s    *session
	node string
}

func (s *session) api(node string) pve.API { return nodeAPI{s, node} }

// Do implements pve.API. If the reply to a write is lost, Do sends the write again through the next fallback. So a write can be
// carried out twice.
func (a nodeAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	do := func(ctx context.Context, way pve.API) error { return way.Do(ctx, method, path, p, out) }
	// A write gets a long timeout, because with --transport ssh the call returns only when its task has ended.
	if method != http.MethodGet {
		return a.tryWays(ctx, guestStartTimeout, do)
	}

	if a.s.hasLeft(ctx, a.node) {
		return errHasLeft
	}

	// With a time limit, an API that hangs must not use up the time that the guests need. So the node's own API first gets a short
	// timeout. In case it is only slow, tryWays asks it again with the normal timeout, after the fallbacks have failed.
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

// hasLeft reports whether a node has left the cluster and does not answer over SSH, so that calls to it are pointless. It is true only
// in a shutdown with a time limit. The next call of findNodes drops such a node anyway. Until then, each call to it would cost seconds
// that the guests of the other nodes need.
func (s *session) hasLeft(ctx context.Context, node string) bool {
	if !s.isUrgent() || s.peer(node).answers || s.reader() == node {
		return false
	}
	// The list of members may be from before the node left, so read it again.
	if s.online(node) {
		s.findSourceNode(ctx)
	}

	return s.reader() != "" && s.reader() != node && !s.online(node)
}

// firstWay returns how a call first tries to reach the API of a node: the index in the node's route, or wayDirect if it has no current
// route.
func (s *session) firstWay(node string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last := s.routes[node]; !s.Clock.Now().After(last.until) {
		return last.index
	}

	return wayDirect
}

// tryWithin calls do with the API way and the timeout limit. timedOut is true if the call has failed, and limit has passed or ctx has
// ended.
func tryWithin(ctx context.Context, limit time.Duration, way pve.API, do func(context.Context, pve.API) error) (timedOut bool, err error) {
	err = operation.Within(ctx, limit, func(ctx context.Context) error {
		defer func() { timedOut = ctx.Err() != nil }()
		return do(ctx, way)
	})

	return timedOut && err != nil, err
}

// tryWays tries to reach a node through its own API, through pvesh over SSH, and through the API of the reader, beginning with
// firstWay. It calls do with each in turn until Proxmox VE answers. An error from Proxmox VE is an answer too. If no try gets an
// answer, tryWays returns the error of the first try.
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

// isUnanswered reports whether err means that a request did not reach Proxmox VE, or that its reply was lost.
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

// readNode reads the running tasks and the guests of a node. The tasks come first. In the other order, a shutdown task could end
// between the two reads, and its guest would seem to be running with nothing about to stop it.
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

// task returns a running task that has one of the types and belongs to the guest. vmid can be anyGuest.
func (n nodeState) task(vmid int, types ...pve.TaskType) (pve.Task, bool) {
	return n.findTask(vmid, func(t pve.TaskType) bool { return slices.Contains(types, t) })
}

// findTask returns a running task of the guest. selects decides which types of task count. vmid can be anyGuest.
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
