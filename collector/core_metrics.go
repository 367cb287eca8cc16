package collector

import (
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/text/metricname"
)

// CoreMetricsVersion is the value of quorate_core_metrics_version. It rises when core.yaml begins to need a metric that older exporters lack.
const CoreMetricsVersion = 4

var coreVersion = NewGauge(metricname.CoreMetricsVersion,
	"Version of the metrics that this exporter provides for core.yaml. Absent in Quorate 0.12.0 and older.")

// coreFamilies returns the metrics of CoreMetrics.
func coreFamilies() []*Family {
	return []*Family{
		coreVersion, nodeDown, nodeCorosyncDown, osdDown, osdsKnown, cephCheckRaised, guestDown, guestExcused, failoverFailed,
		storageUsed, sensorTooHot, vmConverging, vmPause, guestOutage, guestsKnown, unexpectedBoot, remoteOutage,
		outageLevel, outageDisputed, guestsOverview, haLevel,
	}
}

// CoreMetrics derives the metrics that the core alerts read from the other metrics of an exporter. It joins facts and applies excuses, so that
// a rule only combines the exporters and waits. It needs no particular collector, and is safe for concurrent use.
//
// Most of its metrics have a series only for an object with a fault. An exporter that restarts without its files cannot know what it has
// reported before, so it is the rule that ends the alert of an object that is no longer listed.
type CoreMetrics struct {
	mu      sync.Mutex
	osds    *faults.OSDWatch
	ceph    cephMemory
	outages *faults.OutageWatch

	remoteUpAt        time.Time // when quorate_remote_up was last 1
	corosyncDownSince time.Time // zero while corosync answers

	downSince map[string]time.Time     // since when quorate_guest_down is 1, by the ID of the guest
	excuses   map[string]faults.Reason // why quorate_guest_down is 0 for a guest that is off, by its ID
}

// NewCoreMetrics returns the CoreMetrics of an exporter that starts at a time.
func NewCoreMetrics(started time.Time) *CoreMetrics {
	return &CoreMetrics{osds: faults.NewOSDWatch(started), outages: faults.NewOutageWatch(started)}
}

// Observe adds to m the judgements on the metrics f of one scrape. tracked are the results of the fault tracker, or nil if the scrape
// does not include the collector faults.
func (j *CoreMetrics) Observe(m *Metrics, now time.Time, f MetricSet, tracked *faults.TrackerResult) {
	j.mu.Lock()
	defer j.mu.Unlock()

	m.Add(coreVersion, CoreMetricsVersion)
	j.addRemoteOutage(m, now, f)
	m.addNodesDown(f)
	j.addCorosyncDown(m, now, f)
	m.addCephChecks(f)
	m.addFailedFailovers(f)
	m.addStorageUse(f)
	m.addHotSensors(f)
	m.addMigrationFaults(now, f)

	var lastSigns map[string]time.Time
	if tracked != nil {
		lastSigns = tracked.LastSigns
		overdue := j.addGuestsDown(m, now, f, tracked)
		m.addOutages(now, f, tracked, overdue)
		m.addLevels(f, tracked.Guests)
	}
	j.osds.ObserveNodes(now, f.offlineNodes(), f.departures(lastSigns))
	j.addCephFaults(m, now, f)
}

// judged returns the metrics of the exporter's CoreMetrics for the other metrics of this scrape.
func (s *Scrape) judged(f MetricSet) (m Metrics) {
	var tracked *faults.TrackerResult
	if s.hasCollector("faults") {
		tracked = &s.faults
	}

	now := s.exporter.opts.Now()
	s.exporter.judge.Observe(&m, now, f, tracked)
	if tracked != nil {
		s.exporter.decisions.report(s.exporter.sources.Faults, s.exporter.judge)
	}
	m.addUnexpectedBoots(now, f, s.metrics.remote)
	return m
}
