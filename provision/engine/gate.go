package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// A Gate judges changes with an Effect by the live state of the cluster. It judges the way of each one as if those before it were made,
// and the result of all of them together.
type Gate func(context.Context, Question) (GateResult, error)

// A Question is what a Gate is asked: once for a plan, and again before the changes of each node.
type Question struct {
	Changes []Change
	Planned []Change // for a plan, all its changes

	Begun     bool     // the run has made changes already, whose data may still move
	Confirmed []Change // during a run, all changes of the confirmed plan
}

// A GateResult is the answer of a Gate.
type GateResult struct {
	InUse     bool       // a guest runs, or a pool has data
	Decisions []Decision // one for each change
}

// A Decision is what a Gate says about one change.
type Decision struct {
	Impacts   []Impact
	Refusal   operation.Reasons // none if the change may be made
	Advice    string            // how to avoid the impacts; it becomes a part of the note
	Temporary bool              // the refusal can end by itself, as when Ceph recovers
}

// AcceptPartial is the value of --accept for a change that relies on a part of the plan which the run leaves out.
const AcceptPartial = "partial"

const partLeftOut cluster.Code = "PartLeftOut"

// gateTimeout is how long the changes of a node wait until the cluster has recovered from the earlier ones.
const gateTimeout = 15 * time.Minute

// isGated returns whether the gate judges the change.
func (c Change) isGated() bool { return c.Effect != nil && c.Writes() }

// judge asks the gate about the changes of the plan. It adds their impacts, and forbids those that the gate refuses.
func (p *Plan) judge(ctx context.Context, steps []Step, opt Options) {
	var gated []*Change
	var changes []Change
	for _, s := range p.Steps {
		for i, c := range s.Changes {
			if c.isGated() {
				gated = append(gated, &s.Changes[i])
				changes = append(changes, c)
			}
		}
	}
	if opt.Gate == nil || len(gated) == 0 {
		return
	}

	var j GateResult
	err := wait.Retry(ctx, opt.readPolicy(), func(ctx context.Context) (err error) {
		j, err = opt.Gate(ctx, Question{Changes: changes, Planned: p.Changes(Create, Update)})
		return err
	})
	if err != nil {
		p.setUnknown(changes[0].Step, err)
		return
	}

	rest := leftOut{steps: steps, opt: opt, read: map[string]StepPlan{}}
	for i, c := range gated {
		v := j.Decisions[i]
		if j.InUse {
			more, err := rest.reasons(ctx, *c)
			if err != nil {
				p.setUnknown(c.Step, err)
				return
			}
			v.Refusal = append(v.Refusal, more...)
		}

		c.Impacts = append(c.Impacts, v.Impacts...)
		if v.Advice != "" {
			c.Note = strings.TrimPrefix(c.Note+"; "+v.Advice, "; ")
		}
		if len(v.Refusal) > 0 {
			*c = c.Refused(v.Refusal)
		}
	}
}

// setUnknown records that the state which a step needs cannot be read.
func (p *Plan) setUnknown(step string, err error) {
	s := &p.Steps[slices.IndexFunc(p.Steps, func(s StepPlan) bool { return s.ID == step })]
	s.err = err
	s.Unknown = err.Error()
}

// Refused returns c as a forbidden change, with the reasons as its note.
func (c Change) Refused(why operation.Reasons) Change {
	c.Action = Forbidden
	c.Note = why.String()
	c.Accept = why.Accepts()
	return c
}

// leftOut finds the changes that Options.Target and Options.Nodes exclude from a run.
type leftOut struct {
	steps []Step
	opt   Options
	read  map[string]StepPlan // the plans of steps for all nodes
}

// reasons returns a reason if c relies on a change that the run leaves out.
func (l leftOut) reasons(ctx context.Context, c Change) (operation.Reasons, error) {
	isWholeRun := len(l.opt.Target) == 0 && len(l.opt.Nodes) == 0
	if isWholeRun || slices.Contains(l.opt.Accept, AcceptPartial) {
		return nil, nil
	}

	isEarlier := true
	for _, s := range l.steps {
		isEarlier = isEarlier && s.Name != c.Step
		if !slices.Contains(c.Effect.ReliesOn, s.Name) {
			continue
		}
		whole := l.planOf(ctx, s)
		if whole.err != nil {
			return nil, whole.err
		}
		for _, other := range whole.Changes {
			matters := other.Action == Forbidden || isEarlier && other.Writes()
			if matters && !(l.opt.selectsStep(s.Name) && l.opt.selectsNode(other.Node)) {
				return operation.UnlessAccepted(nil, AcceptPartial, partLeftOut,
					"it relies on step %s, and this run leaves out %q; run without --target and --nodes", s.Name, other.String()), nil
			}
		}
	}
	return nil, nil
}

func (l leftOut) planOf(ctx context.Context, s Step) StepPlan {
	p, isRead := l.read[s.Name]
	if !isRead {
		allNodes := l.opt
		allNodes.Nodes = nil
		p.read(ctx, s, allNodes)
		l.read[s.Name] = p
	}
	return p
}

// awaitGate returns when the gate allows the changes of one node. It fails if a refusal is not temporary, or if the changes do something
// that the confirmed plan did not say.
func (r *run) awaitGate(ctx context.Context, s Step, todo []Change, report operation.Reporter) error {
	changes := slices.DeleteFunc(slices.Clone(todo), func(c Change) bool { return !c.isGated() })
	if r.opt.Gate == nil || len(changes) == 0 {
		return nil
	}

	confirmed := confirmationOf(r.confirmed)
	var refusal error
	p := wait.Poll{
		Clock: r.opt.Clock, What: "the cluster to be ready for the next change", Every: operation.PollEvery, Limit: gateTimeout,
		Show: report.ShowWait(changes[0].Node),
	}
	err := p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if r.isStopped() {
			return false, "", operation.ErrInterrupted
		}
		j, err := r.opt.Gate(ctx, Question{Changes: changes, Begun: r.touched.Load(), Confirmed: r.confirmed})
		if err != nil {
			return false, "", err
		}

		for i, c := range changes {
			v := j.Decisions[i]
			if len(v.Refusal) > 0 {
				refusal = stepError(s, &c, errors.New(v.Refusal.String()))
				if !v.Temporary {
					return false, "", refusal
				}
				return false, v.Refusal.String(), nil
			}
			if news := confirmed.lacks(c, v.Impacts); j.InUse && news != "" {
				err := fmt.Errorf("the cluster has changed since the plan, which did not have %s", news)
				return false, "", stepError(s, &c, &operation.Advice{Err: err, Do: "run `quorate provision plan`, and check it before you apply again"})
			}
		}
		return true, "", nil
	})
	switch {
	case errors.Is(err, wait.ErrTimeout) && refusal != nil:
		return refusal
	case err != nil:
		return stepError(s, &changes[0], err)
	}
	return nil
}

// A confirmation is what the user has agreed to.
type confirmation struct {
	changes map[changedObject][]Change
	impacts namedImpacts
}

type changedObject struct{ step, node, path string }

func confirmationOf(changes []Change) confirmation {
	all := confirmation{changes: map[changedObject][]Change{}, impacts: impactsOf(changes...)}
	for _, c := range changes {
		object := objectOf(c)
		all.changes[object] = append(all.changes[object], c)
	}
	return all
}

func objectOf(c Change) changedObject {
	if c.FollowsGuest {
		c.Node = ""
	}
	return changedObject{c.Step, c.Node, c.Path}
}

// lacks describes what a change does beyond the confirmed plan, or returns "".
func (all confirmation) lacks(c Change, impacts []Impact) string {
	if !slices.ContainsFunc(all.changes[objectOf(c)], c.isPartOf) {
		return "this change: " + c.Text
	}
	if i := slices.IndexFunc(impacts, all.impacts.lacks); i >= 0 {
		return "this: " + impacts[i].Text
	}
	return ""
}

// isPartOf returns whether a planned change of the same object has each new value of c. A step that is repeated can have less to do.
func (c Change) isPartOf(planned Change) bool {
	if c.Effect.Differences == nil || planned.Effect == nil {
		return c.To == planned.To
	}
	for _, d := range c.Effect.Differences {
		isSame := func(p pve.Difference) bool { return p.Field == d.Field && p.To == d.To }
		if !slices.ContainsFunc(planned.Effect.Differences, isSame) {
			return false
		}
	}
	return true
}
