package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Time limits of a start. They count from the moment at which the worker begins, which needs quorum.
const (
	orderTimeout   = time.Minute      // how long a guest waits for one earlier in the order whose node is not back
	stopTimeout    = 3 * time.Minute  // how long a guest waits for one earlier in the order that still shuts down
	nodeTimeout    = 3 * time.Minute  // how long the start waits for a node that is not back, before it arms HA
	storageTimeout = 10 * time.Minute // how long the start waits for a storage, before it reports the guests as missing
)

// wakeInterval is how often nodes that are off get a Wake-on-LAN packet. The first packet is also sent only after this time, because
// a UPS may be about to cut the power.
const wakeInterval = time.Minute

// Hints that tell the user how to end a wait of the start, or how to find its cause.
const (
	skipHint = "`quorate shutdown --undo --skip-missing`"
	crmHint  = "`systemctl status pve-ha-crm` on the nodes shows why it takes long"
)

var (
	errQuorumLost = errors.New("the cluster has lost its quorum")
	errNotByUPS   = errors.New("the shutdown was requested by a person, or for a low battery")
)

// StartOptions are the options of Start.
type StartOptions struct {
	Here        string // the node that runs the command; "" if the command runs outside the cluster
	SkipMissing bool   // do not wait for nodes and storages that are missing; their guests start when they are back
	ByUPS       bool   // the power has returned: cancel a shutdown only if the UPS alone has asked for it
}

// Start ends a shutdown that is running, and starts everything that it has stopped. It waits for quorum.
func Start(ctx context.Context, c *operation.Cluster, o StartOptions) (report *StartReport, err error) {
	began := c.Clock.Now()
	s := newSession(c, "start", o.Here)
	defer s.close()
	report = &StartReport{Cluster: c.Name}
	defer func() { report.unfinished = err != nil }()

	if err := s.publishWhenReachable(ctx, request{At: began, SkipMissing: o.SkipMissing, ByUPS: o.ByUPS}); err != nil {
		return report, err
	}
	if o.ByUPS && s.wanted().outlastsPower() {
		return report, operation.Unfinished(errNotByUPS, "the shutdown is not cancelled", "nothing, or run `quorate shutdown --undo` to cancel it")
	}

	firstWorker, _ := s.worker()
	wake := s.waker()
	for {
		w, works := s.otherWorker()
		// The nodes can still have the last record of the worker of an earlier start. Its report must not count for this start.
		ofEarlierStart := firstWorker.Ended && w.Since.Equal(firstWorker.Since)
		switch {
		case s.wanted().Off:
			return report, operation.Unfinished(errStopped, "the cluster goes off", "nothing; run this command again to start it")
		case w.Ended && w.Start != nil && !ofEarlierStart:
			return w.Start, nil
		case !works:
			s.findSourceNode(ctx)
			if !s.quorate() {
				s.wakeForQuorum(ctx, wake)
				break
			}
			r, err := s.start(ctx)
			if r != nil {
				report = r
			}
			wasInterrupted := errors.Is(err, errReplaced) || errors.Is(err, errStopped) || errors.Is(err, errQuorumLost)
			if !wasInterrupted {
				if report.Started {
					report.Duration = operation.SecondsOf(c.Clock.Now().Sub(began))
				}
				return report, partlyStarted(err)
			}
		}

		if err := s.followWorker(ctx); err != nil {
			return report, partlyStarted(err)
		}
	}
}

// publishWhenReachable publishes a request. As long as no node answers, it waits and tries again.
func (s *session) publishWhenReachable(ctx context.Context, r request) error {
	for {
		err := s.publishRequest(ctx, r)
		if err == nil {
			return nil
		}

		s.waitFor(progress.Wait{For: "a node to answer"})
		if sleepErr := s.Clock.Sleep(ctx, operation.PollEvery); sleepErr != nil {
			return errors.Join(s.whileWaiting(ctx, sleepErr), err)
		}
	}
}

// partlyStarted adds the state of the cluster and the next step to the error of a start. It returns nil for nil.
func partlyStarted(err error) error {
	if err == nil {
		return nil
	}
	return operation.Unfinished(err, "the cluster is partly started, and the nodes continue by themselves",
		"run `quorate status`, and correct what it shows")
}

// wakeForQuorum shows that the start waits for quorum, and calls wake with the nodes that do not answer.
func (s *session) wakeForQuorum(ctx context.Context, wake func(context.Context, []string)) {
	off := slices.DeleteFunc(slices.Clone(s.Names), func(n string) bool { return s.peer(n).answers })
	what := "quorum"
	if len(off) > 0 {
		what += ": switch on " + strings.Join(off, ", ")
	}
	s.waitFor(progress.Wait{For: what})

	// Only the nodes that the shutdown has switched off are woken, and only until the cluster has run again.
	if state, _, _ := s.loadState(ctx); !state.OnlyLateNodesLeft {
		switchedOff := slices.DeleteFunc(off, func(n string) bool { return !slices.Contains(state.Nodes, n) })
		wake(ctx, switchedOff)
	}
}

// waker returns a function that sends Wake-on-LAN packets to nodes. The function sends nothing until wakeInterval has passed since
// each of these: its first call, its last packets, and the newest request.
func (s *session) waker() func(context.Context, []string) {
	var last time.Time
	return func(ctx context.Context, names []string) {
		now := s.Clock.Now()
		// Count from the first call of this function, and not from its creation: a unit creates it at the beginning of the shutdown.
		if last.IsZero() {
			last = now
		}
		tooEarly := now.Sub(last) < wakeInterval || now.Sub(s.wanted().At) < wakeInterval
		if len(names) == 0 || s.fileNode() == "" || tooEarly {
			return
		}
		last = now
		_ = parallel.Each(names, func(n string) error { // the command fails for a node without the setting wakeonlan
			return s.run(ctx, s.fileNode(), nodes.Change("pvenode", "wakeonlan", n))
		})
	}
}

// A startRun holds what one worker knows while it starts the cluster.
type startRun struct {
	*session
	began  time.Time
	state  savedState
	saved  string // state as JSON, as it was last written to stateFile
	report *StartReport
	wake   func(context.Context, []string)

	ready  map[string]string // nodes that can start guests, with their boot IDs
	uptime map[string]time.Duration
	guests map[int]*guestStart
	ceph   cephView

	unpreparedBoots []string // nodes that noticeUnpreparedBoots has already found
	markedDown      []string // IDs of the OSDs that the start has marked as down
	stillLocked     []string // a sentence for each guest that could not be unlocked

	haLackedStorage bool // a storage did not work while HA had to start one of its guests
}

// start starts the cluster as the worker, if a shutdown has left something to start.
func (s *session) start(ctx context.Context) (*StartReport, error) {
	v := &startRun{
		session: s,
		began:   s.Clock.Now(),
		report:  &StartReport{Cluster: s.Name},
		wake:    s.waker(),
		ready:   map[string]string{},
		guests:  map[int]*guestStart{},
	}

	return v.report, s.work(ctx, workOn, v.runSteps)
}

// runSteps carries out the start. Without a saved state, there is nothing to do.
func (v *startRun) runSteps(ctx context.Context) (err error) {
	var withState []string
	v.state, withState, err = v.loadState(ctx)
	if err != nil {
		return err
	}
	if v.state.Began.IsZero() {
		return nil
	}

	if err := v.moveNodeStates(ctx, withState); err != nil {
		return err
	}
	if !v.state.OnlyLateNodesLeft {
		v.takeLock(ctx, "shutdown --undo")
		// HA may still have queued commands to stop guests. Cancel them first, before a new HA master carries them out. The error is
		// ignored here, because armHA repeats the call.
		_, _ = v.cancelHAStops(ctx)
	}

	steps := []func(context.Context) error{v.startGuests, v.restoreHA, v.awaitFailover, v.awaitRemaining, v.retryHAGuests, v.finish}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}

	v.report.Started = true
	v.report.Duration = operation.SecondsOf(v.Clock.Now().Sub(v.began))
	report := *v.report
	v.editWorker(func(w *worker) { w.Start = &report })
	return nil
}

// moveNodeStates saves v.state, and then removes nodeStateFile from the named nodes. The nodes have saved these files without quorum,
// and the caller has merged them into v.state.
func (v *startRun) moveNodeStates(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if err := v.save(ctx); err != nil {
		return err
	}
	return parallel.Each(names, func(n string) error { return v.run(ctx, n, nodes.RemoveFile(nodeStateFile)) })
}

// save writes the state if it has changed.
func (v *startRun) save(ctx context.Context) error {
	text, err := json.Marshal(v.state)
	if err != nil || string(text) == v.saved {
		return err
	}
	if err := v.confirmWorker(ctx); err != nil {
		return err
	}
	if err := v.writeState(ctx, v.state); err != nil {
		return err
	}
	v.saved = string(text)
	return nil
}

// awayNodes returns the nodes of the saved state that cannot start guests now.
func (v *startRun) awayNodes() []string {
	return slices.DeleteFunc(slices.Clone(v.state.Nodes), func(n string) bool { return v.ready[n] != "" })
}

// readyNodes returns the nodes of the saved state that can start guests.
func (v *startRun) readyNodes() []string {
	return slices.DeleteFunc(slices.Clone(v.state.Nodes), func(n string) bool { return v.ready[n] == "" })
}

// findNodes updates v.ready, the nodes that can start guests. It also drops nodes from the state that are no longer part of the cluster.
func (v *startRun) findNodes(ctx context.Context) error {
	v.state.Nodes = slices.DeleteFunc(v.state.Nodes, func(n string) bool { return !slices.Contains(v.Names, n) })

	// Find the online nodes that are not ready yet, or that have booted again.
	var fresh []string
	for _, n := range v.Names {
		switch {
		case !v.online(n):
			delete(v.ready, n)
		case v.ready[n] != v.bootOf(n):
			delete(v.ready, n)
			fresh = append(fresh, n)
		}
	}

	back, _ := parallel.Map(fresh, func(n string) (bool, error) { return v.resumeNode(ctx, n), nil })

	var asked []string
	for i, n := range fresh {
		if back[i] {
			v.ready[n] = v.bootOf(n)
			if v.peer(n).answers {
				asked = append(asked, n)
			}
		}
	}

	// A node that has just come back may have saved its own state without quorum.
	withState, unread := v.mergeNodeStates(ctx, &v.state, asked)
	for n := range unread { // the guests of this node are unknown, so the next round tries it again
		delete(v.ready, n)
	}
	return v.moveNodeStates(ctx, withState)
}

// resumeNode reports whether an online node can start guests, which it cannot while it shuts down. It also starts the HA services
// and pvestatd there: after `--undo` the node has not booted, and the shutdown may have stopped the HA services.
func (v *startRun) resumeNode(ctx context.Context, node string) (isBack bool) {
	if !v.peer(node).answers { // without SSH, the guests can still be started through the API
		return true
	}
	if state, _ := v.systemState(ctx, node); state == "stopping" {
		return false
	}

	if slices.Contains(v.state.Nodes, node) {
		_ = v.run(ctx, node, startServices("pve-ha-crm", "pve-ha-lrm", "pvestatd")) // cleanUp tries again, and reports the error
	}
	return true
}

// startServices returns a command that starts systemd services without waiting for them. Waiting would block during a boot, because
// pvescheduler is ordered after the unit in which this process runs.
func startServices(names ...string) nodes.Command {
	return nodes.Change(append([]string{"systemctl", "start", "--no-block"}, names...)...)
}
