package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/prom"
)

const (
	// recentPeriod is how far back a Recent reads.
	recentPeriod = 24 * time.Hour
	// refreshInterval is the time for which a Recent keeps its result.
	refreshInterval = time.Minute
	// maxResultAge is how long a result may be shown while its refresh is slow.
	maxResultAge = 2 * refreshInterval
	// retryInterval replaces refreshInterval while Prometheus starts. Other errors are not retried sooner, because they can mean that
	// Prometheus is overloaded.
	retryInterval = 10 * time.Second
	// alertsInterval and maxAlertsAge replace refreshInterval and maxResultAge for the alerts of the core.
	alertsInterval = 10 * time.Second
	maxAlertsAge   = 45 * time.Second
	// readTimeout limits the read of the values, and then that of the events.
	readTimeout = 5 * time.Second
	// ownReadTimeout replaces readTimeout for the user's own Prometheus, which can be busy, and has no other pager to fall back on.
	ownReadTimeout = 30 * time.Second
	// localReadTimeout is the time that the local pager gets if the read from all pagers has failed.
	localReadTimeout = 3 * time.Second
)

// ErrNoPrometheus means that no Prometheus runs at the address.
var ErrNoPrometheus = errors.New("no Prometheus runs on this node")

// ErrLoading means that a read is still running, and that there is no recent result.
var ErrLoading = errors.New("the pager has not answered yet")

// A Recent reads the past for the status page, and keeps it for a short time. It is safe for concurrent use.
type Recent struct {
	Pager prom.Client
	// ExporterID is set if Pager is the user's own Prometheus, which can have other clusters, and the core. See prom.Client.WithClusterOf.
	ExporterID uint32
	// HasOnlyToken is true if the exporter is not on a node. It then has no use for the full set.
	HasOnlyToken bool
	// Cluster returns the pagers of all nodes, from which the events are read. If it is nil or returns none, only Pager is read.
	Cluster func(context.Context) ([]Source, error)
	// ClusterName selects the values of Latest if Pager monitors several clusters. It may be nil, or return "".
	ClusterName func(context.Context) string
	// MaxWait is how long after the start of a refresh Read stops waiting for it. With 0, Read waits until the refresh has ended.
	MaxWait time.Duration

	day    Refresher[Day]
	alerts Refresher[[]cluster.Alert]
	early  atomic.Pointer[earlyLatest]
	growth Refresher[Latest]

	charts refreshers[Charts]
	pasts  refreshers[Past]
	months refreshers[Availability]
}

// An earlyLatest is what a refresh has read before the events, which take much longer.
type earlyLatest struct {
	Latest
	at time.Time
}

// A Day is what Prometheus knows about the last 24 hours.
type Day struct {
	Events   []Event
	Note     string // says why events or values can be missing
	OnlyCore bool   // Prometheus has the core, so CoreNote applies, and Latest has only forecasts
	Latest   Latest

	CoreAlerts *CoreAlerts // nil unless Prometheus is the user's own
}

// CoreAlerts are the pending and firing alerts of the core. The verdict does not read them: the exporter has judged their faults itself.
type CoreAlerts struct {
	All []cluster.Alert
	Err error // ErrLoading also if Prometheus has the full set, whose alerts a prom.Finder reads

	HasSuppressions bool // a reader has added from Alertmanager which of them are silenced or inhibited
}

// Read returns the last 24 hours. It keeps the result for a minute, and the alerts and the result of a Prometheus that starts for 10 s. If
// a refresh takes longer than MaxWait, it goes on in the background, and Read returns the previous result unless that is outdated.
// Day.Latest and Day.CoreAlerts do not wait for the events, and are also valid with an error.
func (r *Recent) Read(ctx context.Context) (Day, error) {
	interval := refreshInterval
	if _, err := r.day.Result(maxResultAge); isStarting(err) {
		interval = retryInterval
	}
	awaitDay := r.day.Refresh(ctx, interval, r.MaxWait, r.read)

	var alerts *CoreAlerts
	if r.ExporterID != 0 {
		awaitAlerts := r.alerts.Refresh(ctx, alertsInterval, r.MaxWait, r.readCoreAlerts)
		awaitAlerts()
		alerts = &CoreAlerts{}
		alerts.All, alerts.Err = r.alerts.Result(maxAlertsAge)
	}
	awaitDay()

	day, err := r.day.Result(maxResultAge)
	day.CoreAlerts = alerts
	day.Latest.Loading = errors.Is(err, ErrLoading) && !r.HasOnlyToken
	if early := r.early.Load(); early != nil && time.Since(early.at) <= maxResultAge {
		day.Latest = early.Latest
	}
	return day, err
}

// isStarting reports whether a read failed because Prometheus did not run, or because it or the exporter had only just started.
func isStarting(err error) bool {
	starting := []error{ErrNoPrometheus, syscall.ECONNREFUSED, errNoRules, prom.ErrNotScraped}
	return slices.ContainsFunc(starting, func(one error) bool { return errors.Is(err, one) })
}

// ownCluster returns r.Pager, limited to the cluster of this exporter if it is the user's own Prometheus.
func (r *Recent) ownCluster(ctx context.Context) (_ prom.Client, onlyCore bool, _ error) {
	if r.ExporterID == 0 {
		return r.Pager, false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	own, err := r.Pager.WithClusterOf(ctx, r.ExporterID)
	isNotScraped := errors.Is(err, prom.ErrNotScraped)
	if r.HasOnlyToken || err != nil && !isNotScraped {
		return own, r.HasOnlyToken, err
	}

	// The full set has the data of the other nodes, also if this one is not scraped.
	recorded, recordedErr := own.Query(ctx, "group(quorate:instance_node)", time.Time{})
	if recordedErr != nil || len(recorded) > 0 {
		return own, false, recordedErr
	}
	return own, true, err
}

func (r *Recent) readCoreAlerts(ctx context.Context, _ time.Time) ([]cluster.Alert, error) {
	own, onlyCore, err := r.ownCluster(ctx)
	if err != nil || !onlyCore {
		return nil, cmp.Or(err, ErrLoading)
	}
	return own.CoreAlerts(ctx)
}

func (r *Recent) timeout() time.Duration {
	if r.ExporterID != 0 {
		return ownReadTimeout
	}
	return readTimeout
}

func (r *Recent) read(ctx context.Context, now time.Time) (Day, error) {
	own, onlyCore, err := r.ownCluster(ctx)
	if err != nil {
		r.early.Store(nil)
		return Day{}, err
	}

	d, valuesErr := r.readValues(ctx, own, onlyCore, now)
	d.Events, d.Note, err = r.readEvents(ctx, own, onlyCore, now)

	// A node without a pager has no values, which needs no note. It can still get the events from the other nodes.
	noPager := errors.Is(valuesErr, syscall.ECONNREFUSED)
	if r.ExporterID == 0 && err != nil && (noPager || errors.Is(err, syscall.ECONNREFUSED)) {
		return d, ErrNoPrometheus
	}
	if valuesErr != nil && !noPager {
		d.Note = strings.TrimSpace(d.Note + " Some values of this page are missing: " + valuesErr.Error() + ".")
	}
	return d, err
}

// readEvents reads the events from all pagers. If that fails or there are no others, it reads only the local pager. The note tells the user
// why events can be missing.
func (r *Recent) readEvents(ctx context.Context, own prom.Client, onlyCore bool, now time.Time) (events []Event, note string, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout())
	defer cancel()

	from := now.Add(-recentPeriod)
	report, err := r.readCluster(ctx, from, now)
	if report != nil {
		return report.Events, report.Note(), nil
	}
	if err != nil {
		note = "Only the pager of this node was read: " + err.Error() + ". `quorate history` reads all pagers."
	}

	// The failed attempt can have used up the time, so the local pager gets some more.
	if deadline, _ := ctx.Deadline(); err != nil && time.Until(deadline) < localReadTimeout {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), localReadTimeout)
		defer cancel()
	}
	local, err := Read(ctx, own, from, now)
	local.HasCore = local.HasCore && !onlyCore // Day.OnlyCore says that
	return local.Events, strings.TrimSpace(note + " " + local.Note()), err
}

// readCluster reads the events from all pagers. The result is nil if there are no other nodes.
func (r *Recent) readCluster(ctx context.Context, from, to time.Time) (*Report, error) {
	if r.Cluster == nil {
		return nil, nil
	}
	sources, err := r.Cluster(ctx)
	if err != nil || len(sources) == 0 {
		return nil, err
	}
	report, err := ReadAll(ctx, sources, from, to)
	if err != nil {
		return nil, err
	}
	return &report, nil
}

// readValues reads the latest values from the local pager. If a query fails, it still returns the results of the others,
// together with the first error.
func (r *Recent) readValues(ctx context.Context, own prom.Client, onlyCore bool, now time.Time) (Day, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout())
	defer cancel()

	d := Day{OnlyCore: onlyCore}
	var latestErr error
	if !onlyCore { // the queries would have empty results, which mean that there is no fault
		d.Latest, latestErr = r.readLatest(ctx, now)
	}

	var err error
	d.Latest, err = r.readGrowth(ctx, own, onlyCore, d.Latest)
	r.early.Store(&earlyLatest{d.Latest, now})
	return d, cmp.Or(latestErr, err)
}

func (r *Recent) readLatest(ctx context.Context, now time.Time) (Latest, error) {
	api, err := r.Pager.Unlimited()
	if err != nil {
		return Latest{}, err
	}

	var clusterName string
	if r.ClusterName != nil {
		clusterName = r.ClusterName(ctx)
	}
	return newReader(api, now.Add(-recentPeriod), now).latest(ctx, clusterName)
}
