package shutdown

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// Times of the processes that take part in a shutdown or start.
const (
	pollInterval        = 2 * time.Second  // between two reads of the cluster
	heartbeatInterval   = 5 * time.Second  // how often the worker reports that it is alive
	workerTimeout       = 20 * time.Second // how long the worker can be silent before another process takes over
	peerTimeout         = 8 * time.Second  // for one exchange with a node, and for similar short reads
	peerRetryInterval   = 30 * time.Second // until an offline node that did not answer is asked again
	memberRetryInterval = 5 * time.Second  // with a time limit: until an online node that did not answer is asked again
	answerTimeout       = 15 * time.Second // for other short calls
	urgentTimeout       = 3 * time.Second  // with a time limit: for a call that is optional, or can be repeated in another way
)

// Reasons for which a worker ends early.
var (
	errReplaced = errors.New("another process continues the work")
	errUndone   = errors.New("`quorate shutdown --undo` was started, and starts everything again")
	errHeld     = errors.New("the shutdown was stopped by Ctrl-C in another terminal, or by an error on another node")
	errStopped  = errors.New("`quorate shutdown` was started, and switches the cluster off")
	errNoNode   = errors.New("no node answers")
)

// A session is one process that takes part in a shutdown or start.
type session struct {
	*operation.Cluster
	log  *operation.EventLog
	id   string
	here string // the node on which the process runs; "" if it runs outside the cluster

	local     nodes.Shell         // runs commands on that node without SSH; may be nil
	processes operation.Processes // the processes of this machine

	waiting progress.Wait
	shown   time.Time // when the current wait was last logged
	endWait func()
	unlock  func() // releases the cluster lock; nil if the process does not hold it

	hasPrepared bool // this process has prepared each node that answered, so that their units can continue the shutdown

	exchanging chan struct{} // a semaphore, so that only one exchange runs at a time

	mu         sync.Mutex
	known      nodeCopy  // the newest request and worker
	workerSeen time.Time // when this process last saw the worker's record change
	exchanged  time.Time
	peers      map[string]peer
	members    pve.Members // the members of the cluster, from the node that findReader has selected
	routes     map[string]route
}

// A peer is what the last exchange has found out about a node.
type peer struct {
	answers       bool      // the node has answered over SSH
	failed        time.Time // when the node last failed to answer; zero if it answers
	boot          string    // its boot ID, "" if it has never answered
	hasOffRequest bool      // the node has a request to go off in /run, so it has not booted since that request
}

func newSession(c *operation.Cluster, step, here string) *session {
	return &session{
		Cluster:    c,
		log:        c.Log(step),
		id:         rand.Text(),
		here:       cmp.Or(here, c.OwnNode),
		processes:  cmp.Or[operation.Processes](c.Processes, operation.LocalProcesses{}),
		exchanging: make(chan struct{}, 1),
		peers:      map[string]peer{},
		routes:     map[string]route{},
	}
}

// close ends the wait that is shown, and gives the cluster lock back.
func (s *session) close() {
	s.waitFor(progress.Wait{})
	s.releaseLock()
}

// peer returns what is known about a node.
func (s *session) peer(node string) peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[node]
}

// answering returns the nodes that have answered over SSH in their last exchange.
func (s *session) answering() []string {
	return slices.DeleteFunc(slices.Clone(s.Names), func(n string) bool { return !s.peer(n).answers })
}

// worker returns the newest worker, and how long its record has not changed.
func (s *session) worker() (w worker, silent time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.Worker, s.Clock.Now().Sub(s.workerSeen)
}

// otherWorker returns the newest worker, and whether it is another process that is still working.
func (s *session) otherWorker() (worker, bool) {
	w, silent := s.worker()
	return w, w.ID != "" && w.ID != s.id && !w.Ended && silent < workerTimeout
}

// hasEndedHere reports whether the worker w ran on the node of this process, and its process no longer exists.
func (s *session) hasEndedHere(w worker) bool {
	return s.here != "" && w.Node == s.here && s.processes.HasEnded(w.PID)
}

// isUrgent reports whether a shutdown with a time limit is running, as on battery power.
func (s *session) isUrgent() bool {
	r := s.wanted()
	return r.isStopping() && !r.End.IsZero()
}

// firstTryTimeout returns the timeout of a call that is optional, or can be repeated in another way. It is short if the shutdown has
// a time limit.
func (s *session) firstTryTimeout() time.Duration {
	if s.isUrgent() {
		return urgentTimeout
	}

	return answerTimeout
}

// editWorker changes the record of the worker, if this process is the worker.
func (s *session) editWorker(change func(*worker)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known.Worker.ID == s.id {
		change(&s.known.Worker)
	}
}

// Values for the argument off of session.work.
const (
	workOff = true  // the worker switches the cluster off
	workOn  = false // the worker starts the cluster
)

// work makes this process the worker, and calls do. off says whether the worker switches the cluster off or starts it. If the worker
// has to stop, for example because a newer one has replaced it, the context of do is cancelled, and work returns that reason.
func (s *session) work(ctx context.Context, off bool, do func(context.Context) error) error {
	s.mu.Lock()
	s.known.Worker = worker{
		ID:    s.id,
		Node:  s.here,
		PID:   s.processes.Own(),
		Off:   off,
		Since: laterThan(s.known.Worker.Since, s.Clock.Now()),
	}
	s.mu.Unlock()

	working, stop := context.WithCancelCause(ctx)
	var beats sync.WaitGroup
	beats.Go(func() { s.keepAlive(working, stop) })
	err := s.confirmWorker(working)
	if err == nil {
		err = do(working)
	}
	stoppedByKeepAlive := working.Err() != nil && ctx.Err() == nil
	if err != nil && stoppedByKeepAlive {
		err = context.Cause(working)
	}

	stop(nil)
	beats.Wait()
	s.close()

	// Publish the end of the work, so that the other processes do not wait for this worker to time out.
	if w, _ := s.worker(); w.ID == s.id {
		ctx, cancel := operation.AfterEnd(ctx)
		defer cancel()
		s.editWorker(func(w *worker) { w.Ended = true })
		s.exchange(ctx, s.answering(), withholdDone)
	}
	return err
}

// keepAlive calls confirmWorker in the background while the worker is blocked in a long call, and calls stop if the worker has to end.
// It sleeps in real time, because the simulated Clock of a test does not advance during a call.
func (s *session) keepAlive(ctx context.Context, stop func(error)) {
	for wait.Sleep(ctx, pollInterval) == nil {
		s.mu.Lock()
		recent := s.Clock.Now().Sub(s.exchanged) < pollInterval
		s.mu.Unlock()
		if recent {
			continue
		}
		if err := s.confirmWorker(ctx); err != nil {
			stop(err)
		}
	}
}

// confirmWorker publishes to all nodes that this worker is alive, and reads the newest request and worker from them. It returns an
// error if this process has to stop its work.
func (s *session) confirmWorker(ctx context.Context) error {
	s.exchangeWithAll(ctx)
	w, _ := s.worker()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	cutOff := s.here == "" && len(s.answering()) == 0
	return whyWorkerEnds(s.id, w, s.wanted(), cutOff)
}

// whyWorkerEnds returns why the process with this ID has to stop its work, or nil. w and r are the newest worker and request. cutOff
// is true if the process runs outside the cluster and reaches no node.
func whyWorkerEnds(id string, w worker, r request, cutOff bool) error {
	switch {
	case w.ID != id:
		return errReplaced
	case w.PoweringOff:
		return nil
	case cutOff:
		return errNoNode
	case !w.Off && r.Off:
		return errStopped
	case w.Off && !r.Off:
		return errUndone
	case w.Off && r.Phase == phaseHeld:
		return errHeld
	case w.Off && r.Phase == phaseDone:
		return errReplaced
	}
	return nil
}

// mustEnd reports whether err ends the work in any case, even with a time limit, which turns other errors into warnings. That is so
// if ctx has ended, or if err is one of the reasons for which a worker ends early.
func mustEnd(ctx context.Context, err error) bool {
	reasons := []error{errReplaced, errUndone, errHeld, errStopped, errNoNode}
	cancelled := err != nil && ctx.Err() != nil
	return cancelled || slices.ContainsFunc(reasons, func(r error) bool { return errors.Is(err, r) })
}

// poll calls read until it reports done or w.Until has passed, and shows w as the current wait. Before each read, it confirms that
// this process is still the worker. It continues after temporary errors.
func (s *session) poll(ctx context.Context, w progress.Wait, read func(context.Context) (done bool, state string, err error)) error {
	show := func(line string) {
		s.publishWait(w)
		s.log.Progress("", line)
	}
	timeLeft := max(w.Until.Sub(s.Clock.Now()), 0).Round(time.Second)
	p := wait.Poll{Clock: s.Clock, What: w.For, Every: heartbeatInterval, Limit: timeLeft, Show: show}
	if s.wanted().Off { // poll faster during a shutdown, which may run on battery
		p.Every = pollInterval
	}
	p.Again = func(err error) bool {
		isTemporary := operation.Passing(err) || nodes.Unreachable(err)
		return isTemporary && !mustEnd(ctx, err)
	}

	defer s.waitFor(progress.Wait{})
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if err := s.confirmWorker(ctx); err != nil {
			return false, "", err
		}
		return read(ctx)
	})
}

// waitFor announces what this process waits for; it does not wait itself. It publishes w, and logs it if it is new or was not logged
// for a while. The zero value means that the process no longer waits.
func (s *session) waitFor(w progress.Wait) {
	due := w != s.waiting || s.Clock.Now().Sub(s.shown) >= wait.ShowAgain
	s.publishWait(w)
	if due && w.For != "" {
		s.shown = s.Clock.Now()
		s.log.Progress("", wait.Line(w.For, ""))
	}
}

// whileWaiting adds what this process was waiting for to err, if ctx has ended. Otherwise it returns err unchanged.
func (s *session) whileWaiting(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil || s.waiting.For == "" {
		return err
	}
	return fmt.Errorf("while waiting for %s: %w", s.waiting.For, err)
}

// publishWait makes a wait known to `quorate status` and to the other processes.
func (s *session) publishWait(w progress.Wait) {
	if w == s.waiting {
		return
	}
	if s.endWait != nil {
		s.endWait()
	}
	s.waiting = w
	s.endWait = nil
	s.editWorker(func(own *worker) { own.Wait = w.For })
	if w.For != "" {
		s.endWait = s.Waiting(w)
	}
}

// followWorker is one round of a process that is not the worker. It shows what the worker waits for, sleeps, and reads the newest
// request and worker from the nodes.
func (s *session) followWorker(ctx context.Context) error {
	w, works := s.otherWorker()
	if works {
		text := "quorate on " + cmp.Or(w.Node, "another machine")
		if w.Wait != "" {
			text += ", which waits for " + w.Wait
		}
		s.waitFor(progress.Wait{For: text})
	}

	if err := s.Clock.Sleep(ctx, pollInterval); err != nil {
		return s.whileWaiting(ctx, err)
	}

	// The worker writes its record to all nodes. As long as the record on this node is fresh, the others need not be read.
	_, silent := s.worker()
	if works && s.peer(s.here).answers && silent < workerTimeout/2 {
		s.exchange(ctx, []string{s.here}, withholdDone)
	} else {
		s.exchangeWithAll(ctx)
	}
	s.noticeLostWorker(ctx)
	return s.whileWaiting(ctx, ctx.Err())
}

// noticeLostWorker treats the worker as timed out if it has missed a heartbeat and its node has left the cluster. Another process can
// then take over before workerTimeout has passed. It does so only in a shutdown with a time limit, where these seconds count.
func (s *session) noticeLostWorker(ctx context.Context) {
	w, silent := s.worker()
	_, works := s.otherWorker()
	missedHeartbeat := silent > heartbeatInterval+pollInterval
	if !works || !s.isUrgent() || w.Node == "" || !missedHeartbeat {
		return
	}

	s.findSourceNode(ctx)
	if s.quorate() && !s.online(w.Node) {
		s.giveUpWorker(w.ID)
	}
}

// giveUpWorker treats the worker with this ID as timed out, so that this process can take over. It does nothing if another worker
// has replaced that one.
func (s *session) giveUpWorker(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.known.Worker; w.ID == id && !w.Ended {
		s.workerSeen = s.Clock.Now().Add(-workerTimeout)
	}
}

// takeLock takes the cluster lock, even from another operation that holds it (see nodes.LockRequest.TakeOver). If that fails, the work
// continues without the lock. A shutdown or start cannot depend on the lock: taking it needs quorum, and after a power failure it can
// still belong to a process that is gone.
func (s *session) takeLock(ctx context.Context, command string) {
	if s.unlock == nil && s.quorate() {
		limited, cancel := context.WithTimeout(ctx, s.firstTryTimeout())
		defer cancel()
		c := *s.Cluster
		c.Names = union([]string{s.fileNode()}, s.answering())
		c.Job = operation.Job{}
		_, unlock, err := c.Lock(limited, command, nodes.LockRequest{For: command + " (" + s.id[:6] + ")", TakeOver: true})
		if err != nil && ctx.Err() == nil {
			s.log.Progress("", fmt.Sprintf("continue without the cluster lock: %v", err))
		}
		s.unlock = unlock
	}

	if s.quorate() {
		_ = operation.Within(ctx, s.firstTryTimeout(), s.Announce) // an error is harmless: only `quorate status` uses it
	}
}

func (s *session) releaseLock() {
	if s.unlock != nil {
		s.unlock()
		s.unlock = nil
	}
}
