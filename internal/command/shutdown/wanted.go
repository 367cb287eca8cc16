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
)

// Each node has a copy of the newest request, and of the record of the worker.
const (
	requestFile = "/run/quorate-shutdown/request.json"
	workerFile  = "/run/quorate-shutdown/worker.json"
	bootIDFile  = "/proc/sys/kernel/random/boot_id"
)

// A request is the wanted state of the cluster. The zero value is on.
type request struct {
	ID    string    `json:"id"` // of the process that made it
	At    time.Time `json:"at"`
	Off   bool      `json:"off"`
	Phase phase     `json:"phase,omitempty"`
	Since time.Time `json:"since,omitzero"` // the cluster was wanted on until then; zero after a shutdown that was held or done

	End    time.Time     `json:"end,omitzero"`     // by which all nodes must be off; zero without a limit
	Within time.Duration `json:"within,omitempty"` // from the request to End
	Stay   []string      `json:"stay,omitempty"`   // nodes that stay on

	SkipMissing bool `json:"skipMissing,omitempty"` // the start does not wait for nodes and storages
}

// A phase says why a request to go off is not being carried out.
type phase string

const (
	phaseHeld phase = "held" // a person or an error has stopped the shutdown
	phaseDone phase = "done" // the nodes were told to go off
)

// isStopping reports whether a shutdown has to run.
func (r request) isStopping() bool { return r.Off && r.Phase == "" }

// with returns the request with the time limit of another one if that is earlier, and with the nodes that stay on for both.
func (r request) combinedWith(o request) request {
	otherEndsFirst := r.End.IsZero() || o.End.Before(r.End)
	if !o.End.IsZero() && otherEndsFirst {
		r.End = o.End
		r.Within = o.Within
	}
	r.Stay = union(r.Stay, o.Stay)
	return r
}

// union returns a and the elements of b that a does not have.
func union(a, b []string) []string {
	out := slices.Clone(a)
	for _, s := range b {
		if !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// exclude returns the elements of a that b does not have.
func exclude(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}

// A worker is the process that carries out the wanted state.
type worker struct {
	ID          string    `json:"id"`
	Node        string    `json:"node,omitempty"` // "" for another machine
	PID         int       `json:"pid,omitempty"`  // on Node; 0 from an earlier release
	Since       time.Time `json:"since"`          // of two workers, the newer one continues
	Alive       time.Time `json:"alive"`
	Off         bool      `json:"stops,omitempty"`
	PoweringOff bool      `json:"final,omitempty"` // nodes go off, so the shutdown can no longer be ended
	Wait        string    `json:"wait,omitempty"`
	Ended       bool      `json:"ended,omitempty"`

	Stop  *ShutdownReport `json:"stop,omitempty"`  // if PoweringOff
	Start *StartReport    `json:"start,omitempty"` // if Ended
}

// newer reports whether w replaces o.
func (w worker) isNewerThan(o worker) bool {
	switch {
	case !w.Since.Equal(o.Since):
		return w.Since.After(o.Since)
	case w.ID != o.ID:
		return w.ID > o.ID
	}
	return w.Alive.After(o.Alive)
}

// sameAs reports whether o is a recent copy of w.
func (w worker) hasRecentCopy(o worker) bool {
	sameWorker := w.ID == o.ID && w.Since.Equal(o.Since)
	sameProgress := w.PoweringOff == o.PoweringOff && w.Ended == o.Ended
	return sameWorker && sameProgress && w.Alive.Sub(o.Alive) < heartbeatInterval
}

// A nodeCopy is what one node has. Each of its files is such an object with one field.
type nodeCopy struct {
	Request request `json:"request,omitzero"`
	Worker  worker  `json:"worker,omitzero"`
	boot    string
}

// readCopy reads the files of a node. A file that is missing, or is being replaced, counts as empty.
func (s *session) readCopy(ctx context.Context, node string) (c nodeCopy, err error) {
	out, err := s.Nodes.Shell(node).Run(ctx, nodes.Query("cat", bootIDFile, requestFile, workerFile))
	if _, ran := errors.AsType[*nodes.CommandError](err); err != nil && !ran { // cat also fails for a missing file
		return c, err
	}

	boot, files, _ := strings.Cut(out.Stdout, "\n")
	c.boot = boot
	for line := range strings.Lines(files) {
		_ = json.Unmarshal([]byte(line), &c) // half a line changes nothing
	}
	return c, nil
}

// writeCopy writes one of the files of a node. The next exchange repeats a write that has failed.
func (s *session) writeCopy(ctx context.Context, node, file string, c nodeCopy) {
	if text, err := json.Marshal(c); err == nil {
		_ = s.Run(ctx, node, nodes.WriteFile(file, "0600", append(text, '\n')))
	}
}

// A doneRule says whether an exchange writes a request in the phase done to nodes that do not have that request. Only the process
// that changes the request does so. Later, a node without the request has booted since, and must not go off again.
type doneRule bool

const (
	announceDone doneRule = true
	withholdDone doneRule = false
)

// exchange reads the copies of nodes, keeps the newest request and worker, and writes those of this process where they are
// missing. A request whose phase is done is written only with announceDone, or to a node that has an earlier phase of it: a node
// that has booted since must not go off again.
func (s *session) exchange(ctx context.Context, names []string, rule doneRule) {
	select {
	case s.exchanging <- struct{}{}:
		defer func() { <-s.exchanging }()
	case <-ctx.Done():
		return
	}

	known := s.renewWorker()
	ended := s.hasEndedHere(known.Worker) // before the read, which then has the last record of that process
	copies, _ := parallel.Map(names, func(node string) (*nodeCopy, error) {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		c, err := s.readCopy(ctx, node)
		if err != nil {
			return nil, err
		}

		if known.Worker.ID == s.id && known.Worker.isNewerThan(c.Worker) && !known.Worker.hasRecentCopy(c.Worker) {
			s.writeCopy(ctx, node, workerFile, nodeCopy{Worker: known.Worker})
		}
		hasSameRequest := c.Request.ID == known.Request.ID
		mayWrite := known.Request.Phase != phaseDone || rule == announceDone || hasSameRequest
		if known.Request.At.After(c.Request.At) && mayWrite {
			s.writeCopy(ctx, node, requestFile, nodeCopy{Request: known.Request})
			c.Request = known.Request
		}
		return &c, nil
	})
	if ctx.Err() != nil {
		return
	}

	s.mergeCopies(names, copies)
	if ended {
		s.giveUpWorker(known.Worker.ID)
	}
}

// renewWorker returns the request and the worker. If this process is the worker, its record gets the current time.
func (s *session) renewWorker() nodeCopy {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known.Worker.ID == s.id {
		s.known.Worker.Alive = laterThan(s.known.Worker.Alive, s.Clock.Now())
	}
	return s.known
}

// laterThan returns now, or the first time after last if a clock is behind.
func laterThan(last, now time.Time) time.Time {
	if now.After(last) {
		return now.Round(0)
	}
	return last.Add(time.Nanosecond)
}

// mergeCopies takes over what the nodes have. The copy of a node that did not answer is nil.
func (s *session) mergeCopies(names []string, copies []*nodeCopy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Clock.Now()
	s.exchanged = now
	isFirstRead := s.known.Worker.ID == ""

	for i, c := range copies {
		if c == nil {
			last := s.peers[names[i]]
			off := last.hasOffRequest && names[i] == s.here // the node of this process has not booted
			s.peers[names[i]] = peer{failed: now, boot: last.boot, hasOffRequest: off}
			continue
		}

		s.peers[names[i]] = peer{answers: true, boot: c.boot, hasOffRequest: c.Request.Off}
		if c.Request.At.After(s.known.Request.At) {
			s.known.Request = c.Request
		}

		if c.Worker.isNewerThan(s.known.Worker) {
			s.known.Worker = c.Worker
			s.workerSeen = now

			// The silence of a worker normally counts from now, because the clocks of the nodes can differ. It counts from the time
			// in the record if the worker's node is already gone at the first read, or if clocks cannot explain the age of the record.
			workerNode := slices.Index(names, c.Worker.Node)
			nodeIsGone := workerNode >= 0 && copies[workerNode] == nil
			goneAtFirstRead := isFirstRead && nodeIsGone && c.Worker.Alive.Before(now)
			if goneAtFirstRead || now.Sub(c.Worker.Alive) > 3*workerTimeout {
				s.workerSeen = c.Worker.Alive
			}
		}
	}
}

// exchangeWithAll exchanges the copies with all nodes. One that did not answer is asked less often, because that takes seconds.
func (s *session) exchangeWithAll(ctx context.Context) {
	urgent := s.isUrgent()
	s.mu.Lock()
	var names []string
	for _, n := range s.Names {
		_, online := s.members.Has(n)
		pause := peerRetryInterval // after an exchange in which the node did not answer
		switch {
		case n == s.here, online && !urgent:
			pause = 0
		case online:
			pause = memberRetryInterval
		}
		if pause == 0 || !s.Clock.Now().Before(s.peers[n].failed.Add(pause)) {
			names = append(names, n)
		}
	}
	s.mu.Unlock()
	s.exchange(ctx, names, withholdDone)
}

// wanted returns the newest request that this process has seen.
func (s *session) wanted() request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.Request
}

// whyNoAnswer is the error if no node answers.
func (s *session) whyNoAnswer(ctx context.Context) error {
	return errors.Join(errNoNode, parallel.Each(s.Names, func(n string) error {
		return operation.Within(ctx, peerTimeout, func(ctx context.Context) error { return s.Run(ctx, n, nodes.BootID()) })
	}))
}
