package repair

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// A job destroys facts that its later steps need, such as the serial number of the old disk. So its first change saves them in a record, a
// JSON file in /etc/pve, and its last change removes that file. A run after an interruption reads the record, and finds out from the state
// of the cluster what is left to do.

// quorateMember returns the members of the cluster as a node with quorum sees them. It is an error if there is no cluster or no quorum.
func quorateMember(o *op.Op) (pve.Members, error) {
	m, err := o.Cluster()
	switch {
	case err != nil:
		return m, err
	case m.Name == "":
		return m, fmt.Errorf("%s is not in a cluster, and this command works only in a cluster", m.Node)
	case !m.Quorate:
		return m, fmt.Errorf("%w on %s; `pvecm status` on this node shows which votes are missing", nodes.ErrNoQuorum, m.Node)
	}
	return m, nil
}

// readRecord reads the record of a job from /etc/pve on a member. It returns nil if there is none, and an error if one of the JSON keys in
// keys is missing.
func readRecord[T any](o *op.Op, member, name string, keys ...string) (*T, error) {
	text, err := o.ReadFile(member, op.RecordPath(name))
	if err != nil || text == "" {
		return nil, err
	}
	record := new(T)
	if err := jsonfile.Unmarshal([]byte(text), record, keys...); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w (correct the file; docs/guides/recover.md describes it)", op.RecordPath(name), err)
	}
	return record, nil
}

func writeRecord[T any](o *op.Op, name string, record T) error {
	m, err := quorateMember(o)
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(record, "", "  ")
	if err != nil {
		return err
	}
	return o.ReplaceSharedFile(m.Node, op.RecordPath(name), string(text)+"\n")
}

func removeRecord(o *op.Op, name string) error {
	m, err := quorateMember(o)
	if err != nil {
		return err
	}
	return o.Run(m.Node, nodes.RemoveFile(op.RecordPath(name)))
}

// A sharedView caches the state of the cluster that all steps of a job need (the "view"). So a plan reads this state once, and not for each
// step. That matters because each ceph command takes a second.
type sharedView[V any] struct {
	read func(*op.Op) (V, error)

	mu         sync.Mutex
	value      V
	err        error
	validUntil time.Time
}

// viewTTL is how long a view is cached. It is shorter than the pause before the engine retries a step, so each attempt reads the cluster
// again.
const viewTTL = time.Second

func (s *sharedView[V]) get(o *op.Op) (V, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !o.Clock.Now().Before(s.validUntil) {
		s.value, s.err = s.read(o)
		s.validUntil = o.Clock.Now().Add(viewTTL)
	}
	return s.value, s.err
}

func (s *sharedView[V]) invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.validUntil = time.Time{}
}

// step returns a copy of the given step whose Plan function calls plan with the cached view. The view can be outdated when a change runs,
// so a change that destroys something must read the cluster again.
func (s *sharedView[V]) step(e *op.Env, step engine.Step, plan func(*op.Op, V) ([]engine.Change, error)) engine.Step {
	step.Plan = e.Plan(func(o *op.Op) ([]engine.Change, error) {
		view, err := s.get(o)
		if err != nil {
			return nil, err
		}
		return plan(o, view)
	})
	return s.withInvalidation(e, step)
}

// withInvalidation returns a step that drops the cached view after each of its changes, and after its Resume and Wait.
func (s *sharedView[V]) withInvalidation(e *op.Env, step engine.Step) engine.Step {
	plan := step.Plan
	step.Plan = e.Plan(func(o *op.Op) ([]engine.Change, error) {
		changes, err := plan(o.Ctx)
		for i := range changes {
			changes[i].Do = s.thenInvalidate(changes[i].Do)
		}
		return changes, err
	})
	step.Resume = s.thenInvalidate(step.Resume)
	step.Wait = s.thenInvalidate(step.Wait)
	return step
}

func (s *sharedView[V]) thenInvalidate(do action) action {
	if do == nil {
		return nil
	}
	return func(ctx context.Context, report operation.Reporter) error {
		defer s.invalidate()
		return do(ctx, report)
	}
}

// An action is the type of Change.Do, Step.Resume and Step.Wait.
type action = func(context.Context, operation.Reporter) error

// inOrder makes each step need the one before it, so that nothing runs after a failure.
func inOrder(all ...engine.Step) []engine.Step {
	for i := range all {
		all[i].Needs = nil
		if i > 0 {
			all[i].Needs = []string{all[i-1].Name}
		}
	}
	return all
}

// infoLine returns a line for a plan that changes nothing and only informs the user.
func infoLine(node, path, text string) engine.Change {
	return engine.Change{Node: node, Path: path, Action: engine.Noop, Text: text}
}

var errNoCeph = errors.New("no online node of the cluster has Ceph")
