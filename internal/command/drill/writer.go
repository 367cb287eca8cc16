package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/drill/rbdwriter"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// Time limits of the writer.
const (
	writerCallLimit     = 10 * time.Second
	writerOrderInterval = 15 * time.Second // while the drill observes
	writerStartLimit    = 3 * time.Minute
	writerResultLimit   = 6 * time.Minute // it waits for writes that hang, then for reads
	writerRemoveLimit   = time.Minute
)

// A writer writes to a test image on a node during a drill. The methods that a drill calls after the start also take nil.
type writer struct {
	process     *rbdwriter.Writer
	c           *operation.Cluster
	log         *operation.EventLog
	node        string
	state       rbdwriter.State // the last one that was read
	lastOrderAt time.Time
}

// An unavailableError says why no writer can run. Nothing is wrong with Ceph then.
type unavailableError struct{ why string }

func (e *unavailableError) Error() string { return e.why }

// measureWrites starts the writer of a drill that makes OSDs of a node fail. If no writer can run, the drill continues without
// one, unless it has a budget for the pause.
func (d *drill) measureWrites(ctx context.Context, s cluster.State, osds []int, budget operation.Budget, nodeStays bool) error {
	pools, err := rbdPools(ctx, d.c, s)
	if err == nil {
		plan := rbdwriter.NewPlan(pools, s.Ceph.Num)
		plan.OSDs = osds
		candidates := slices.DeleteFunc(writerNodes(d.c, s), func(n string) bool { return n == d.node })
		if nodeStays {
			candidates = append(candidates, d.node)
		}
		d.writer, err = startWriter(ctx, d.c, d.log, candidates, plan)
	}

	unavailable, ok := errors.AsType[*unavailableError](err)
	if !ok {
		return err
	}
	if _, needed := budget[BudgetPause]; needed {
		return operation.Refuse("measure the pause of writes", operation.Because(operation.NoWriter,
			"%s; correct this, or remove %s from --budget", unavailable.why, BudgetPause))
	}

	d.report.Writes = &Writes{NotMeasured: unavailable.why}
	d.report.NotChecked = append(d.report.NotChecked, "whether writes pause or get lost: "+unavailable.why)
	d.log.Progress("", "this drill does not measure writes: "+unavailable.why)
	return nil
}

// rbdPools are the pools of the storages for guests on the cluster's own Ceph.
func rbdPools(ctx context.Context, c *operation.Cluster, s cluster.State) (pools []rbdwriter.Pool, err error) {
	if !s.Ceph.Runs() {
		return nil, &unavailableError{"the cluster has no Ceph"}
	}
	all, err := pve.Storages().List(ctx, c.Nodes.API(s.Reader))
	if err != nil {
		return nil, cmp.Or[error](ctx.Err(), &unavailableError{"cannot read the storages: " + err.Error()})
	}
	for _, storage := range all {
		isExternal := storage.Rest["monhost"] != ""
		if storage.Type == "rbd" && !isExternal && !storage.Disabled.V {
			pools = append(pools, rbdwriter.Pool{Storage: storage.ID, Name: cmp.Or(storage.Pool, "rbd"), DataPool: storage.DataPool})
		}
	}
	if pools == nil {
		return nil, &unavailableError{"the cluster has no storage of type rbd on its own Ceph"}
	}
	slices.SortFunc(pools, func(a, b rbdwriter.Pool) int { return cmp.Compare(a.Storage, b.Storage) })
	return pools, nil
}

// writerNodes are the online nodes. Those with OSDs are first, because they surely reach Ceph.
func writerNodes(c *operation.Cluster, s cluster.State) []string {
	var withOSDs, others []string
	for _, n := range s.Nodes {
		switch {
		case !n.Online || !slices.Contains(c.Names, n.Name):
		case len(s.Ceph.UpOSDs(n.Name)) > 0:
			withOSDs = append(withOSDs, n.Name)
		default:
			others = append(others, n.Name)
		}
	}
	return append(withOSDs, others...)
}

// writerAttempts is the number of nodes that are tried. Most reasons are the same on all of them.
const writerAttempts = 2

// startWriter returns a writer whose first writes were acknowledged.
func startWriter(ctx context.Context, c *operation.Cluster, log *operation.EventLog, candidates []string, plan rbdwriter.Plan) (*writer, error) {
	var first error
	for _, node := range candidates[:min(len(candidates), writerAttempts)] {
		w := &writer{c: c, log: log, node: node}
		err := w.start(ctx, plan)
		if err == nil {
			log.Change(node, fmt.Sprintf("write %d blocks of 4 KiB in a second to the test image %s", plan.Rate, w.state.Image))
			return w, nil
		}
		w.abort(ctx)
		if _, unavailable := errors.AsType[*unavailableError](err); !unavailable || ctx.Err() != nil {
			return nil, cmp.Or(ctx.Err(), fmt.Errorf("cannot write to a test image from %s: %w; the drill did not start; check `ceph status`", node, err))
		}
		first = cmp.Or(first, err)
	}
	return nil, cmp.Or[error](first, &unavailableError{"no other node is online"})
}

func (w *writer) start(ctx context.Context, plan rbdwriter.Plan) error {
	w.log.Progress(w.node, "creating a test image")
	err := operation.Within(ctx, writerCallLimit, func(ctx context.Context) (err error) {
		// A run that has lost the cluster lock must still be able to end its own writer.
		w.process, err = rbdwriter.Start(ctx, w.c.Unguarded.Shell(w.node), plan)
		return err
	})

	if failed, ok := errors.AsType[*nodes.CommandError](err); ok {
		lines := strings.Split(strings.TrimSpace(failed.Stderr), "\n") // a traceback ends with the error
		return &unavailableError{fmt.Sprintf("python3 on %s ended with exit code %d: %s", w.node, failed.Code, lines[len(lines)-1])}
	}
	if err != nil {
		return &unavailableError{"cannot start the writer: " + err.Error()}
	}

	err = w.await(ctx, rbdwriter.OrderWrite, "the first writes", writerStartLimit, func(s rbdwriter.State) bool {
		return s.Stage == rbdwriter.Writing || s.Ended()
	})
	switch {
	case err != nil:
		return err
	case w.state.Unavailable != "":
		return &unavailableError{w.node + ": " + w.state.Unavailable}
	case w.state.Ended():
		return w.whyEnded()
	}
	return nil
}

// whyEnded is the error of a writer that has no result.
func (w *writer) whyEnded() error {
	if w.state.Stage == rbdwriter.Unknown {
		return errors.New("the writer has died, because its node has booted")
	}
	return errors.New(cmp.Or(w.state.Error, "the writer has died"))
}

func (w *writer) sendOrder(ctx context.Context, order rbdwriter.Order) error {
	w.lastOrderAt = w.c.Clock.Now()
	return operation.Within(ctx, writerCallLimit, func(ctx context.Context) error {
		s, err := w.process.Tell(ctx, order)
		if err == nil {
			w.state = s
		}
		return err
	})
}

// await repeats an order until the state is as wanted. Errors are repeated too, because the node may be busy for a moment.
func (w *writer) await(ctx context.Context, order rbdwriter.Order, what string, limit time.Duration, done func(rbdwriter.State) bool) error {
	p := wait.Poll{Clock: w.c.Clock, What: what, Every: time.Second, Limit: limit, Show: w.log.ShowWait(w.node)}
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if err := w.sendOrder(ctx, order); err != nil {
			return false, err.Error(), ctx.Err()
		}
		return done(w.state), "the writer on " + w.node + " is " + string(w.state.Stage), nil
	})
}

// renewLease prevents the writer from ending by itself. If that fails for long, finish reports it.
func (w *writer) renewLease(ctx context.Context) {
	if w != nil && !w.state.Ended() && w.c.Clock.Now().Sub(w.lastOrderAt) >= writerOrderInterval {
		_ = w.sendOrder(ctx, rbdwriter.OrderWrite)
	}
}

// abort ends a writer whose result is not needed. It does nothing after finish.
func (w *writer) abort(ctx context.Context) {
	if w == nil || w.process == nil {
		return
	}
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	if w.sendOrder(ctx, rbdwriter.OrderAbort) == nil {
		_ = w.await(ctx, rbdwriter.OrderAbort, "the removal of the test image", writerCallLimit, hasExited) // the stage tells the result
	}
	if w.state.Stage != rbdwriter.Done {
		w.log.Warning(w.node, "", w.leftoverText(), nil)
	}
	w.process = nil
}

func hasExited(s rbdwriter.State) bool { return !s.Running || s.Stage == rbdwriter.Done }

// leftoverText says that the image was not seen to be removed.
func (w *writer) leftoverText() string {
	return fmt.Sprintf("the test image%s may still exist; the writer on %s or the next drill removes it", operation.Brackets(w.state.Image), w.node)
}

// finish ends the writer, and adds its result to the report.
func (w *writer) finish(ctx context.Context, r *DrillReport) {
	if w == nil {
		return
	}

	w.log.Progress(w.node, "reading the acknowledged writes back")
	err := w.await(ctx, rbdwriter.OrderFinish, "the result of the writer", writerResultLimit, rbdwriter.State.Ended)
	if err == nil && w.state.Result == nil {
		err = w.whyEnded()
	}
	r.Writes = newWrites(w.node, w.state, err)
	r.Failed = append(r.Failed, r.Writes.failures()...)

	if ctx.Err() != nil {
		return // abort follows
	}
	if err == nil || w.state.Ended() {
		_ = w.await(ctx, rbdwriter.OrderFinish, "the removal of the test image", writerRemoveLimit, hasExited) // the stage tells the result
	}
	if w.state.Stage != rbdwriter.Done {
		r.Left = append(r.Left, w.leftoverText())
	}

	w.process = nil
}
