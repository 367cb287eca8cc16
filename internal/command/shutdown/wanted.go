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
	ID    string    `json:"id"` // ID of the session that has made the request
	At    time.Time `json:"at"`
	Off   bool      `json:"off"`
	Phase phase     `json:"phase,omitempty"`
	// Since is the time at which the wanted state changed from on to off. It is zero if the request follows a shutdown that was held
	// or done.
	Since time.Time `json:"since,omitzero"`

	End    time.Time     `json:"end,omitzero"`     // time by which all nodes must be off; zero without a time limit
	Within time.Duration `json:"within,omitempty"` // the time limit as the user has given it, from which End was computed
	Stay   []string      `json:"stay,omitempty"`   // nodes that stay on

	SkipMissing bool `json:"skipMissing,omitempty"` // the start does not wait for nodes and storages
	// ByUPS is true if only the UPS has asked for this. The UPS can cancel its own shutdown, but not one that a person has asked for too.
	ByUPS bool `json:"byUPS,omitempty"`
}

// A phase is the progress of a request to go off. It is "" while the shutdown runs.
type phase string

const (
	phaseHeld phase = "held" // a person or an error has stopped the shutdown
	phaseDone phase = "done" // the nodes were told to go off
)

// isStopping reports whether r asks for a shutdown that is neither held nor done.
func (r request) isStopping() bool { return r.Off && r.Phase == "" }

// outlastsPower reports whether r asks for a shutdown that continues when the power returns.
func (r request) outlastsPower() bool { return r.Off && !r.ByUPS }

// isPowerBack reports whether r is the request of the UPS to cancel its shutdown.
func (r request) isPowerBack() bool { return !r.Off && r.ByUPS }

// combinedWith returns r with the earlier of the time limits of r and o, and with the nodes that either of them leaves on.
func (r request) combinedWith(o request) request {
	r.ByUPS = r.ByUPS && !o.outlastsPower()
	otherEndsFirst := r.End.IsZero() || o.End.Before(r.End)
	if !o.End.IsZero() && otherEndsFirst {
		r.End = o.End
		r.Within = o.Within
	}
	r.Stay = union(r.Stay, o.Stay)
	return r
}

// union returns the elements of a, followed by those of b that are not in a.
func union(a, b []string) []string {
	out := slices.Clone(a)
	for _, s := range b {
		if !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// exclude returns the elements of a that are not in b.
func exclude(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}

// A worker is the record of the process that carries out the wanted state.
type worker struct {
	ID          string    `json:"id"`
	Node        string    `json:"node,omitempty"` // "" if the process runs outside the cluster
	PID         int       `json:"pid,omitempty"`  // process ID on Node; 0 in a record of an earlier release
	Since       time.Time `json:"since"`          // when the process became the worker; of two workers, the later one continues
	Alive       time.Time `json:"alive"`
	Off         bool      `json:"stops,omitempty"`
	PoweringOff bool      `json:"final,omitempty"` // the nodes are going off, so the shutdown can no longer be undone
	Wait        string    `json:"wait,omitempty"`
	Ended       bool      `json:"ended,omitempty"`

	Stop  *ShutdownReport `json:"stop,omitempty"`  // the report of the shutdown, once PoweringOff is set
	Start *StartReport    `json:"start,omitempty"` // the report of a start that has reached its end
}

// isNewerThan reports whether w replaces o: it is a worker that has begun later, or a later record of the same worker.
func (w worker) isNewerThan(o worker) bool {
	switch {
	case !w.Since.Equal(o.Since):
		return w.Since.After(o.Since)
	case w.ID != o.ID:
		return w.ID > o.ID
	}
	return w.Alive.After(o.Alive)
}

// hasRecentCopy reports whether o is a copy of w that is recent enough not to be written again.
func (w worker) hasRecentCopy(o worker) bool {
	sameWorker := w.ID == o.ID && w.Since.Equal(o.Since)
	sameProgress := w.PoweringOff == o.PoweringOff && w.Ended == o.Ended
	return sameWorker && sameProgress && w.Alive.Sub(o.Alive) < heartbeatInterval
}

// A nodeCopy is one node's copy of the request and of the worker's record. requestFile and workerFile each hold a nodeCopy in JSON,
// with only one of the two fields.
type nodeCopy struct {
	Request request `json:"request,omitzero"`
	Worker  worker  `json:"worker,omitzero"`
	boot    string
}

// readCopy reads the boot ID, the request and the worker's record from a node. A file that is missing or half written counts as empty.
func readCopy(ctx context.Context, shell nodes.Shell) (c nodeCopy, err error) {
	out, err := shell.Run(ctx, nodes.Query("cat", bootIDFile, requestFile, workerFile))
	if _, ran := errors.AsType[*nodes.CommandError](err); err != nil && !ran { // cat also fails for a missing file
		return c, err
	}

	boot, files, _ := strings.Cut(out.Stdout, "\n")
	c.boot = boot
	for line := range strings.Lines(files) {
		_ = json.Unmarshal([]byte(line), &c) // a half-written line is invalid JSON, and leaves c unchanged
	}
	return c, nil
}

// writeCopy writes one of the files of a node. The next exchange repeats a write that has failed.
func (s *session) writeCopy(ctx context.Context, node, file string, c nodeCopy) {
	if text, err := json.Marshal(c); err == nil {
		_ = s.Run(ctx, node, nodes.WriteFile(file, "0600", append(text, '\n')))
	}
}

// A doneRule says whether an exchange writes a request in the phase done to nodes that lack this request. Only the process that
// changes the request does so, with announceDone. All other exchanges use withholdDone: by then, a node that lacks the request has
// booted, and must not go off again.
type doneRule bool

const (
	announceDone doneRule = true
	withholdDone doneRule = false
)

// exchange synchronizes this process with the named nodes. It reads each node's copy, and keeps the newest request and worker. If a
// node has an older request, it gets the one that this process knows, within the limits of rule. If this process is the worker, each
// node also gets its current record. exchange also notes which nodes answer.
func (s *session) exchange(ctx context.Context, names []string, rule doneRule) {
	select {
	case s.exchanging <- struct{}{}:
		defer func() { <-s.exchanging }()
	case <-ctx.Done():
		return
	}

	known := s.renewWorker()
	// Check this before the nodes are read. If the worker's process has ended, the read then has the last record that it wrote.
	ended := s.hasEndedHere(known.Worker)
	copies, _ := parallel.Map(names, func(node string) (*nodeCopy, error) {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		c, err := readCopy(ctx, s.Nodes.Shell(node))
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

// renewWorker returns the newest request and worker. If this process is the worker, it first sets Alive to the current time.
func (s *session) renewWorker() nodeCopy {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known.Worker.ID == s.id {
		s.known.Worker.Alive = laterThan(s.known.Worker.Alive, s.Clock.Now())
	}
	return s.known
}

// laterThan returns now if that is after last, and otherwise last plus one nanosecond. So a new record is always newer than the one
// that it replaces, even if the clock of this machine is behind.
func laterThan(last, now time.Time) time.Time {
	if now.After(last) {
		return now.Round(0)
	}
	return last.Add(time.Nanosecond)
}

// mergeCopies keeps the newest request and worker among the copies, and notes which nodes have answered. copies[i] belongs to
// names[i], and is nil if that node did not answer.
func (s *session) mergeCopies(names []string, copies []*nodeCopy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Clock.Now()
	s.exchanged = now
	isFirstRead := s.known.Worker.ID == ""

	for i, c := range copies {
		if c == nil {
			last := s.peers[names[i]]
			off := last.hasOffRequest && names[i] == s.here // this process still runs, so its node has not booted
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

			// The timeout of a worker normally counts from now, because the clocks of the nodes can differ. In two cases it counts
			// from the time in the record: the worker's node is already gone at the first read, or the record is too old for a
			// difference of clocks to explain it.
			workerNode := slices.Index(names, c.Worker.Node)
			nodeIsGone := workerNode >= 0 && copies[workerNode] == nil
			goneAtFirstRead := isFirstRead && nodeIsGone && c.Worker.Alive.Before(now)
			if goneAtFirstRead || now.Sub(c.Worker.Alive) > 3*workerTimeout {
				s.workerSeen = c.Worker.Alive
			}
		}
	}
}

// exchangeWithAll calls exchange for all nodes. It skips for a while a node that has failed to answer, because each failed attempt takes
// seconds. The node of this process is never skipped. A node that is online in the cluster is skipped only in a shutdown with a time limit.
func (s *session) exchangeWithAll(ctx context.Context) {
	urgent := s.isUrgent()
	s.mu.Lock()
	var names []string
	for _, n := range s.Names {
		_, online := s.members.Has(n)
		pause := peerRetryInterval // how long the node is skipped after it has failed to answer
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

// whyNoAnswer returns errNoNode, joined with the reason for each node. It tries each node once more to get these reasons.
func (s *session) whyNoAnswer(ctx context.Context) error {
	return errors.Join(errNoNode, parallel.Each(s.Names, func(n string) error {
		return operation.Within(ctx, peerTimeout, func(ctx context.Context) error { return s.Run(ctx, n, nodes.BootID()) })
	}))
}
