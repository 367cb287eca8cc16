package chaos

import (
	"context"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// A target is a host as one Prometheus scrapes it, with the jobs proxmox and ceph.
type target struct {
	*host
	own      bool // Prometheus runs on this host
	outside  bool // it runs on no node
	jobs     []scrapeJob
	phase    time.Duration
	interval time.Duration
	series   map[string]*series // nil for one that Prometheus drops
	last     []*series
	version  int  // of the world at the last scrape
	settled  bool // the last scrape brought only expected samples
	key      []byte

	conditions           []hawatch.Condition // at the last scrape; they also change while the world does not
	changedAt, scrapedAt time.Duration       // the last times
	trackerChanges       uint64              // at the last scrape
	forgetsAt            []time.Duration     // after these times, the tracker can drop an outage that is over

	differedAt time.Duration // the last scrape with an unexpected sample
	judgeWaits bool          // a judgement of the last scrape can change only because time passes
}

// trackerIsDue returns whether the facts of the tracker can have changed only because time has passed.
func (t *target) trackerIsDue() bool {
	if t.exporter != nil && t.exporter.faults.FailuresAreDue(t.wall.Now().Add(-t.shape.clockAhead)) {
		return true
	}
	if slices.ContainsFunc(t.forgetsAt, func(at time.Duration) bool { return t.scrapedAt <= at && at < t.now }) {
		return true
	}
	return slices.ContainsFunc([]time.Duration{45 * time.Second, 75 * time.Second, 5 * time.Minute}, func(wait time.Duration) bool {
		return t.scrapedAt < t.changedAt+wait && t.changedAt+wait <= t.now
	})
}

// scrape writes the metrics of a host for the Prometheus on a machine. It reads them only if they can be other than expected.
func (t *target) scrape(ctx context.Context, s *store, from *node, version int) error {
	at := t.wall.Now().UnixMilli()
	if t.version != version {
		t.changedAt = t.now
	}
	var ha hawatch.Counts
	if t.exporter != nil {
		ha = t.exporter.tracker.Counts()
	}
	if t.settled && t.version == version && slices.Equal(t.conditions, ha.Conditions) && !s.plain && !t.trackerIsDue() {
		return nil
	}
	t.conditions = ha.Conditions
	t.scrapedAt = t.now
	t.judgeWaits = false
	changes := s.changes
	last := t.last
	t.last = make([]*series, 0, len(last))
	// The job ceph is first, because the other one uses its result.
	for _, job := range slices.Backward(t.jobs) {
		if err := t.scrapeJob(ctx, s, at, job, t.exporter != nil && reaches(from, t.self)); err != nil {
			return err
		}
	}
	for _, one := range last {
		if one.written != at {
			s.markStale(one, at)
		}
	}
	if t.exporter != nil && t.exporter.faults.Changes() != t.trackerChanges {
		t.trackerChanges = t.exporter.faults.Changes()
		t.forgetsAt = append(t.forgetsAt, t.now+10*time.Minute)
	}
	t.version = version
	if s.changes != changes {
		t.differedAt = t.now
	}
	t.settled = s.changes == changes && len(ha.InProgress) == 0 && len(ha.Late) == 0 && !t.judgeWaits
	return nil
}

// endsWithTime returns whether a sample of the exporter's judge can change although the world does not.
func (t *target) endsWithTime(metric string, v float64) bool {
	switch metric {
	case "quorate_osd_down":
		return v == 2
	case "quorate_guest_down":
		return v == 2 || v == 0 && t.now-t.differedAt < faults.GuestDoubtDelay
	case "pve_cluster_quorum": // quorate_node_corosync_down follows
		return v == 0 && t.now-t.differedAt < time.Minute
	case "quorate_vm_pause_seconds":
		return v > 1 // no rule reads a normal pause
	}
	return metric == "quorate_guest_excused"
}

func (t *target) scrapeJob(ctx context.Context, s *store, at int64, job scrapeJob, answers bool) error {
	if !t.self.member {
		return nil // the pager was installed again without this node
	}
	if !answers {
		t.write(s, at, job, "up", nil, 0)
		return nil
	}
	t.write(s, at, job, "up", nil, 1)
	if job.Name == "proxmox" {
		t.write(s, at, job, "quorate_build_info", buildLabels(), 1)
		t.write(s, at, job, "process_start_time_seconds", nil, float64(t.clock(t.self.exporterStartedAt).Unix()))
	}
	filter, reduction, err := job.request(t.own)
	if err != nil {
		return err
	}
	families, err := t.exporter.Scrape(ctx, filter).Reduced(ctx, reduction).Gather()
	for _, f := range families {
		for _, m := range f.Metric {
			if f.GetType() == dto.MetricType_HISTOGRAM {
				t.writeBuckets(s, at, job, f.GetName(), m)
				continue
			}
			t.write(s, at, job, f.GetName(), m.Label, m.GetGauge().GetValue()+m.GetCounter().GetValue()+m.GetUntyped().GetValue())
		}
	}
	return err
}

// buildLabels returns the labels of quorate_build_info.
func buildLabels() []*dto.LabelPair {
	return []*dto.LabelPair{{Name: new("goversion"), Value: new(runtime.Version())}, {Name: new("version"), Value: new("demo")}}
}

// writeBuckets writes the buckets of a histogram that has counted something. No rule reads the others.
func (t *target) writeBuckets(s *store, at int64, job scrapeJob, name string, m *dto.Metric) {
	h := m.GetHistogram()
	if h.GetSampleCount() == 0 {
		return
	}
	write := func(limit float64, count uint64) {
		le := &dto.LabelPair{Name: new("le"), Value: new(strconv.FormatFloat(limit, 'g', -1, 64))}
		t.write(s, at, job, name+"_bucket", append(slices.Clip(m.Label), le), float64(count))
	}
	for _, b := range h.Bucket {
		write(b.GetUpperBound(), b.GetCumulativeCount())
	}
	write(math.Inf(1), h.GetSampleCount())
}

// instanceOf returns the label instance of a metric. The exporters of the model carry the records of a pager outside, but a real
// exporter has such series only if its own node has a pager.
func (t *target) instanceOf(metric string) string {
	if t.outside && strings.HasPrefix(metric, "quorate_pager_") {
		return "outside-through-" + t.self.name
	}
	return t.self.name + ":9921"
}

func (t *target) write(s *store, at int64, job scrapeJob, name string, pairs []*dto.LabelPair, v float64) {
	t.key = append(append(t.key[:0], job.Name...), name...)
	for _, p := range pairs {
		t.key = append(append(t.key, 0), p.GetValue()...)
	}
	one, known := t.series[string(t.key)]
	if !known {
		all := []string{prommodel.MetricNameLabel, name, "cluster", clusterName, "instance", t.instanceOf(name), "job", job.Name}
		for _, p := range pairs {
			if p.GetValue() != "" {
				all = append(all, p.GetName(), p.GetValue())
			}
		}
		l := labels.FromStrings(all...)
		keepsOwnNode := job.HonorLabels && l.Has("node")
		if job.labelsNode && !keepsOwnNode {
			l = labels.NewBuilder(l).Set("exported_node", l.Get("node")).Set("node", t.self.name).Labels()
		}
		if name == "up" || job.keeps(l) {
			one = s.get(l, t.interval.Milliseconds())
		}
		t.series[string(t.key)] = one
	}
	if one == nil {
		return
	}
	s.write(one, at, v)
	t.judgeWaits = t.judgeWaits || t.endsWithTime(name, v)
	t.last = append(t.last, one)
}
