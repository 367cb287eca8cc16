package chaos

import (
	"context"
	"log/slog"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
)

// An exporter is one process of `quorate serve`: the real collectors and watches, on the sources of the model.
type exporter struct {
	*collector.Exporter
	viewpoint
	start   int // of the node's exporter
	tracker *watch.HATracker
	tasks   *watch.TaskWatch
	journal *journalReader
	raised  map[string]bool // health checks of Ceph since the start
}

func newExporter(v viewpoint) (*exporter, error) {
	log := slog.New(slog.DiscardHandler)
	e := &exporter{viewpoint: v, start: v.self.exporterStart, tracker: watch.NewHATracker(), raised: map[string]bool{}}
	now := func() time.Time { return v.clock(v.now) }
	e.tasks = watch.NewTaskWatch(v.self.name, watch.TaskFiles{Root: v}, now, source.NewStats("tasks", nil), log)
	e.journal = newJournalReader(v)
	sources := collector.Sources{
		Boot:     e.journal.View,
		Corosync: v.corosync,
		Ceph:     e.readCeph,
		HA:       e.readHA,
		PVE:      &collector.PVESource{API: exporterAPI{viewpoint: v}},
		PVENode:  &collector.PVENodeSource{Members: v.membersFile, Guests: v.guestFiles},
		Tasks:    e.tasks.Tasks,
		Migrations: func(context.Context) (collector.Migrations, error) {
			return collector.Migrations{View: v.qemuView()}, nil
		},
	}
	if v.shape.watchesPorts {
		sources.Network = v.networkState
	}
	var specs []collector.Spec
	for _, s := range collector.Specs() {
		if s.Has != nil && s.Has(sources) {
			specs = append(specs, s)
		}
	}
	var err error
	e.Exporter, err = collector.NewExporter(specs, sources, collector.Options{
		Clusters: collector.ScopeAll,
		Statuses: e.statuses(),
		Timeout:  10 * time.Second,
		Log:      log,
	})
	return e, err
}

func (e *exporter) statuses() map[string][]func() source.Status {
	all := map[string][]func() source.Status{}
	add := func(collector, name string, configured bool, up func() bool) {
		all[collector] = append(all[collector], func() source.Status { return source.Status{Name: name, Configured: configured, Up: configured && up()} })
	}
	add("corosync", "corosync", !e.standalone(), func() bool { return !e.self.corosyncOff })
	add("pve", "pve", true, func() bool { return !e.self.apiOff })
	add("ceph", "ceph", e.world.ceph != nil, func() bool { return e.world.ceph.answers && e.onCephNetwork(e.self) })
	add("ceph", "ceph_mgr", e.world.ceph != nil, func() bool { return e.world.ceph.answers && e.world.ceph.mgrRuns && e.onCephNetwork(e.self) })
	return all
}

func (e *exporter) readCeph(context.Context) (ceph.Snapshot, error) {
	if e.world.ceph == nil {
		return ceph.Snapshot{}, ceph.ErrNotConfigured
	}
	if !e.onCephNetwork(e.self) {
		return ceph.Snapshot{}, &ceph.Error{Kind: ceph.ErrTimeout, Msg: "no monitor answers"}
	}
	s, err := e.world.ceph.snapshot()
	for name := range s.Mon.Status.Health.Checks {
		e.raised[name] = true
	}
	s.Mon.Cleared = map[string]string{}
	for name := range e.raised {
		if _, is := s.Mon.Status.Health.Checks[name]; !is {
			s.Mon.Cleared[name] = "HEALTH_WARN"
		}
	}
	return s, err
}

func (e *exporter) readHA(context.Context) (watch.HAView, error) {
	return watch.HAView{HA: e.haStatus(), Counts: e.tracker.Counts()}, nil
}

// exporterAPI has the requests of a scrape. The others are for facts that the model does not have.
type exporterAPI struct {
	collector.PVEAPI
	viewpoint viewpoint
}

func (a exporterAPI) ClusterStatus(ctx context.Context) (pve.Members, error) {
	if a.viewpoint.self.apiOff {
		return pve.Members{}, errNoAnswer
	}
	return a.viewpoint.membersFile(ctx)
}

func (a exporterAPI) Resources(context.Context) ([]pve.Resource, error) {
	if a.viewpoint.self.apiOff {
		return nil, errNoAnswer
	}
	return a.viewpoint.resources(), nil
}

// A target is a node as Prometheus scrapes it, with the jobs proxmox and ceph.
type target struct {
	node     *node
	jobs     []scrapeJob
	phase    time.Duration
	exporter *exporter          // nil while none runs
	series   map[string]*series // nil for one that Prometheus drops
	last     []*series
	version  int  // of the world at the last scrape
	settled  bool // the last scrape brought only expected samples
	key      []byte
}

// scrape writes the metrics of a node. It reads them only if they can be other than expected.
func (t *target) scrape(ctx context.Context, s *store, at int64, version int) error {
	if t.settled && t.version == version && !s.plain {
		return nil
	}
	changes := s.changes
	last := t.last
	t.last = make([]*series, 0, len(last))
	// The job ceph is first, because the other one uses its result.
	for _, job := range slices.Backward(t.jobs) {
		if err := t.scrapeJob(ctx, s, at, job); err != nil {
			return err
		}
	}
	for _, one := range last {
		if one.written != at {
			s.markStale(one, at)
		}
	}
	t.version = version
	t.settled = s.changes == changes && (t.exporter == nil || len(t.exporter.tracker.Counts().InProgress) == 0)
	return nil
}

func (t *target) scrapeJob(ctx context.Context, s *store, at int64, job scrapeJob) error {
	if !t.node.member {
		return nil // the pager was installed again without this node
	}
	if t.exporter == nil {
		t.write(s, at, job, "up", nil, 0)
		return nil
	}
	t.write(s, at, job, "up", nil, 1)
	filter, reduction, err := job.request(t.node.name + ":9921")
	if err != nil {
		return err
	}
	families, err := t.exporter.Scrape(ctx, filter).Reduced(ctx, reduction).Gather()
	for _, f := range families {
		if f.GetType() == dto.MetricType_HISTOGRAM {
			continue
		}
		for _, m := range f.Metric {
			t.write(s, at, job, f.GetName(), m.Label, m.GetGauge().GetValue()+m.GetCounter().GetValue()+m.GetUntyped().GetValue())
		}
	}
	return err
}

func (t *target) write(s *store, at int64, job scrapeJob, name string, pairs []*dto.LabelPair, v float64) {
	t.key = append(append(t.key[:0], job.Name...), name...)
	for _, p := range pairs {
		t.key = append(append(t.key, 0), p.GetValue()...)
	}
	one, known := t.series[string(t.key)]
	if !known {
		all := []string{prommodel.MetricNameLabel, name, "cluster", clusterName, "instance", t.node.name + ":9921", "job", job.Name}
		for _, p := range pairs {
			if p.GetValue() != "" {
				all = append(all, p.GetName(), p.GetValue())
			}
		}
		if l := labels.FromStrings(all...); name == "up" || job.keeps(l) {
			one = s.get(l, scrapeInterval.Milliseconds())
		}
		t.series[string(t.key)] = one
	}
	if one == nil {
		return
	}
	s.write(one, at, v)
	t.last = append(t.last, one)
}

// A snapshot has all of a world that its exporters can see, without the times that go with the clock.
type snapshot struct {
	cluster clusterState
	ceph    cephState
	nodes   []nodeState
	guests  []guestState
	daemons []daemonState
	pgs     []pgState
	armed   bool
}

// update sets the snapshot to the world, and returns whether that has changed it.
func (s *snapshot) update(w *world) (changed bool) {
	armed := w.now-w.masterWroteAt <= 30*time.Second
	changed = s.cluster != w.clusterState || s.armed != armed
	s.cluster = w.clusterState
	s.armed = armed
	changed = updateStates(&s.nodes, w.nodes, func(n *node) nodeState { return n.nodeState }) || changed
	changed = updateStates(&s.guests, w.guests, func(g *guest) guestState { return g.guestState }) || changed
	if c := w.ceph; c != nil {
		changed = s.ceph != c.cephState || changed
		s.ceph = c.cephState
		changed = updateStates(&s.daemons, c.daemons(), func(d *daemon) daemonState { return d.daemonState }) || changed
		changed = updateStates(&s.pgs, c.pgs, func(pg *placementGroup) pgState { return pg.pgState }) || changed
	}
	return changed
}

func updateStates[T any, S comparable](states *[]S, all []T, state func(T) S) (changed bool) {
	if slices.EqualFunc(*states, all, func(s S, one T) bool { return s == state(one) }) {
		return false
	}
	*states = (*states)[:0]
	for _, one := range all {
		*states = append(*states, state(one))
	}
	return true
}
