package history

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	// recentPeriod is how far back a Recent reads.
	recentPeriod = 24 * time.Hour
	// refreshInterval is the time for which a Recent keeps its result.
	refreshInterval = time.Minute
	// retryInterval replaces refreshInterval while Prometheus starts. Other errors are not retried sooner, because they can mean that
	// Prometheus is overloaded.
	retryInterval = 10 * time.Second
	// readTimeout limits one read.
	readTimeout = 5 * time.Second
	// localReadTimeout is the time that the local pager gets if the read from all pagers has failed. Together with readTimeout, it stays
	// below the 10 s that the status page may take.
	localReadTimeout = 3 * time.Second
)

// ErrNoPrometheus means that no Prometheus runs at the address.
var ErrNoPrometheus = errors.New("no Prometheus runs on this node")

// A Recent reads the last 24 hours for the status page. It is safe for concurrent use.
type Recent struct {
	Pager client.Pager
	// Cluster returns the pagers of all nodes, from which the events are read. If it is nil or returns none, only Pager is read.
	Cluster func(context.Context) ([]Source, error)

	mu     sync.Mutex
	readAt time.Time
	day    Day
	err    error
}

// A Day is what Prometheus knows about the last 24 hours.
type Day struct {
	Events []Event
	Note   string // says why events or values can be missing
	Charts []Chart
	Latest Latest
}

// Read returns the last 24 hours. It keeps the result for a minute, or for 10 s while Prometheus starts.
func (r *Recent) Read(ctx context.Context) (Day, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	isExpired := now.Sub(r.readAt) > refreshInterval
	isRetryDue := r.isPrometheusStarting() && now.Sub(r.readAt) > retryInterval
	if isExpired || isRetryDue {
		// All visitors of the page share the result, so the read must go on if the first visitor cancels the request.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
		defer cancel()
		r.day, r.err = r.read(ctx, now)
		if errors.Is(r.err, syscall.ECONNREFUSED) {
			r.err = ErrNoPrometheus
		}
		r.readAt = now
	}
	return r.day, r.err
}

// isPrometheusStarting reports whether the last read failed because Prometheus did not run, or had only just started.
func (r *Recent) isPrometheusStarting() bool {
	return errors.Is(r.err, ErrNoPrometheus) || errors.Is(r.err, errNoRules)
}

func (r *Recent) read(ctx context.Context, now time.Time) (Day, error) {
	d, valuesErr := r.readValues(ctx, now)
	var err error
	d.Events, d.Note, err = r.readEvents(ctx, now)

	// A node without a pager has no values or charts, which needs no note. It can still get the events from the other nodes.
	noPager := errors.Is(valuesErr, syscall.ECONNREFUSED)
	if err != nil && noPager {
		return d, valuesErr
	}
	if valuesErr != nil && !noPager {
		d.Note = strings.TrimSpace(d.Note + " Some values or charts of this page are missing: " + valuesErr.Error() + ".")
	}
	return d, err
}

// readEvents reads the events from all pagers. If that fails or there are no others, it reads only the local pager. The note tells the user
// why events can be missing.
func (r *Recent) readEvents(ctx context.Context, now time.Time) (events []Event, note string, err error) {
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
	events, err = Read(ctx, r.Pager, from, now)
	return events, note, err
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

// readValues reads the charts and the latest values from the local pager. If a query fails, it still returns the results of the others,
// together with the first error.
func (r *Recent) readValues(ctx context.Context, now time.Time) (Day, error) {
	api, err := r.Pager.Unlimited()
	if err != nil {
		return Day{}, err
	}
	prometheus := newReader(api, now.Add(-recentPeriod), now)
	latest, latestErr := prometheus.latest(ctx)
	charts, chartsErr := prometheus.charts(ctx)
	return Day{Latest: latest, Charts: charts}, cmp.Or(latestErr, chartsErr)
}

// Latest has current values that the exporter of a single node does not know, and that the status page therefore takes from Prometheus. A
// map is nil if its query failed.
type Latest struct {
	Temperature map[string]float64 // °C of the hottest sensor, by node
	Updates     map[string]float64 // packages with an update, by node
	Backup      map[string]float64 // Unix time at which the last backup of a guest ended, by guest ID
	Full        map[string]float64 // seconds until a storage is full, by NODE/STORAGE; /STORAGE for a shared one

	BackupFailed map[string]float64     // 1 if a failed task has left a guest without a backup, by guest ID
	Replication  map[string]Replication // by the ID of the job
}

// latest reads the values of Latest at the end of the period. After a failed query it goes on, and returns the first error.
func (r reader) latest(ctx context.Context) (l Latest, failed error) {
	const byNode = ` * on (cluster, instance) group_left (node) quorate:instance_node)`
	const backup = `max by (id) (` + metricname.GuestBackupTimestamp + `)`
	for _, one := range []struct {
		to   *map[string]float64
		expr string
	}{
		{&l.Temperature, `max by (node) (` + metricname.NodeHwmonTempCelsius + byNode},
		{&l.Updates, `max by (node) (` + metricname.UpdatesPending + byNode},
		// Leave out a backup that is older than its guest: it belongs to an earlier guest with the same ID.
		{&l.Backup, backup + ` unless (` + backup + ` < max by (id) (quorate:guest_created_timestamp_seconds:max))`},
		{&l.BackupFailed, `max by (id) (` + metricname.GuestBackupFailed + `)`},
		{&l.Full, `min by (node, storage) (quorate:storage_full:seconds) < 365 * 86400`},
	} {
		v, err := r.vector(ctx, one.expr, r.to)
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}

		*one.to = map[string]float64{}
		for _, s := range v {
			key := string(s.Metric["id"] + s.Metric["node"]) // each query has at most one of these two labels
			if storage := s.Metric["storage"]; storage != "" {
				key += "/" + string(storage)
			}
			(*one.to)[key] = float64(s.Value)
		}
	}

	jobs, err := r.replications(ctx)
	l.Replication = jobs
	return l, cmp.Or(failed, err)
}
