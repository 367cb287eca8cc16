package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// An engine is the engine of Prometheus on a store.
type engine struct {
	store   *store
	scrapes time.Duration // the interval
	engine  *promql.Engine
	parser  *preparedParser
}

// A preparedParser returns a tree that exists already, if it has one. Parsing takes longer than most evaluations.
type preparedParser struct {
	parser.Parser
	next parser.Expr
}

func (p *preparedParser) ParseExpr(text string) (parser.Expr, error) {
	if tree := p.next; tree != nil {
		p.next = nil
		return tree, nil
	}
	return p.Parser.ParseExpr(text)
}

func newEngine(s *store, scrapes time.Duration) *engine {
	p := &preparedParser{Parser: parser.NewParser(parser.Options{})}
	return &engine{store: s, scrapes: scrapes, parser: p, engine: promql.NewEngine(promql.EngineOpts{
		MaxSamples:               50_000_000,
		Timeout:                  2 * time.Minute,
		EnableAtModifier:         true,
		EnableNegativeOffset:     true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return usualInterval.Milliseconds() },
		Parser:                   p,
	})}
}

// instant evaluates an expression at one time.
func (e *engine) instant(ctx context.Context, text string, t time.Time) (promql.Vector, error) {
	q, err := e.engine.NewInstantQuery(ctx, e.store, nil, text, t)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", text, err)
	}
	defer q.Close()
	result := q.Exec(ctx)
	if scalar, ok := result.Value.(promql.Scalar); ok {
		return promql.Vector{{T: scalar.T, F: scalar.V}}, nil
	}
	return result.Vector()
}

// steps evaluates an expression n times, and returns a result for each time.
func (e *engine) steps(ctx context.Context, text string, from time.Time, step time.Duration, n int) ([]promql.Vector, error) {
	q, err := e.engine.NewRangeQuery(ctx, e.store, nil, text, from, from.Add(time.Duration(n-1)*step), step)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", text, err)
	}
	defer q.Close()
	matrix, err := q.Exec(ctx).Matrix()
	if err != nil {
		return nil, err
	}
	all := make([]promql.Vector, n)
	for _, s := range matrix {
		for _, p := range s.Floats {
			i := (p.T - from.UnixMilli()) / step.Milliseconds()
			if all[i] == nil {
				all[i] = make(promql.Vector, 0, len(matrix))
			}
			all[i] = append(all[i], promql.Sample{Metric: s.Metric, T: p.T, F: p.F})
		}
	}
	return all, nil
}

// A query is the expression of a rule. It is evaluated only if its result can differ from the last one.
//
// While no input gets an unexpected sample, the future of all inputs is known. If the inputs are constant, the last result stays.
// Otherwise one range query returns the next results, which costs less than one query for each.
type query struct {
	text     string
	tree     parser.Expr
	interval time.Duration
	inputs   []*selection
	changes  int // of the inputs, at the last evaluation
	stays    bool
	until    int64 // stays and ahead are valid before this time
	last     promql.Vector
	ahead    []promql.Vector
	stride   int // number of results of the last evaluation
}

const maxStride = 64

func (e *engine) newQuery(text string, tree parser.Expr, interval time.Duration) *query {
	q := &query{text: text, tree: tree, interval: interval, changes: -1}
	parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
		if s, ok := n.(*parser.VectorSelector); ok {
			q.inputs = append(q.inputs, e.store.watch(s.LabelMatchers))
		}
		return nil
	})
	return q
}

// forget drops the results that were calculated in advance.
func (q *query) forget() {
	q.changes = -1
	q.last = nil
}

// evaluate returns the result at t. same is true if it is known to be the last result again.
func (e *engine) evaluate(ctx context.Context, q *query, t time.Time) (result promql.Vector, same bool, err error) {
	if e.store.plain {
		result, err = e.instant(ctx, q.text, t)
		return result, false, err
	}
	changes := 0
	for _, in := range q.inputs {
		changes += in.changes
	}
	if changes != q.changes || t.UnixMilli() >= q.until {
		q.changes = changes
		q.stays = false
		q.ahead = nil
		q.stride = 0
	}
	if q.stays {
		return q.last, true, nil
	}
	if len(q.ahead) == 0 {
		if err := e.evaluateAhead(ctx, q, t); err != nil {
			return nil, false, err
		}
	}
	same = slices.EqualFunc(q.last, q.ahead[0], func(a, b promql.Sample) bool { return a.F == b.F && labels.Equal(a.Metric, b.Metric) })
	q.last = q.ahead[0]
	q.ahead = q.ahead[1:]
	return q.last, same, nil
}

func (e *engine) evaluateAhead(ctx context.Context, q *query, t time.Time) (err error) {
	c := treeCopy{store: e.store, scrapes: e.scrapes, now: t.UnixMilli()}
	q.until = forever
	c.until = &q.until
	tree, moves := c.of(q.tree, 0)
	q.stays = !moves
	q.stride = min(max(q.stride*3, 2), maxStride)
	if tree == nil {
		q.ahead = []promql.Vector{nil}
		return nil
	}
	if q.stays || choosesSeries(tree) {
		q.stride = 1
	}
	e.parser.next = tree
	q.ahead, err = e.steps(ctx, q.text, t, q.interval, q.stride)
	if err != nil && q.stride > 1 { // the error may be in a future that does not come
		q.stride = 1
		e.parser.next, _ = c.of(q.tree, 0)
		q.ahead, err = e.steps(ctx, q.text, t, q.interval, 1)
	}
	return err
}

// choosesSeries returns whether an expression has topk. In a query of several steps, that chooses among equal values by chance.
func choosesSeries(tree parser.Expr) (chooses bool) {
	parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
		if a, is := n.(*parser.AggregateExpr); is && a.Op == parser.TOPK {
			chooses = true
		}
		return nil
	})
	return chooses
}

// A treeCopy copies an expression for the engine, which changes the tree that it evaluates.
type treeCopy struct {
	store   *store
	scrapes time.Duration
	now     int64
	until   *int64 // is lowered to the time at which the copy can become wrong
}

// of returns a copy without the parts that have no series from now on, or nil if nothing is left. moves is true if the result can
// change without an unexpected sample. reach is the time in milliseconds for which the expression is read backwards.
func (c treeCopy) of(tree parser.Expr, reach int64) (copied parser.Expr, moves bool) {
	switch n := tree.(type) {
	case *parser.VectorSelector:
		sel := c.store.watched[n.LabelMatchers[0]]
		settled := sel.changedAt < c.now-reach-n.OriginalOffset.Milliseconds() || reach+n.OriginalOffset.Milliseconds() == 0 && sel.changedAt <= c.now
		if settled && sel.live == 0 {
			return nil, false
		}
		return new(*n), !settled || sel.clocks > 0
	case *parser.MatrixSelector:
		m := *n
		// Functions such as rate need two samples.
		m.VectorSelector, moves = c.of(n.VectorSelector, reach+n.Range.Milliseconds()+c.scrapes.Milliseconds())
		return nilWithout(&m, m.VectorSelector), moves
	case *parser.SubqueryExpr:
		s := *n
		s.Expr, moves = c.of(n.Expr, reach+(n.Range+n.OriginalOffset+c.scrapes).Milliseconds())
		return nilWithout(&s, s.Expr), moves
	case *parser.ParenExpr:
		return c.of(n.Expr, reach)
	case *parser.UnaryExpr:
		u := *n
		u.Expr, moves = c.of(n.Expr, reach)
		return nilWithout(&u, u.Expr), moves
	case *parser.AggregateExpr:
		a := *n
		a.Expr, moves = c.of(n.Expr, reach)
		return nilWithout(&a, a.Expr), moves
	case *parser.BinaryExpr:
		return c.ofBinary(n, reach)
	case *parser.Call:
		return c.ofCall(n, reach)
	}
	return tree, false // a number or a string
}

func nilWithout(tree, part parser.Expr) parser.Expr {
	if part == nil {
		return nil
	}
	return tree
}

func (c treeCopy) ofBinary(n *parser.BinaryExpr, reach int64) (parser.Expr, bool) {
	left, leftMoves := c.of(n.LHS, reach)
	if left == nil && n.Op != parser.LOR {
		return nil, false
	}
	right, rightMoves := c.of(n.RHS, reach)
	switch {
	case left == nil:
		return right, rightMoves
	case right == nil && (n.Op == parser.LOR || n.Op == parser.LUNLESS):
		return left, leftMoves
	case right == nil:
		return nil, false
	}
	b := *n
	b.LHS = left
	b.RHS = right
	return &b, leftMoves || rightMoves
}

func (c treeCopy) ofCall(n *parser.Call, reach int64) (parser.Expr, bool) {
	if m, is := c.keptRange(n); is {
		return c.ofKept(n, m, reach)
	}
	call := *n
	call.Args = make(parser.Expressions, len(n.Args))
	moves := n.Func.Name == "time" || n.Func.Name == "timestamp"
	for i, arg := range n.Args {
		copied, argMoves := c.of(arg, reach)
		if copied == nil && n.Func.Name == "absent" {
			return &parser.Call{Func: n.Func, Args: parser.Expressions{new(*arg.(*parser.VectorSelector))}}, false
		}
		if copied == nil {
			return nil, false
		}
		call.Args[i] = copied
		moves = moves || argMoves
	}
	return &call, moves
}

// keptRange returns the range of a call whose result no repeated sample changes, if no sample has left that range yet.
func (c treeCopy) keptRange(n *parser.Call) (*parser.MatrixSelector, bool) {
	switch n.Func.Name {
	case "last_over_time", "max_over_time", "min_over_time", "present_over_time":
		m, is := n.Args[0].(*parser.MatrixSelector)
		if !is || m.Range < time.Hour {
			break
		}
		full := epoch().Add(m.Range).UnixMilli()
		if c.now < full {
			*c.until = min(*c.until, full)
			return m, true
		}
	}
	return nil, false
}

func (c treeCopy) ofKept(n *parser.Call, m *parser.MatrixSelector, reach int64) (parser.Expr, bool) {
	selector := m.VectorSelector.(*parser.VectorSelector)
	if c.store.watched[selector.LabelMatchers[0]].changes == 0 {
		return nil, false
	}
	_, moves := c.of(selector, reach)
	kept := *m
	kept.VectorSelector = new(*selector)
	return &parser.Call{Func: n.Func, Args: parser.Expressions{&kept}}, moves
}
