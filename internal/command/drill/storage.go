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
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/wait"
)

// Limits of the load.
const (
	maxLoadRate = 500 // MiB/s
	minLoadTime = 5 * time.Second
	maxLoadTime = 10 * time.Minute
	loadSize    = 256 << 20
	loadLease   = 15 * time.Second // the writer stops the load if it gets no order for this long
	blindLimit  = 10 * time.Second // the drill stops the load if it cannot read the cluster for this long
)

// StorageBudgets returns the names of the latency limits that the Budget of a Storage can have.
func StorageBudgets() []string { return []string{budgetLoad, budgetRest, BudgetPause} }

// A Storage is a drill that measures the latency of a storage at rest, and under a limited load.
type Storage struct {
	Storage string        // the storage to measure; "" for the first one of type rbd
	Node    string        // the node that writes; "" for the first one with OSDs
	Rate    int           // of the load, in MiB/s
	Time    time.Duration // how long to measure: once at rest, and once under load
	Accept  []string      // the risks that the user accepts for this drill
	Budget  operation.Budget
}

// Validate returns an error if the load is outside its limits.
func (s Storage) Validate() error {
	switch {
	case s.Rate < 1 || s.Rate > maxLoadRate:
		return &operation.UsageError{Text: fmt.Sprintf("--rate %d: give a number of MiB/s from 1 to %d", s.Rate, maxLoadRate)}
	case s.Time < minLoadTime || s.Time > maxLoadTime:
		return &operation.UsageError{Text: fmt.Sprintf("--time %s: give a time from %s to %s", s.Time, minLoadTime, maxLoadTime)}
	}
	return nil
}

// A LoadResult says how much load a storage drill has really written.
type LoadResult struct {
	Limit   int64             `json:"limitBytesPerSecond"`
	Size    int64             `json:"imageBytes"`
	Bytes   int64             `json:"bytes"` // the bytes that Ceph has acknowledged
	Seconds operation.Seconds `json:"seconds"`
	Stopped string            `json:"stopped,omitempty"` // why the load ended early or did not start
}

func (l *LoadResult) row() Row {
	row := Row{Mark: "ok", Name: "rate", Took: &l.Seconds, Expected: fmt.Sprintf("%d MiB/s", l.Limit>>20)}
	var rate float64
	if l.Seconds > 0 {
		rate = float64(l.Bytes) / float64(l.Seconds)
	}
	row.Text = fmt.Sprintf("the load wrote %.1f MiB/s to an image of %d MiB", rate/(1<<20), l.Size>>20)
	switch {
	case l.Stopped != "":
		row.Mark = "FAIL"
		row.Text += ", and was stopped"
	case rate < 0.9*float64(l.Limit):
		row.Mark = "slow"
	}
	return row
}

// A storageDrill holds the state of a running Storage.
type storageDrill struct {
	drill
	Storage
	before        view      // the cluster at the start; the drill stops if the cluster becomes less healthy than this
	lastHealthyAt time.Time // when the cluster was last seen to be as healthy as at the start
}

// RunStorage measures the latency of a storage. The error is a *RefusedError if nothing was changed.
func RunStorage(ctx context.Context, c *operation.Cluster, o Storage) (*DrillReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}

	const what = "measure the storage"
	c, s, unlock, err := c.Begin(ctx, "drill storage", what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	d := &storageDrill{Storage: o, drill: drill{c: c, log: c.Log("drill")}}
	d.report = &DrillReport{
		Drill:    "storage",
		Cluster:  c.Name,
		Observer: cmp.Or(s.Ceph.Node, s.SourceNode),
		Phases:   []Phase{},
		Load:     &LoadResult{Limit: int64(o.Rate) << 20, Size: loadSize},
	}
	if err := operation.Refuse(what, o.reasons(c.WithSpares(ctx, s))); err != nil {
		return nil, err
	}

	refuse := func(err error) error {
		if unavailable, ok := errors.AsType[*unavailableError](err); ok {
			return operation.Refuse(what, operation.Because(operation.NoWriter, "%s", unavailable.why))
		}
		return err
	}
	pool, err := o.pool(ctx, c, s)
	if err != nil {
		return nil, refuse(err)
	}
	d.report.What = pool.Storage

	return d.runAndRecord(ctx, func() (*DrillReport, error) {
		if err := d.start(ctx, s, pool); err != nil {
			return nil, refuse(err)
		}
		defer d.writer.abort(ctx)
		return d.run(ctx)
	})
}

// reasons returns the reasons to refuse the storage drill: no Ceph, an offline node to write from, or any unaccepted problem.
func (o Storage) reasons(s cluster.State) operation.Reasons {
	if s.Ceph.Absent {
		return operation.Because(operation.NoCeph, "the cluster has no Ceph, so nothing can be measured")
	}
	if o.Node != "" {
		if reasons := operation.OfflineReasons(s, o.Node); reasons != nil {
			return reasons
		}
	}
	return operation.ProblemReasons(s, o.Accept, func(string) bool { return true })
}

// pool returns the Ceph pool of the storage to measure.
func (o Storage) pool(ctx context.Context, c *operation.Cluster, s cluster.State) (rbdwriter.Pool, error) {
	pools, err := rbdPools(ctx, c, s)
	if err != nil {
		return rbdwriter.Pool{}, err
	}
	var names []string
	for _, p := range pools {
		if o.Storage == "" || o.Storage == p.Storage {
			return p, nil
		}
		names = append(names, p.Storage)
	}
	return rbdwriter.Pool{}, &unavailableError{fmt.Sprintf("%s is no storage of type rbd on the Ceph of this cluster; use one of %s",
		o.Storage, strings.Join(names, ", "))}
}

// start notes the state of the cluster, and starts the writer.
func (d *storageDrill) start(ctx context.Context, s cluster.State, pool rbdwriter.Pool) (err error) {
	if d.before, err = d.view(ctx); err != nil {
		return err
	}
	if d.before.ceph == nil {
		return &unavailableError{"Ceph does not answer; check `ceph status`"}
	}
	plan := rbdwriter.NewPlan([]rbdwriter.Pool{pool}, s.Ceph.Num)
	plan.Load = &rbdwriter.Load{BytesPerSecond: d.report.Load.Limit, Size: loadSize, Seconds: d.Time.Seconds(), Lease: loadLease.Seconds()}
	candidates := writerNodes(d.c, s)
	if d.Node != "" {
		candidates = []string{d.Node}
	}
	d.writer, err = startWriter(ctx, d.c, d.log, candidates, plan)
	return err
}

// run measures the latency at rest and then under load, and completes the report.
func (d *storageDrill) run(ctx context.Context) (*DrillReport, error) {
	r := d.report
	r.At = d.c.Clock.Now()
	d.lastHealthyAt = r.At

	d.log.Change(d.writer.node, fmt.Sprintf("measure at rest for %s", d.Time))
	err := d.watch(ctx, rbdwriter.OrderWrite, func() bool { return d.c.Clock.Now().Sub(r.At) >= d.Time })
	if err == nil {
		d.log.Change(d.writer.node, fmt.Sprintf("write %d MiB/s for %s to a second image of %d MiB", d.Rate, d.Time, loadSize>>20))
		isLoadDone := func() bool {
			load := d.writer.state.Load
			return load != nil && load.Stage == rbdwriter.LoadDone
		}
		err = d.watch(ctx, rbdwriter.OrderLoad, isLoadDone)
	}

	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		r.Load.Stopped = err.Error()
		r.Failed = append(r.Failed, "the drill has stopped early: "+err.Error())
		d.log.Change(d.writer.node, "stop: "+err.Error())
	}

	d.writer.finish(ctx, r)
	r.addLoad(d.writer.state)
	if err == nil && r.Writes.Latency != nil && r.Writes.UnderLoad == nil {
		r.Failed = append(r.Failed, "no write was measured under load")
	}
	r.Over = r.exceeded(d.Budget, nil)
	return r, ctx.Err()
}

// addLoad adds to the report how much load was written, and fails the drill if writes of the load have failed or hang.
func (r *DrillReport) addLoad(s rbdwriter.State) {
	load := s.Load
	if load == nil {
		return
	}
	r.Load.Bytes = load.Bytes
	r.Load.Seconds = *operation.SecondsOf(time.Duration(load.Seconds * float64(time.Second)))
	if load.Errors > 0 {
		r.Failed = append(r.Failed, fmt.Sprintf("writes of the load that Ceph answered with an error: %d", load.Errors))
	}
	if load.Waiting > 0 && s.Result != nil { // only a writer with a result has waited long enough to tell that a write hangs
		r.Failed = append(r.Failed, fmt.Sprintf("writes of the load that still hang: %d", load.Waiting))
	}
}

// watch sends the same order to the writer process every second until done returns true. Before each order, it checks that the cluster
// is as healthy as at the start. An error says why the drill has to stop.
func (d *storageDrill) watch(ctx context.Context, order rbdwriter.Order, done func() bool) error {
	p := wait.Poll{
		Clock: d.c.Clock, What: "the measurement on " + d.writer.node, Every: time.Second, Limit: d.Time + time.Minute,
		Show: d.log.ShowWait(d.writer.node),
	}

	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		var v view
		err := operation.Within(ctx, blindLimit, func(ctx context.Context) (err error) {
			v, err = d.viewWithCeph(ctx)
			return err
		})
		if err == nil {
			if why := describeDeterioration(d.before, v); why != "" {
				return false, "", errors.New(why)
			}
			err = d.writer.sendOrder(ctx, order)
		}

		switch state := d.writer.state; {
		case err != nil && d.c.Clock.Now().Sub(d.lastHealthyAt) >= blindLimit:
			return false, "", fmt.Errorf("the state of the cluster has been unknown for %s: %w", blindLimit, err)
		case err != nil:
			return false, err.Error(), nil
		case state.Ended():
			return false, "", d.writer.whyEnded()
		case state.Load != nil && state.Load.Stage == rbdwriter.LoadStopped:
			return false, "", fmt.Errorf("the writer has stopped the load, after an error or %s without an order", loadLease)
		}

		d.lastHealthyAt = d.c.Clock.Now()
		return done(), "", nil
	})
}

func hasCrash(s *pve.CephStatus) bool {
	check, raised := s.Health.Checks[cephhealth.RecentCrash]
	return raised && !check.Muted.V
}

// describeDeterioration says how the cluster has become less healthy between two views, or returns "" if it has not. Problems that are
// already in before do not count: the user has accepted them.
func describeDeterioration(before, now view) string {
	for _, n := range before.Nodes {
		if _, online := now.Has(n.Name); n.Online.V && !online {
			return n.Name + " is offline"
		}
	}

	newCodes := slices.DeleteFunc(now.ceph.Codes(), func(code string) bool { return slices.Contains(before.ceph.Codes(), code) })
	becameError := now.ceph.BlockingStatus() == "HEALTH_ERR" && before.ceph.BlockingStatus() != "HEALTH_ERR"
	switch {
	case len(newCodes) > 0 || becameError:
		return "Ceph is " + now.ceph.Health.Status + operation.Brackets(strings.Join(newCodes, ", "))
	case hasCrash(now.ceph) && !hasCrash(before.ceph):
		return "a daemon of Ceph has crashed"
	case now.ceph.OSDMap.Up < before.ceph.OSDMap.Up:
		return "an OSD is down"
	case hasInactivePGs(now.ceph) && !hasInactivePGs(before.ceph):
		return "placement groups are inactive"
	}

	for _, s := range now.ha.Services {
		if was, _ := before.ha.Service(s.SID); s.State == pve.HAServiceError && was.State != s.State {
			return "the HA state of " + s.SID + " is error"
		}
	}
	return ""
}
