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
	"github.com/quorate/quorate/internal/source"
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
	// readTimeout limits the read of the values, and then that of the events.
	readTimeout = 5 * time.Second
	// localReadTimeout is the time that the local pager gets if the read from all pagers has failed.
	localReadTimeout = 3 * time.Second
)

// ErrNoPrometheus means that no Prometheus runs at the address.
var ErrNoPrometheus = errors.New("no Prometheus runs on this node")

// ErrLoading means that the events are still being read, and that there is no recent result.
var ErrLoading = errors.New("the pager has not answered yet")

// A Recent reads the last 24 hours for the status page. It is safe for concurrent use.
type Recent struct {
	Pager client.Pager
	// Cluster returns the pagers of all nodes, from which the events are read. If it is nil or returns none, only Pager is read.
	Cluster func(context.Context) ([]Source, error)
	// ClusterName selects the values of Latest if Pager monitors several clusters. It may be nil, or return "".
	ClusterName func(context.Context) string
	// MaxWait is how long after the start of a refresh Read stops waiting for it. With 0, Read waits until the refresh has ended.
	MaxWait time.Duration

	mu     sync.Mutex
	ready  chan struct{} // closed when Read need not wait for the running refresh; nil if none runs
	early  *Latest       // what the running refresh has read before the charts and events, which take much longer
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

// Read returns the last 24 hours. It keeps the result for a minute, or for 10 s while Prometheus starts. If a refresh takes longer than
// MaxWait, it goes on in the background, and Read returns the previous result unless that is outdated. Day.Latest does not wait for
// the events, and is also valid with an error.
func (r *Recent) Read(ctx context.Context) (Day, error) {
	if ready := r.refreshIfDue(ctx); ready != nil {
		<-ready
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	day, err := r.day, r.err
	if time.Since(r.readAt) > maxResultAge {
		day, err = Day{Latest: Latest{Loading: true}}, ErrLoading
	}
	if r.early != nil {
		day.Latest = *r.early
	}
	return day, err
}

// refreshIfDue starts a refresh if the result has expired and none runs. It returns r.ready.
func (r *Recent) refreshIfDue(ctx context.Context) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()

	isExpired := time.Since(r.readAt) > refreshInterval
	isRetryDue := r.isPrometheusStarting() && time.Since(r.readAt) > retryInterval
	isDue := isExpired || isRetryDue
	if isDue && r.ready == nil {
		r.ready = make(chan struct{})
		// All visitors of the page share the result, so the refresh must go on if the first visitor cancels the request.
		go r.refresh(context.WithoutCancel(ctx), r.ready)
	}
	return r.ready
}

// refresh reads a new result. It closes ready when it has stored that, or after MaxWait.
func (r *Recent) refresh(ctx context.Context, ready chan struct{}) {
	setReady := sync.OnceFunc(func() { close(ready) })
	defer setReady()
	if r.MaxWait > 0 {
		defer time.AfterFunc(r.MaxWait, setReady).Stop()
	}

	now := time.Now()
	day, err := source.Protect(func() (Day, error) { return r.read(ctx, now) })
	if errors.Is(err, syscall.ECONNREFUSED) {
		err = ErrNoPrometheus
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.day = day
	r.err = err
	r.readAt = now
	r.ready = nil
	r.early = nil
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
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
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
	local, err := Read(ctx, r.Pager, from, now)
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

// readValues reads the charts and the latest values from the local pager. If a query fails, it still returns the results of the others,
// together with the first error.
func (r *Recent) readValues(ctx context.Context, now time.Time) (Day, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	api, err := r.Pager.Unlimited()
	if err != nil {
		return Day{}, err
	}
	prometheus := newReader(api, now.Add(-recentPeriod), now)

	var clusterName string
	if r.ClusterName != nil {
		clusterName = r.ClusterName(ctx)
	}
	latest, latestErr := prometheus.latest(ctx, clusterName)
	r.mu.Lock()
	r.early = &latest
	r.mu.Unlock()

	charts, chartsErr := prometheus.charts(ctx)
	return Day{Latest: latest, Charts: charts}, cmp.Or(latestErr, chartsErr)
}
