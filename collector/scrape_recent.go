package collector

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

// maxScrapeAge is how long a scrape counts as recent. It is a little above the usual scrape interval.
const maxScrapeAge = 20 * time.Second

// lastScrapes has the last gathered scrapes that describe the cluster.
type lastScrapes struct {
	cluster atomic.Pointer[Scrape] // can lack the collector ceph, for which Prometheus can have a separate job
	ceph    atomic.Pointer[Scrape] // of that job
}

// keep remembers a gathered scrape for RecentState and for the last answer. The scrape must not change afterwards.
func (s *Scrape) keep(f MetricSet) {
	e := s.exporter
	s.gatheredAt = e.opts.Now()

	hasCluster := s.hasAllButCeph()
	if hasCluster && s.metrics.remote != nil {
		e.sources.LastAnswers.observe(s, f)
	}

	switch {
	case s.wasCutShort: // a daemon that is only slow would look dead
	case hasCluster:
		e.last.cluster.Store(s)
	case slices.Equal(s.filter.Collect, []string{"ceph"}):
		e.last.ceph.Store(s)
	}
}

// hasAllButCeph reports whether the scrape has each collector of ClusterFilter. It may lack ceph.
func (s *Scrape) hasAllButCeph() bool {
	wanted := s.exporter.ClusterFilter()
	return !slices.ContainsFunc(s.exporter.runners, func(r *runner) bool {
		return r.Name != "ceph" && wanted.selects(r.Name) && !s.filter.selects(r.Name)
	})
}

// isRecent reports whether a scrape exists and is recent. It also asks the wall clock, because the monotonic one stands still while the
// machine is suspended.
func (s *Scrape) isRecent() bool {
	if s == nil {
		return false
	}
	now := s.exporter.opts.Now()
	return now.Sub(s.gatheredAt).Abs() < maxScrapeAge && now.Round(0).Sub(s.gatheredAt).Abs() < maxScrapeAge
}

// RecentState returns the state of the cluster and the metrics of the last scrape. It scrapes only if that is not recent. now is the
// caller's clock; the time of the state is that of the scrape.
func (e *Exporter) RecentState(ctx context.Context, now func() time.Time) (cluster.State, MetricSet) {
	s := e.recentOrNew(ctx, e.last.cluster.Load(), e.ClusterFilter())
	if slices.Contains(e.Names(), "ceph") && !s.filter.selects("ceph") {
		s = s.withCeph(e.recentOrNew(ctx, e.last.ceph.Load(), Filter{Collect: []string{"ceph"}}))
	}
	return s.stateAt(now().Add(-e.opts.Now().Sub(s.gatheredAt)))
}

func (e *Exporter) recentOrNew(ctx context.Context, last *Scrape, f Filter) *Scrape {
	if last.isRecent() {
		return last
	}
	s := e.Scrape(ctx, f)
	s.gather(demand{})
	return s
}

// withCeph returns a copy of a gathered scrape that also has the results of a gathered scrape of Ceph.
func (s *Scrape) withCeph(ceph *Scrape) *Scrape {
	both := *s
	both.filter = s.exporter.ClusterFilter()
	both.Errors = maps.Clone(s.Errors)
	maps.Copy(both.Errors, ceph.Errors)

	both.metrics = Metrics{}
	both.conclusions = Metrics{}
	for _, part := range []*Scrape{s, ceph} {
		both.metrics.merge(part.metrics)
		both.conclusions.merge(part.conclusions)
	}
	return &both
}

// stateAt is State for a scrape that was gathered before. The fault tracker does not see the scrape again. It builds the series anew,
// because a Reduction has removed some of those that were sent.
func (s *Scrape) stateAt(at time.Time) (cluster.State, MetricSet) {
	var all Metrics
	all.merge(s.metrics)
	all.merge(s.conclusions)
	families, _ := all.Gather() // the first gather has logged the series that are dropped

	facts := NewMetricSet(families)
	state, _ := s.assembleState(facts, at, forVerdict)
	return state, facts
}
