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
	writerOrderInterval = 15 * time.Second // how often the drill renews the writer's lease while it observes the cluster
	writerStartLimit    = 3 * time.Minute
	writerResultLimit   = 6 * time.Minute // long, because the writer first waits for writes that hang, and then reads all blocks back
	writerRemoveLimit   = time.Minute
)

// A writer controls the process that writes to a test image during a drill. A drill that measures no writes has a nil writer, so
// renewLease, abort and finish do nothing on nil.
type writer struct {
	process     *rbdwriter.Writer
	c           *operation.Cluster
	log         *operation.EventLog
	node        string
	state       rbdwriter.State // the last state that the process reported
	lastOrderAt time.Time
}

// An unavailableError says why no writer can run, for example because Python's bindings are missing. It is no sign of a fault in Ceph.
type unavailableError struct{ why string }

func (e *unavailableError) Error() string { return e.why }

// These clusters have no writes to RBD that a drill could disturb, so it lacks no check there.
var (
	errNoCeph       = &unavailableError{"the cluster has no Ceph"}
	errNoRBDStorage = &unavailableError{"the cluster has no storage of type rbd on its own Ceph"}
)

// measureWrites starts the writer for a drill in which the given OSDs will fail. The writer runs on another node if possible. It can
// run on the node of the drill only if nodeStays is true, which means that this node stays up.
//
// If no writer can run, the drill continues without measuring writes. But if the budget has a limit for the pause of writes, the drill
// is refused.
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
	if !errors.Is(err, errNoCeph) && !errors.Is(err, errNoRBDStorage) {
		d.report.NotChecked = append(d.report.NotChecked, "whether writes pause or get lost: "+unavailable.why)
	}
	d.log.Progress("", "this drill does not measure writes: "+unavailable.why)
	return nil
}

// rbdPools returns the pools of the enabled RBD storages on the cluster's own Ceph, sorted by storage.
func rbdPools(ctx context.Context, c *operation.Cluster, s cluster.State) (pools []rbdwriter.Pool, err error) {
	if !s.Ceph.Runs() {
		return nil, errNoCeph
	}
	all, err := pve.Storages().List(ctx, c.Nodes.API(s.SourceNode))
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
		return nil, errNoRBDStorage
	}
	slices.SortFunc(pools, func(a, b rbdwriter.Pool) int { return cmp.Compare(a.Storage, b.Storage) })
	return pools, nil
}

// writerNodes returns the online nodes on which a writer could run. Nodes with OSDs come first, because they can surely reach Ceph.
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

// writerAttempts is the number of nodes on which the drill tries to start a writer. It is small, because a start that fails on one node
// usually fails on all.
const writerAttempts = 2

// startWriter starts a writer on the first candidate node that can run one, and returns once Ceph has acknowledged its first writes.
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
		// The writer's shell does not check the cluster lock, so that a drill that has lost the lock can still end its writer.
		w.process, err = rbdwriter.Start(ctx, w.c.Unguarded.Shell(w.node), plan)
		return err
	})

	if failed, ok := errors.AsType[*nodes.CommandError](err); ok {
		lines := strings.Split(strings.TrimSpace(failed.Stderr), "\n") // the last line of a Python traceback has the error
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

// whyEnded returns the error for a writer that has ended without a result.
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

// await repeats an order every second until done accepts the writer's state. It also retries after an error, because the node may only be
// busy for a moment.
func (w *writer) await(ctx context.Context, order rbdwriter.Order, what string, limit time.Duration, done func(rbdwriter.State) bool) error {
	p := wait.Poll{Clock: w.c.Clock, What: what, Every: time.Second, Limit: limit, Show: w.log.ShowWait(w.node)}
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if err := w.sendOrder(ctx, order); err != nil {
			return false, err.Error(), ctx.Err()
		}
		return done(w.state), "the writer on " + w.node + " is " + string(w.state.Stage), nil
	})
}

// renewLease sends an order from time to time, because a writer that gets no orders exits. Errors are ignored: if the writer exits because
// of them, finish reports that.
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
		// The error is not needed: the check of the stage below shows whether the image was removed.
		_ = w.await(ctx, rbdwriter.OrderAbort, "the removal of the test image", writerCallLimit, hasExited)
	}
	if w.state.Stage != rbdwriter.Done {
		w.log.Warning(w.node, "", w.leftoverText(), nil)
	}
	w.process = nil
}

func hasExited(s rbdwriter.State) bool { return !s.Running || s.Stage == rbdwriter.Done }

// leftoverText returns the warning for a test image whose removal was not confirmed.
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
		return // the caller's deferred abort removes the image
	}
	if err == nil || w.state.Ended() {
		// The error is not needed: the check of the stage below shows whether the image was removed.
		_ = w.await(ctx, rbdwriter.OrderFinish, "the removal of the test image", writerRemoveLimit, hasExited)
	}
	if w.state.Stage != rbdwriter.Done {
		r.Left = append(r.Left, w.leftoverText())
	}

	w.process = nil
}
