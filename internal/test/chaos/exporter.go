package chaos

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	statestore "github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
)

// An exporter is one process of `quorate serve`: the real collectors and watches, on the sources of the model.
type exporter struct {
	*collector.Exporter
	viewpoint
	start   int // of the node's exporter
	tracker *hawatch.Tracker
	tasks   *watch.TaskWatch
	journal *journalReader
	raised  map[string]string // health checks of Ceph since the start, with their severity
	probes  *collector.LinkMeter
	faults  *faults.Tracker
	kept    *statestore.Store

	roundTrip func(peer *node, link int) time.Duration // of a good link
	stop      func()                                   // ends its goroutines
}

// newExporter starts the exporter of a node. saved is the memory of the one before, and sent returns the messages of the relay beside it.
func (o options) newExporter(v viewpoint, saved []byte, sent func(context.Context) ([]collector.PagerMessage, error)) (*exporter, error) {
	log := slog.New(slog.DiscardHandler)
	e := &exporter{viewpoint: v, start: v.self.exporterStart, tracker: hawatch.NewTracker(), raised: map[string]string{}}
	e.roundTrip = func(*node, int) time.Duration { return 150 * time.Microsecond }
	e.stop = func() {}
	now := func() time.Time { return v.clock(v.now) }
	e.tasks = watch.NewTaskWatch(v.self.name, watch.TaskFiles{Root: v}, now, source.NewStats("tasks", nil), log)
	e.journal = newJournalReader(v)
	var err error
	if e.kept, err = statestore.Open(saved); err != nil {
		return nil, err
	}
	if e.faults, err = e.kept.NewTracker(now()); err != nil {
		return nil, err
	}
	sources := collector.Sources{
		Faults:   e.faults,
		Boot:     e.journal.View,
		Corosync: v.corosync,
		Ceph:     e.readCeph,
		HA:       e.readHA,
		PVE:      &collector.PVESource{API: exporterAPI{viewpoint: v}, Silences: faults.NewSilences(now)},
		PVENode:  &collector.PVENodeSource{Members: v.membersFile, Guests: v.guestFiles, OfflineGuests: v.offlineGuestFiles, CephManager: v.managerEnabled, Processes: v.guestProcesses},
		Tasks:    e.tasks.Tasks,
		Failover: e.readFailover,
		Pager:    sent,
		Migrations: func(context.Context) (collector.Migrations, error) {
			return collector.Migrations{View: v.qemuView()}, nil
		},
	}
	sources.ShutdownSigns = v.shutdownSigns
	sources.Services = ownServices{v}
	if v.shape.watchesPorts {
		sources.Network = v.networkState
	}
	if v.shape.probesLinks {
		e.probes = collector.NewLinkMeter()
		sources.Links = e.probes
	}
	if v.shape.readsHardware {
		sources.Pools = v.localPools
		sources.Sensors = v.sensors
	}
	if o.equip != nil {
		if err := o.equip(e, &sources); err != nil {
			return nil, err
		}
	}
	if err := e.kept.Continue(&sources, now); err != nil {
		return nil, err
	}
	var specs []collector.Spec
	for _, s := range collector.Specs() {
		if s.Has != nil && s.Has(sources) {
			specs = append(specs, s)
		}
	}
	e.Exporter, err = collector.NewExporter(specs, sources, collector.Options{
		Clusters: collector.ScopeAll,
		Statuses: e.statuses(),
		Timeout:  10 * time.Second,
		Log:      log,
		Now:      func() time.Time { return v.wall.Now().Add(-v.shape.clockAhead) },
	})
	return e, err
}

func (e *exporter) statuses() map[string][]func() source.Status {
	all := map[string][]func() source.Status{}
	add := func(collector, name string, configured bool, up func() bool) {
		all[collector] = append(all[collector], func() source.Status {
			return source.Status{Name: name, Configured: configured, Up: configured && up(), Stuck: e.stuckFor(name)}
		})
	}
	add("corosync", "corosync", !e.standalone(), func() bool { return !e.self.corosyncOff })
	add("pve-node", "pmxcfs", true, func() bool { return e.self.serves(unitPmxcfs) })
	add("ha", "ha", true, func() bool { return e.self.serves(unitPmxcfs) })
	add("pve", "pve", true, func() bool { return e.self.apiAnswers() })
	add("ceph", "ceph", e.world.ceph != nil, func() bool { return e.world.ceph.answers && e.reachesCeph(e.self) })
	add("ceph", "ceph_mgr", e.world.ceph != nil, func() bool { return e.world.ceph.answers && e.world.ceph.mgrRuns && e.reachesCeph(e.self) })
	return all
}

// stuckFor returns the age of a call that does not return. Requests to the API and to Ceph end with a timeout.
func (e *exporter) stuckFor(name string) time.Duration {
	needs := map[string]unit{"corosync": unitCorosync, "pmxcfs": unitPmxcfs, "ha": unitPmxcfs}
	if age := e.now - e.self.brokenAt; e.self.hangs(needs[name]) && age >= source.StuckAfter {
		return age
	}
	return 0
}

func (e *exporter) readCeph(context.Context) (ceph.Snapshot, error) {
	if e.world.ceph == nil {
		return ceph.Snapshot{}, ceph.ErrNotConfigured
	}
	if !e.reachesCeph(e.self) {
		return ceph.Snapshot{}, &ceph.Error{Kind: ceph.ErrTimeout, Msg: "no monitor answers"}
	}
	s, err := e.world.ceph.snapshot()
	for name, check := range s.Mon.Status.Health.Checks {
		e.raised[name] = check.Severity
	}
	s.Mon.Cleared = map[string]string{}
	for name, severity := range e.raised {
		if _, is := s.Mon.Status.Health.Checks[name]; !is {
			s.Mon.Cleared[name] = severity
		}
	}
	return s, err
}

func (e *exporter) readHA(context.Context) (hawatch.View, error) {
	if !e.self.serves(unitPmxcfs) {
		return hawatch.View{Counts: e.tracker.Counts()}, errNoClusterFiles
	}
	return hawatch.View{HA: e.haStatus(), Counts: e.tracker.Counts()}, nil
}

// readFailover returns what the forecast needs. The real exporter reads it from the files of the cluster, and only with quorum.
func (e *exporter) readFailover(context.Context) (*pve.Failover, error) {
	if !e.self.serves(unitPmxcfs) {
		return nil, errNoClusterFiles
	}
	if !e.quorate() {
		return nil, nil
	}
	return e.failoverFiles(), nil
}

func (v viewpoint) failoverFiles() *pve.Failover {
	name, kind := v.guestStorage()
	f := &pve.Failover{FailoverConfig: pve.FailoverConfig{
		Resources: map[string]pve.HAResource{},
		Storages:  map[string]pve.Storage{name: {ID: name, Type: kind, Content: pve.List{"images", "rootdir"}}},
		Guests:    map[int]pve.GuestNeeds{},
		DisksOn:   map[pve.GuestID][]string{},
		Complete:  true,
	}}
	f.Nodes = map[string]pve.NodeOffer{}
	for _, g := range v.guests {
		f.DisksOn[pve.GuestID{Kind: g.kind, VMID: g.vmid}] = []string{name}
		if !g.ha {
			continue
		}
		f.Resources[g.haID] = pve.HAResource{SID: g.haID, State: g.haRequested, MaxRestart: known(1), MaxRelocate: known(1)}
		disk := pve.Need{Kind: pve.NeedVolume, Key: "scsi0", Name: fmt.Sprintf("%s:vm-%d-disk-0", name, g.vmid)}
		f.Guests[g.vmid] = pve.GuestNeeds{Node: g.node.name, Needs: []pve.Need{disk}}
		if v.hasFor(g, pinned) {
			rule := pve.HARule{Name: "only-here", Type: "node-affinity", Resources: pve.List{g.haID}, Nodes: pve.Weights{g.node.name: 0}}
			rule.Strict = pve.Bool{V: true, Known: true}
			f.Rules = append(f.Rules, rule)
		}
	}
	return f
}

// exporterAPI has the requests of a scrape. The others are for facts that the model does not have.
type exporterAPI struct {
	collector.PVEAPI
	viewpoint viewpoint
}

func (a exporterAPI) ClusterStatus(ctx context.Context) (pve.Members, error) {
	if !a.viewpoint.self.apiAnswers() {
		return pve.Members{}, errNoAnswer
	}
	return a.viewpoint.membersFile(ctx)
}

func (a exporterAPI) Resources(context.Context) ([]pve.Resource, error) {
	if !a.viewpoint.self.proxyAnswers() {
		return nil, errNoAnswer
	}
	return a.viewpoint.resources(), nil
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
