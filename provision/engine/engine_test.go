package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// fakeClock jumps instead of waiting.
type fakeClock struct {
	mu  sync.Mutex
	now time.Time
}

func (c *fakeClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *fakeClock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
	return ctx.Err()
}

// errPassing is an error that can disappear by itself.
var errPassing error = &nodes.LostError{Node: "n1", What: "read", Err: errors.New("not now")}

// thing is a step that wants some things to be there.
type thing struct {
	id      string
	needs   []string
	want    []string // NODE/NAME
	spread  int
	carryOn bool

	mu     sync.Mutex
	have   map[string]bool
	blind  error            // of looking
	fails  map[string]error // of changes, by name; errPassing only once
	lost   map[string]bool  // the change is made, but says errPassing
	deaf   map[string]bool  // the change says yes and does nothing
	bad    []Change
	waited int
	at     int // changes under way
	most   int
	log    *[]string
}

func (s *thing) step() Step {
	return Step{Name: s.id, Title: "things", Needs: s.needs, Spread: s.spread, CarryOn: s.carryOn, Plan: s.plan,
		Wait: func(context.Context, operation.Reporter) error { s.waited++; return nil }}
}

func (s *thing) plan(context.Context) ([]Change, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := slices.Clone(s.bad)
	for _, w := range s.want {
		if !s.have[w] {
			node, name, _ := strings.Cut(w, "/")
			c := Change{Node: node, Path: name, To: "there", Action: Create}
			c.Do = func(context.Context, operation.Reporter) error { return s.make(c) }
			out = append(out, c)
		}
	}
	return out, s.blind
}

func (s *thing) make(c Change) error {
	s.mu.Lock()
	s.at++
	s.most = max(s.most, s.at)
	s.mu.Unlock()
	time.Sleep(time.Millisecond) // so that what runs side by side meets
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at--
	key := c.Node + "/" + c.Path
	if s.log != nil {
		*s.log = append(*s.log, s.id+" "+key)
	}
	if err := s.fails[c.Path]; err != nil {
		if errors.Is(err, errPassing) {
			delete(s.fails, c.Path)
		}
		return err
	}
	if s.deaf[c.Path] {
		return nil
	}
	if s.have == nil {
		s.have = map[string]bool{}
	}
	s.have[key] = true
	if s.lost[c.Path] {
		delete(s.lost, c.Path)
		return errPassing
	}
	return nil
}

func steps(all ...*thing) []Step {
	var out []Step
	for _, s := range all {
		out = append(out, s.step())
	}
	return out
}

func options() Options {
	return Options{Cluster: "test", Parallel: 4, Clock: &fakeClock{now: time.Unix(1700000000, 0)}, OnEvent: func(ui.Event) {}}
}

func TestApplyRunsStepsInTheirOrder(t *testing.T) {
	var log []string
	a := &thing{id: "a", want: []string{"n1/x"}, needs: []string{"b"}, log: &log}
	b := &thing{id: "b", want: []string{"n1/y"}, log: &log}
	res, err := Apply(t.Context(), steps(b, a), nil, options())
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"b n1/y", "a n1/x"}; !slices.Equal(log, want) || res.Changed != 2 {
		t.Errorf("order %v with %d changes, want %v with 2", log, res.Changed, want)
	}
	if _, err := MakePlan(t.Context(), steps(a, b), options()); err == nil || !strings.Contains(err.Error(), "step a needs b, which does not come before it") {
		t.Errorf("error %v for a step before the one that it needs", err)
	}
}

func TestASecondApplyDoesNothing(t *testing.T) {
	s := &thing{id: "a", want: []string{"n1/x", "n2/y"}}
	for i, want := range []int{2, 0} {
		res, err := Apply(t.Context(), steps(s), nil, options())
		if err != nil || res.Changed != want {
			t.Errorf("run %d: %d changes, %v; want %d", i+1, res.Changed, err, want)
		}
	}
	if s.waited != 1 {
		t.Errorf("waited %d times, want once: a run without changes has nothing to wait for", s.waited)
	}
}

func TestBlockedPlanIsNotApplied(t *testing.T) {
	for name, other := range map[string]*thing{
		"unknown":   {id: "b", blind: errors.New("no answer from pve2")},
		"forbidden": {id: "b", bad: []Change{{Path: "x", From: "raid", To: "osd", Action: Forbidden, Note: "take another disk"}}},
	} {
		t.Run(name, func(t *testing.T) {
			a := &thing{id: "a", want: []string{"n1/x"}}
			_, err := Apply(t.Context(), steps(a, other), nil, options())
			var blocked *BlockedError
			if !errors.As(err, &blocked) || len(a.have) > 0 {
				t.Errorf("error %v, made %v; want a refusal before anything is made", err, a.have)
			}
			if code := ExitCode(err, false, nil); code != operation.ExitError {
				t.Errorf("exit code %d, want %d", code, operation.ExitError)
			}
		})
	}
}

func TestStepsAreSkippedAfterAFailure(t *testing.T) {
	a := &thing{id: "a", want: []string{"n1/x"}, fails: map[string]error{"x": &operation.TaskError{Node: "n1", UPID: "UPID:n1:1", Status: "exit code 1", Log: []string{"no space"}}}}
	b := &thing{id: "b", want: []string{"n1/y"}, needs: []string{"a"}}
	c := &thing{id: "c", want: []string{"n1/z"}, needs: []string{"b"}}
	d := &thing{id: "d", want: []string{"n2/w"}}
	res, err := Apply(t.Context(), steps(a, b, c, d), nil, options())
	if len(b.have)+len(c.have) > 0 || len(d.have) != 1 || !slices.Equal(res.Skipped, []string{"b", "c"}) {
		t.Errorf("b %v, c %v, d %v, skipped %v", b.have, c.have, d.have, res.Skipped)
	}
	for _, want := range []string{"n1: ", "step a", "UPID:n1:1", "exit code 1"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("error %q does not say %q", err, want)
		}
	}
	if len(res.Failed) != 1 || !slices.Equal(res.Failed[0].Log, []string{"no space"}) {
		t.Errorf("failed %+v, want the task's log", res.Failed)
	}
	if code := ExitCode(err, res.Changed > 0, nil); code != operation.ExitPartial {
		t.Errorf("exit code %d, want %d", code, operation.ExitPartial)
	}
}

func TestCarryOnMakesTheOtherChanges(t *testing.T) {
	s := &thing{id: "osds", spread: -1, carryOn: true, want: []string{"n1/a", "n1/b", "n1/c", "n2/a"}, fails: map[string]error{"b": errors.New("bad disk")}}
	res, err := Apply(t.Context(), steps(s), nil, options())
	if res.Changed != 3 || len(res.Failed) != 1 || res.Failed[0].Path != "b" || err == nil {
		t.Errorf("%d changes, failed %v, error %v; want 3 and b alone", res.Changed, res.Failed, err)
	}
}

func TestChangeWithALostReplyIsNotRepeated(t *testing.T) {
	var log []string
	s := &thing{id: "a", want: []string{"n1/x", "n1/y"}, lost: map[string]bool{"x": true}, log: &log}
	if _, err := Apply(t.Context(), steps(s), nil, options()); err != nil {
		t.Fatal(err)
	}
	if want := []string{"a n1/x", "a n1/y"}; !slices.Equal(log, want) {
		t.Errorf("made %v, want each once: %v", log, want)
	}
}

func TestTemporaryFailureIsRetried(t *testing.T) {
	s := &thing{id: "a", want: []string{"n1/x"}, fails: map[string]error{"x": errPassing}}
	if res, err := Apply(t.Context(), steps(s), nil, options()); err != nil || res.Changed != 1 {
		t.Errorf("%d changes, %v; want 1", res.Changed, err)
	}
}

func TestAFailureThatLastsEndsWithItsAdviceAfterTheLastAttempt(t *testing.T) {
	errOwn := errors.New("own")
	attempts := 0
	change := Change{Node: "n1", Path: "x", Action: Create, Do: func(context.Context, operation.Reporter) error {
		attempts++
		return &operation.Advice{Err: errOwn, Do: "try later"}
	}}
	s := Step{Name: "a", Plan: func(context.Context) ([]Change, error) { return []Change{change}, nil }}
	opt := options()
	opt.Again = func(err error) bool { return errors.Is(err, errOwn) }
	opt.Attempts = 3

	res, err := Apply(t.Context(), []Step{s}, nil, opt)
	if !errors.Is(err, errOwn) || attempts != 3 {
		t.Fatalf("%v after %d attempts, want 3", err, attempts)
	}
	if hint := res.Failed[0].Hint; hint != "try later" {
		t.Errorf("the hint is %q", hint)
	}
}

func TestChangeWithoutEffectIsAnError(t *testing.T) {
	s := &thing{id: "a", want: []string{"n1/x"}, deaf: map[string]bool{"x": true}}
	if _, err := Apply(t.Context(), steps(s), nil, options()); err == nil || !strings.Contains(err.Error(), "still differs") {
		t.Errorf("error %v, want one that says that the cluster still differs", err)
	}
}

func TestNumberOfNodesChangedAtTheSameTime(t *testing.T) {
	for _, tt := range []struct {
		name             string
		spread, parallel int
		most             int
	}{
		{"one after the other", 0, 4, 1}, {"two of a step", 2, 4, 2}, {"as many as the run allows", -1, 3, 3}, {"no more than the run allows", 8, 2, 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &thing{id: "a", spread: tt.spread}
			for n := range 12 {
				s.want = append(s.want, fmt.Sprintf("n%d/x", n), fmt.Sprintf("n%d/y", n))
			}
			opt := options()
			opt.Parallel = tt.parallel
			if _, err := Apply(t.Context(), steps(s), nil, opt); err != nil {
				t.Fatal(err)
			}
			if s.most > tt.most || tt.most > 1 && s.most == 1 {
				t.Errorf("%d nodes at a time, want up to %d", s.most, tt.most)
			}
		})
	}
}

func TestAnInterruptStopsBeforeTheNextChange(t *testing.T) {
	stop := make(chan struct{})
	s := &thing{id: "a", want: []string{"n1/x"}}
	opt := options()
	opt.Stop = stop
	opt.OnEvent = func(e ui.Event) {
		if e.Event == ui.EventStart {
			close(stop)
		}
	}
	res, err := Apply(t.Context(), steps(s), nil, opt)
	if !errors.Is(err, operation.ErrInterrupted) || len(s.have) > 0 || ExitCode(err, res.Changed > 0, nil) != operation.ExitInterrupted {
		t.Errorf("error %v, made %v", err, s.have)
	}
}

func TestTargetsAndNodesLimitARun(t *testing.T) {
	a := &thing{id: "a", want: []string{"n1/x", "n2/x"}}
	b := &thing{id: "b", want: []string{"n1/y"}, needs: []string{"a"}}
	opt := options()
	opt.Target, opt.Nodes = []string{"a"}, []string{"n2"}
	res, err := Apply(t.Context(), steps(a, b), nil, opt)
	if err != nil || res.Changed != 1 || !a.have["n2/x"] || len(b.have) > 0 {
		t.Errorf("%d changes, a %v, b %v, %v", res.Changed, a.have, b.have, err)
	}
	opt.Target = []string{"c"}
	var usage *operation.UsageError
	if _, err := MakePlan(t.Context(), steps(a, b), opt); !errors.As(err, &usage) || !strings.Contains(err.Error(), "a, b") {
		t.Errorf("error %v, want one that names the steps", err)
	}
}

func TestOutdatedPlanIsNotApplied(t *testing.T) {
	s := &thing{id: "a", want: []string{"n1/x", "n1/y"}}
	p, err := MakePlan(t.Context(), steps(s), options())
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := ui.WriteJSON(&b, p); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	read, err := ReadPlan(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	s.have = map[string]bool{"n1/x": true}
	if _, err := Apply(t.Context(), steps(s), read, options()); !errors.Is(err, ErrChanged) || s.have["n1/y"] {
		t.Errorf("error %v, made %v; want a refusal", err, s.have)
	}
	s.have = nil
	if _, err := Apply(t.Context(), steps(s), read, options()); err != nil {
		t.Error(err)
	}
	if _, err := ReadPlan(strings.NewReader(strings.Replace(text, `"path": "y"`, `"path": "z"`, 1))); err == nil {
		t.Error("an edited plan was taken")
	}
}

func TestPlanTextNamesEveryChange(t *testing.T) {
	s := &thing{id: "pools", want: []string{"/pool/vm"}, bad: []Change{
		{Path: "pool/old/size", From: "3", To: "2", Action: Forbidden, Note: "copies would be lost", Text: "change size of pool old from 3 to 2"},
		{Path: "pool/vm/pg_num", From: "32", To: "128", Action: Update, Risk: Medium, Text: "change pg_num of pool vm from 32 to 128"},
		{Path: "pager", Action: Noop, Node: "pve1", Note: "the node is offline", Text: "the pager is still installed"},
	}}
	blind := &thing{id: "guests", blind: errors.New("pve2: no answer")}
	p, err := MakePlan(t.Context(), steps(s, blind), options())
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := p.WriteText(&b, false); err != nil {
		t.Fatal(err)
	}
	const want = `Plan for cluster test

pools (things)
  ! cannot change size of pool old from 3 to 2: copies would be lost
  ~ change pg_num of pool vm from 32 to 128 [risk: medium]
    pve1: the pager is still installed (the node is offline)
  + pool/vm

guests (things)
  ? the current state cannot be read: pve2: no answer

1 to create, 1 to change. The plan cannot be applied: see the lines with ! and ?
`
	if b.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", b.String(), want)
	}
}

func TestProgressOfTheStepsThatRunGoesFrom0To100(t *testing.T) {
	idle := &thing{id: "idle"}
	left := &thing{id: "left", want: []string{"n1/z"}}
	a := &thing{id: "a", want: []string{"n1/x", "n1/y", "n1/z"}}
	b := &thing{id: "b", want: []string{"n1/x"}, needs: []string{"a"}}
	opt := options()
	opt.Target = []string{"idle", "a", "b"}
	var got []string
	opt.OnEvent = func(e ui.Event) { got = append(got, fmt.Sprintf("%s %s %d", e.Step, e.Event, e.Pct)) }
	if _, err := Apply(t.Context(), steps(idle, left, a, b), nil, opt); err != nil {
		t.Fatal(err)
	}
	want := []string{"a start 0", "a change 0", "a change 16", "a change 33", "a done 66", "b start 66", "b change 66", "b done 100", " end 100"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
