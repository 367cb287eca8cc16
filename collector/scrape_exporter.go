package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A ClusterScope selects the nodes that export metrics of the whole cluster.
type ClusterScope string

// The values of ClusterScope.
const (
	ScopeAll    ClusterScope = "all"    // every node
	ScopeLeader ClusterScope = "leader" // the online node with the lowest ID, if there is quorum
	ScopeNone   ClusterScope = "none"   // no node
)

// Options has the settings of an Exporter.
type Options struct {
	Clusters ClusterScope
	Statuses map[string][]func() source.Status // by collector: functions that return the status of its sources
	Timeout  time.Duration                     // time limit for each collector
	Log      *slog.Logger
	Now      func() time.Time // the clock; default time.Now
}

// An Exporter runs collectors. It is safe for concurrent use.
type Exporter struct {
	opts        Options
	runners     []*runner
	sources     Sources
	droppedLog  *source.ChangeLog
	ceph        atomic.Pointer[seenCeph]           // from the last scrape that included Ceph
	cephAnswer  atomic.Pointer[seenCeph]           // from the last scrape in which Ceph answered
	failover    atomic.Pointer[pve.Failover]       // from the last scrape that had it, which needs quorum
	guests      atomic.Pointer[[]cluster.LastSeen] // the guests that the fault tracker knew after the last scrape
	ring        atomic.Pointer[ring]               // the corosync membership from the last scrape that read it
	clusterName atomic.Pointer[string]             // from the last scrape that had it
	last        lastScrapes
	states      seenStates
	judge       *CoreMetrics
	writes      faults.WriteWatch
	pastFaults  PastFaults
	decisions   decisionLog

	replicationFaults, backupFaults *recentFaults
	missingBackups, corruptBackups  *recentFaults
}

// NewExporter returns an Exporter for the collectors in specs. It returns an error if src lacks the source of one of them.
func NewExporter(specs []Spec, src Sources, o Options) (*Exporter, error) {
	changes := func(log *slog.Logger) *source.ChangeLog {
		return source.NewChangeLog(log, "collector fails", "collector works again")
	}
	if o.Now == nil {
		o.Now = time.Now
	}

	if src.Open == nil {
		src.Open = faults.NewOpen(o.Now)
	}
	if src.Selections == nil {
		src.Selections = &watch.Selections{}
	}
	if src.Owners == nil {
		src.Owners = &Owners{}
	}
	if src.LastAnswers == nil {
		src.LastAnswers = &LastAnswers{}
	}

	e := &Exporter{opts: o, sources: src, droppedLog: changes(o.Log), judge: NewCoreMetrics(o.Now())}
	e.decisions.log = o.Log
	e.replicationFaults = newRecentFaults(src.Open, faults.FailedReplication)
	e.backupFaults = newRecentFaults(src.Open, faults.OverdueBackup)
	e.missingBackups = newRecentFaults(src.Open, faults.MissingBackup)
	e.corruptBackups = newRecentFaults(src.Open, faults.CorruptBackup)
	for _, s := range specs {
		if s.Scope == Cluster && o.Clusters == ScopeNone {
			continue
		}
		collect, err := s.New(src)
		if err != nil {
			return nil, fmt.Errorf("collector %s: %w; or switch it off with --no-collector.%s", s.Name, err, s.Name)
		}
		e.runners = append(e.runners, &runner{
			Spec:    s,
			collect: collect,
			timeout: o.Timeout,
			now:     o.Now,
			changes: changes(o.Log.With("collector", s.Name)),
		})
	}
	return e, nil
}

// Names returns the sorted names of the collectors that are on.
func (e *Exporter) Names() []string {
	var names []string
	for _, r := range e.runners {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return names
}

// A Filter selects collectors by the URL parameters collect[] and exclude[]. The zero value selects all.
type Filter struct{ Collect, Exclude []string }

func (f Filter) selects(name string) bool {
	included := len(f.Collect) == 0 || slices.Contains(f.Collect, name)
	return included && !slices.Contains(f.Exclude, name)
}

// Check returns an error if a filter names a collector that is unknown or off. Excluding a collector that is off is allowed, so that one
// configuration of Prometheus works for all nodes.
func (e *Exporter) Check(f Filter) error {
	if len(f.Collect) > 0 && len(f.Exclude) > 0 {
		return errors.New("collect[] and exclude[] cannot be combined")
	}
	names := e.Names()
	for _, name := range slices.Concat(f.Collect, f.Exclude) {
		if slices.Contains(names, name) {
			continue
		}
		exists := slices.ContainsFunc(Specs(), func(s Spec) bool { return s.Name == name })
		// The collector is not on. That is allowed only if it exists and the filter excludes it.
		if !exists || !slices.Contains(f.Exclude, name) {
			return fmt.Errorf("collector %q is unknown or off; these are on: %s", name, strings.Join(names, ", "))
		}
	}
	return nil
}

// A Scrape is the result of one run of the collectors.
type Scrape struct {
	Errors   map[string]error // by collector
	metrics  Metrics
	exporter *Exporter
	filter   Filter

	wasCutShort bool // a collector has reached a time limit that was shorter than its own

	// The next fields are set when the scrape is gathered.
	gatheredAt  time.Time
	faults      faults.TrackerResult
	inside      guestwatch.View
	conclusions Metrics             // the derived and the judged metrics
	quorumAt    time.Time           // see cluster.State
	lastAnswer  *cluster.LastAnswer // see cluster.State
	onFullPool  []pve.Guest         // see verdict.GuestsThatMayUseFullPool
}

// Scrape runs the selected collectors at the same time, and returns when all have ended.
func (e *Exporter) Scrape(ctx context.Context, f Filter) *Scrape {
	isLeader := sync.OnceValue(func() bool { return e.opts.Clusters != ScopeLeader || e.isLeader(ctx) })
	results := make([]*result, len(e.runners))
	var wg sync.WaitGroup
	for i, r := range e.runners {
		if f.selects(r.Name) {
			wg.Go(func() {
				if r.Scope == Node || isLeader() {
					results[i] = r.run(ctx)
				}
			})
		}
	}
	wg.Wait()

	s := &Scrape{Errors: map[string]error{}, exporter: e, filter: f}
	for i, r := range e.runners {
		res := results[i]
		if res == nil {
			continue
		}
		if res.err != nil {
			s.Errors[r.Name] = res.err
		}
		s.wasCutShort = s.wasCutShort || res.wasCutShort

		s.metrics.merge(res.metrics)
		if r.Name == "corosync" {
			e.noteRing(res.metrics.ring)
		}
		s.metrics.Add(collectorSuccess, boolean(res.err == nil), r.Name)
		s.metrics.Add(collectorDuration, res.took.Seconds(), r.Name)
		for _, readStatus := range e.opts.Statuses[r.Name] {
			status := readStatus()
			s.metrics.addStatus(status)
			if r.Name == "corosync" {
				s.metrics.addHungCorosync(res.err, status)
			}
		}
	}
	return s
}

// isLeader reports whether this node exports the cluster-wide metrics under ScopeLeader: it is standalone, or it has quorum and the lowest
// ID of the online nodes.
func (e *Exporter) isLeader(ctx context.Context) bool {
	if e.sources.Corosync == nil {
		return false
	}
	q, err := e.sources.Corosync(ctx)
	if err != nil {
		return false
	}
	if q.Standalone {
		return true
	}

	for _, m := range q.Members {
		if m.Up && m.ID < q.SelfID {
			return false
		}
	}
	return q.Quorate
}

// Gather implements prometheus.Gatherer. It never fails: metrics that cannot be exported are omitted and logged.
func (s *Scrape) Gather() ([]*dto.MetricFamily, error) {
	return s.reduce(Reduction{}, nil, demand{}), nil
}

// gather returns the metrics of the collectors and the derived metrics. It logs the series that it has to drop.
func (s *Scrape) gather(d demand) []*dto.MetricFamily {
	families, err := s.metrics.gather(d)
	derived := s.derived(NewMetricSet(families), d)
	if len(derived.families) > 0 {
		more, _ := derived.Gather()
		families = append(families, more...) // not sorted by name; the HTTP server sorts the families
	}
	judged := s.judged(NewMetricSet(families))
	more, _ := judged.Gather() // its labels are from series that were checked
	families = append(families, more...)

	s.conclusions.merge(derived)
	s.conclusions.merge(judged)
	s.keep(NewMetricSet(families))
	if notify := s.exporter.sources.AfterScrape; notify != nil {
		notify()
	}

	if err != nil {
		err = droppedError{err}
	}
	s.exporter.droppedLog.Report(err)
	return families
}

// seenCeph is the state of Ceph in the last scrape that included it.
type seenCeph struct {
	ceph *cluster.Ceph
	at   time.Time
}

// maxCephAge is how long the state of Ceph from one scrape is used in later scrapes. The forecast needs that state, but its own scrape
// usually lacks it, because Prometheus scrapes Ceph in a separate job.
const maxCephAge = 2 * time.Minute

// noteCephAnswer remembers c if Ceph has answered. Otherwise it sets c.LastAnswer to the last answer, if that is newer than maxCephAge. c
// may be nil.
func (e *Exporter) noteCephAnswer(c *cluster.Ceph, now time.Time) {
	if c.Runs() {
		e.cephAnswer.Store(&seenCeph{c, now})
		return
	}
	if last := e.cephAnswer.Load(); c != nil && last != nil && now.Sub(last.at) < maxCephAge {
		c.LastAnswer = last.ceph
		c.AnsweredAt = last.at
	}
}

// State returns the state of the cluster, including what the exporter remembers from earlier scrapes, and the metrics of this scrape. Call
// either State or Gather on a scrape, not both: each passes the scrape to the fault tracker, which would then see it twice.
func (s *Scrape) State(at time.Time) (cluster.State, MetricSet) {
	facts := NewMetricSet(s.gather(demand{}))
	state, _ := s.assembleState(facts, at, forVerdict)
	return state, facts
}

// derived returns the metrics that are computed from those of several collectors: the faults, quorate_node_loss_tolerated and the failover
// forecast of each guest. It also passes the scrape to the fault tracker.
func (s *Scrape) derived(f MetricSet, d demand) (m Metrics) {
	e := s.exporter
	hasCorosync := slices.Contains(e.Names(), "corosync")
	hasFaults := slices.Contains(e.Names(), "faults")
	if !hasCorosync && !hasFaults && s.metrics.remote == nil {
		return m
	}

	state, corrected := s.assembleState(f, e.opts.Now(), forMetrics)
	if hasFaults {
		s.observeParts(f, state)
	}
	if hasFaults && s.filter.selects("faults") {
		s.observeFaults(&m, f, state)
		m.addProcesses(corrected, s.faults.Guests)
		state = s.withLastSeen(state)
		withSpares := s.addSpareNodes(&m, f, state)
		s.addGuestsOffWithNode(&m, state)
		s.addAffectedGuests(&m, state)
		m.addStorageFaults(state, s.metrics.silent)
		s.addFailedReplications(&m, state)
		s.addOverdueBackups(&m, state)
		s.addStoredBackups(&m, state)
		m.addHeadroom(state)
		s.addInside(&m, f, state)
		s.addLoadsAndClocks(&m, state)
		m.addGuestsNotBackedUp(withSpares)
		e.guests.Store(new(s.faults.Guests))
	}

	// If other nodes export the cluster-wide metrics, they also export the forecast, so skip it here. It is still needed if a guest depends
	// on a path or a device, because only this exporter can check those on this node.
	if d.noCopies && !forecast.MayNeedLocalRead(state) {
		return m
	}
	switch {
	case state.Remote && s.hasCollector("ha"):
		s.addRemoteErrors(&state, f)
		m.addLosses(state)
	case !state.Remote && s.hasCollector("corosync"):
		m.addLosses(state)
	}
	return m
}

// recentCeph returns the state of Ceph for the derived metrics. If this scrape includes the collector ceph, it returns the argument
// scraped, and keeps it for later scrapes. Otherwise it returns the state that an earlier scrape has kept, or nil if that is older than
// maxCephAge.
func (s *Scrape) recentCeph(scraped *cluster.Ceph, now time.Time) *cluster.Ceph {
	e := s.exporter
	if s.filter.selects("ceph") {
		e.noteCephAnswer(scraped, now)
		e.ceph.Store(&seenCeph{scraped, now})
		return scraped
	}
	if seen := e.ceph.Load(); seen != nil && now.Sub(seen.at) < maxCephAge {
		return seen.ceph
	}
	return nil
}

// LastSeen returns the name and the status that each guest last had in a scrape. The caller must not change the result.
func (e *Exporter) LastSeen() []cluster.LastSeen {
	if all := e.guests.Load(); all != nil {
		return *all
	}
	return nil
}

// A droppedError means that metrics are missing in a response.
type droppedError struct{ error }

func (e droppedError) Error() string { return "series dropped: " + e.error.Error() }

func (droppedError) Reason() string { return "invalid_series" }

// A runner runs one collector with a time limit, and reuses its last result for a short time.
type runner struct {
	Spec
	collect Collector
	timeout time.Duration
	now     func() time.Time
	changes *source.ChangeLog
	recent  atomic.Pointer[result] // the last result without an error
}

type result struct {
	metrics Metrics
	err     error
	ended   time.Time
	took    time.Duration

	wasCutShort bool // see Scrape
}

const (
	// minInterval is the shortest time for which a result is reused. It protects the daemons from clients that scrape without a pause.
	minInterval = 100 * time.Millisecond
	// responseReserve is subtracted from the time limit of a scrape, to leave time for writing the response.
	responseReserve = 100 * time.Millisecond
)

func (r *runner) run(ctx context.Context) *result {
	if recent := r.recent.Load(); recent != nil && r.now().Sub(recent.ended) < minInterval {
		return recent
	}
	r.recent.Store(nil) // let the old result be freed while the new one is built

	timeout := r.timeout
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end)-responseReserve)
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	res := &result{}
	began := r.now()
	_, res.err = source.Protect(func() (any, error) { return nil, r.collect(limited, &res.metrics) })
	res.ended = r.now()
	res.took = res.ended.Sub(began)

	// A timeout is logged only if the collector had its full time. If the client has set a shorter limit or has disconnected, the timeout
	// does not show a fault of the daemon.
	hadFullTime := timeout == r.timeout && ctx.Err() == nil
	res.wasCutShort = res.err != nil && limited.Err() != nil && !hadFullTime
	if source.Reason(res.err) != "timeout" || hadFullTime {
		r.changes.Report(res.err)
	}
	if res.err == nil {
		r.recent.Store(res)
	}
	return res
}

var (
	collectorSuccess = NewGauge(metricname.ScrapeCollectorSuccess,
		"1 if the collector finished in time and without an error, else 0.", "collector")
	collectorDuration = NewGauge("quorate_scrape_collector_duration_seconds",
		"Duration of the collector in this scrape.", "collector")
	sourceUp = NewGauge(metricname.SourceUp,
		"1 if the source answered the last request, else 0. Present on every machine that has the source.", "source")
	sourceStuck = NewGauge("quorate_source_stuck_seconds",
		"Age of a call to the source that has not returned, 0 if there is none.", "source")
	sourceRequests = newCounter("quorate_source_requests_total",
		"Requests to the source.", "source")
	sourceErrors = newCounter("quorate_source_request_errors_total",
		"Failed requests to the source, by reason. Reason stuck: the request was not made, because an earlier one has not returned.", "source", "reason")
	sourceLoginFailed = NewGauge("quorate_source_login_failed",
		"1 if the source is down because the exporter has no working key, ceph.conf or librados, else 0. For the source ceph, and for corosync only while one of its libraries cannot be loaded.", "source")
	nodeLossTolerated = NewGauge("quorate_node_loss_tolerated",
		"1 if the cluster continues to work if the node fails now: it keeps quorum, data in Ceph stays available, and each HA guest starts on another node, unless its risk is accepted. Else 0. Only for online nodes. Absent if unknown.", "node")
)

// SelfFamilies returns the metrics that the Exporter adds to those of the collectors.
func SelfFamilies() []*Family {
	own := []*Family{collectorSuccess, collectorDuration, sourceUp, sourceStuck, sourceRequests, sourceErrors, sourceLoginFailed, nodeLossTolerated, copiesOmitted}
	return slices.Concat(own, coreFamilies(), []*Family{
		alertValue, alertLimit, alertFault, alertExcused, alertsFileMistake, alertsFileRuleKey, guestHit, guestOwner,
	})
}

// addStatus adds the quorate_source_* metrics of a source. It adds nothing for a source that this machine does not have, because
// quorate_source_up would be 0, as for a source that is down.
func (m *Metrics) addStatus(s source.Status) {
	if !s.Configured {
		return
	}
	m.Add(sourceUp, boolean(s.Up), s.Name)
	m.Add(sourceStuck, s.Stuck.Seconds(), s.Name)
	m.Add(sourceRequests, float64(s.Requests), s.Name)
	for reason, n := range s.Errors {
		m.Add(sourceErrors, float64(n), s.Name, reason)
	}
	if s.Name == "ceph" {
		m.Add(sourceLoginFailed, boolean(!s.Up && ceph.Kind(s.LastReason).IsLogin()), s.Name)
	}
	if s.Name == "corosync" && !s.Up && s.LastReason == corosync.ErrNoLibrary.Reason() {
		m.Add(sourceLoginFailed, 1, s.Name)
	}
}
