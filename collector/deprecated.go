package collector

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/quorate/quorate/internal/cluster"
	"google.golang.org/protobuf/proto"
)

// String returns "node" or "cluster".
//
// Deprecated: A Scope is a string.
func (s Scope) String() string { return string(s) }

// Wait returns at once.
//
// Deprecated: [Exporter.Scrape] returns when all collectors have ended.
func (s *Scrape) Wait() {}

// A BackupReader returns the time of the last backup, zero if there is none.
//
// Deprecated: Set Sources.Backup to the method LastBackup.
type BackupReader interface {
	LastBackup(ctx context.Context) (time.Time, error)
}

// A Measurer sends what it has measured since its start.
//
// Deprecated: Sources.Links is a *[LinkMeter].
type Measurer interface {
	Collect(ch chan<- prometheus.Metric)
}

// Sent only registers the link. It counts nothing, because RTT and Lost already count the probe as sent.
//
// Deprecated: Call only [LinkMeter.RTT] or [LinkMeter.Lost].
func (m *LinkMeter) Sent(peer string, link int) { m.Known(peer, link) }

// Collect sends the metrics of all links.
//
// Deprecated: Use [LinksSpec].
func (m *LinkMeter) Collect(ch chan<- prometheus.Metric) {
	m.rtt.Collect(ch)
	m.lost.Collect(ch)
	m.sent.Collect(ch)
}

// A QMPMeter counts requests to QEMU monitors. It is safe for concurrent use.
//
// Deprecated: Use [NewQMPDurations] and the fields of [Migrations].
type QMPMeter struct {
	busy     prometheus.Counter
	timeouts prometheus.Counter
	took     prometheus.Histogram
}

// NewQMPMeter returns a QMPMeter at 0.
//
// Deprecated: Use [NewQMPDurations] and the fields of [Migrations].
func NewQMPMeter() *QMPMeter {
	return &QMPMeter{
		busy:     prometheus.NewCounter(prometheus.CounterOpts{Name: qmpBusy.Name, Help: qmpBusy.Help}),
		timeouts: prometheus.NewCounter(prometheus.CounterOpts{Name: qmpTimeouts.Name, Help: qmpTimeouts.Help}),
		took:     NewQMPDurations(),
	}
}

// Sampled counts a request that was answered.
func (m *QMPMeter) Sampled(took time.Duration) { m.took.Observe(took.Seconds()) }

// Busy counts a request that was not made, because the monitor was busy.
func (m *QMPMeter) Busy() { m.busy.Inc() }

// TimedOut counts a request that was not answered in time.
func (m *QMPMeter) TimedOut() { m.timeouts.Inc() }

func (m *QMPMeter) metrics() []prometheus.Metric {
	return []prometheus.Metric{m.busy, m.timeouts, m.took}
}

// Collect sends the three metrics.
func (m *QMPMeter) Collect(ch chan<- prometheus.Metric) {
	for _, one := range m.metrics() {
		ch <- one
	}
}

// Marshal returns the values for a [QMPCopy] in another process.
func (m *QMPMeter) Marshal() ([][]byte, error) {
	var all [][]byte
	for _, one := range m.metrics() {
		var values dto.Metric
		if err := one.Write(&values); err != nil {
			return nil, err
		}
		encoded, err := proto.Marshal(&values)
		if err != nil {
			return nil, err
		}
		all = append(all, encoded)
	}
	return all, nil
}

// A QMPCopy has the values of a [QMPMeter] in another process. The zero value has none. It is safe for concurrent use.
//
// Deprecated: Send a [Migrations] to the other process.
type QMPCopy struct {
	last atomic.Pointer[[]copiedMetric]
}

// Unmarshal stores a result of [QMPMeter.Marshal].
func (c *QMPCopy) Unmarshal(all [][]byte) error {
	families := []*Family{qmpBusy, qmpTimeouts, qmpSampleDuration}
	var metrics []copiedMetric
	for i, encoded := range all[:min(len(all), len(families))] {
		values := &dto.Metric{}
		if err := proto.Unmarshal(encoded, values); err != nil {
			return fmt.Errorf("%s: %w", families[i].Name, err)
		}
		metrics = append(metrics, copiedMetric{families[i], values})
	}
	c.last.Store(&metrics)
	return nil
}

// Collect sends the stored metrics.
func (c *QMPCopy) Collect(ch chan<- prometheus.Metric) {
	if all := c.last.Load(); all != nil {
		for _, one := range *all {
			ch <- one
		}
	}
}

// A copiedMetric is a prometheus.Metric with fixed values.
type copiedMetric struct {
	family *Family
	values *dto.Metric
}

func (m copiedMetric) Desc() *prometheus.Desc {
	return prometheus.NewDesc(m.family.Name, m.family.Help, nil, nil)
}

func (m copiedMetric) Write(to *dto.Metric) error {
	proto.Merge(to, m.values)
	return nil
}

// ClusterGuestEnds returns the guests that have ended without a task, and do not start at boot.
//
// Deprecated: use AddGuestEnds.
func (f Facts) ClusterGuestEnds() []cluster.GuestEnd {
	var s cluster.State
	f.AddGuestEnds(&s)
	return s.Ended
}
