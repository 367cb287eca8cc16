package collector

import (
	"context"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	linkProbeRTT = newHistogram(metricname.CorosyncLinkProbeRTTSeconds,
		"Round-trip time of the answered probes. Time that processes waited for a CPU is not included.", "peer", "link")
	linkProbeLost = newCounter("corosync_link_probe_lost_total",
		"Probes that were not answered in time. If the peer has not answered a single probe since the exporter started, for example because of a firewall, nothing is counted.", "peer", "link")
	linkProbeSent = newCounter(metricname.CorosyncLinkProbeSentTotal,
		"Probes that were answered or lost. If the value does not increase, the exporter does not measure the link to this peer.", "peer", "link")
)

// LinksSpec returns the collector of the probes on the corosync links.
func LinksSpec() Spec {
	return Spec{
		Name: "links", Scope: Node,
		Help:     "Round-trip time and packet loss to each peer on each corosync link, measured by probes between the exporters or by ICMP.",
		Families: []*Family{linkProbeRTT, linkProbeLost, linkProbeSent},
		Has:      func(s Sources) bool { return s.Links != nil },
		Lacks:    "the link probe is not available on this machine",
		Collect: func(_ context.Context, s Sources, m *Metrics) error {
			m.addMetrics(linkProbeRTT, s.Links.rtt)
			m.addMetrics(linkProbeLost, s.Links.lost)
			m.addMetrics(linkProbeSent, s.Links.sent)
			return nil
		},
	}
}

// A LinkMeter counts the results of the link probe. It is a linkprobe.Observer, and safe for concurrent use.
type LinkMeter struct {
	rtt        *prometheus.HistogramVec
	lost, sent *prometheus.CounterVec
	recent     *recentProbes
}

// NewLinkMeter returns a LinkMeter without links.
func NewLinkMeter() *LinkMeter {
	counter := func(f *Family) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: f.Name, Help: f.Help}, f.Labels)
	}
	// The buckets include the limits that alerts use: 2 ms (optimum according to Red Hat), 5 and 10 ms (Proxmox VE), and 300 ms (unstable
	// according to Red Hat). The last one is the timeout of a probe, 1 s.
	opts := linkProbeRTT.histogramOpts(50e-6, 100e-6, 200e-6, 500e-6, 1e-3, 2e-3, 5e-3, 10e-3, 20e-3, 50e-3, 100e-3, 300e-3, 1)
	opts.NativeHistogramZeroThreshold = 0.5e-6 // 0.5 µs; no round trip is shorter
	return &LinkMeter{
		rtt:    prometheus.NewHistogramVec(opts, linkProbeRTT.Labels),
		lost:   counter(linkProbeLost),
		sent:   counter(linkProbeSent),
		recent: &recentProbes{byLink: map[cluster.Link][]probeResult{}},
	}
}

// Known adds a link to a peer, so that its counters start with 0.
func (m *LinkMeter) Known(peer string, link int) {
	l := strconv.Itoa(link)
	m.rtt.WithLabelValues(peer, l)
	m.lost.WithLabelValues(peer, l)
	m.sent.WithLabelValues(peer, l)
}

// RTT records a probe that was answered after rtt.
func (m *LinkMeter) RTT(peer string, link int, rtt time.Duration) {
	m.recent.add(peer, link, probeResult{at: time.Now(), rtt: rtt})
	m.rtt.WithLabelValues(peer, strconv.Itoa(link)).Observe(rtt.Seconds())
	m.sent.WithLabelValues(peer, strconv.Itoa(link)).Inc()
}

// Lost records a probe that was not answered in time.
func (m *LinkMeter) Lost(peer string, link int) {
	m.recent.add(peer, link, probeResult{at: time.Now(), lost: true})
	m.lost.WithLabelValues(peer, strconv.Itoa(link)).Inc()
	m.sent.WithLabelValues(peer, strconv.Itoa(link)).Inc()
}

// Forget removes the series of a link to a peer.
func (m *LinkMeter) Forget(peer string, link int) {
	m.recent.forget(peer, link)
	l := strconv.Itoa(link)
	m.rtt.DeleteLabelValues(peer, l)
	m.lost.DeleteLabelValues(peer, l)
	m.sent.DeleteLabelValues(peer, l)
}
