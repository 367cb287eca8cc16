package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// The metrics by which the exporters report outages. Most of their series exist only during one.
const (
	nodeDownMetric       = "quorate_node_down"
	guestOffMetric       = "quorate_guest_off_timestamp_seconds"
	guestOutageMetric    = "quorate_guest_outage_info"
	guestRestartMetric   = "quorate_guest_restart_timestamp_seconds"
	failoverFailedMetric = "quorate_ha_failover_failed"

	clusterUnreachable = `ALERTS{alertname="ClusterUnreachable"}`
)

// OutageMetrics returns the metrics that Prometheus must store for the outages and the availability.
func OutageMetrics() []string {
	return []string{
		nodeDownMetric, guestOffMetric, guestOutageMetric, guestRestartMetric, failoverFailedMetric,
		metricname.GuestStartFailedTimestamp, metricname.UnexpectedBootUptime, metricname.PVEUptimeSeconds,
	}
}

// A scope says whose outages are read. Those of the nodes always are.
type scope struct {
	hasGuests bool
	guests    string // a label matcher; "" for all
}

// selector returns the series of a metric for the guests of the scope.
func (s scope) selector(metric string) string { return metric + "{" + s.guests + "}" }

// What Prometheus saw of a cluster while it ran. These are the values of outageReader.sight.
const (
	sawNoNode = iota
	sawNoQuorum
	sawQuorum
)

// An outageReader reads the outages that the exporters have judged. It needs no recording rule. Its step is that of a scrape in a period
// of any length, so that no short outage is lost.
type outageReader struct {
	*builder
	scope

	// These readers skip the times in which the reports about nodes, or about guests, did not change.
	ofNodes, ofGuests reader

	sight   []span // the runs of what Prometheus saw of each cluster, sorted by their start
	nodes   []nodeAbsence
	outages []guestOutage // of the guests
}

// readOutages reads the period of r. If several pagers have data, r has the segments.
func readOutages(ctx context.Context, r reader, s scope) (*outageReader, error) {
	r.step = scrapeInterval
	r.steady = nil
	o := &outageReader{builder: &builder{reader: r, ctx: ctx}, scope: s, ofNodes: r, ofGuests: r}

	ofSight := r
	var err error
	if r.to.Sub(r.from) > 2*minQuietTime {
		if ofSight, err = o.skipQuietHours(); err != nil {
			return nil, err
		}
	}
	if o.sight, err = ofSight.runs(ctx, sightQuery()); err != nil {
		return nil, err
	}
	slices.SortStableFunc(o.sight, func(x, y span) int { return x.from.Compare(y.from) })

	if o.nodes, err = o.readNodeAbsences(); err != nil {
		return nil, err
	}
	if s.hasGuests {
		o.outages, err = o.readGuestOutages()
	}
	return o, err
}

const apiSource = `source="pve"`

func sightQuery() string {
	return fmt.Sprintf("%d + max by (cluster) %s or %d * group by (cluster) (%s or %s)",
		sawNoQuorum, current(withAnyPrefix(metricname.PVEClusterQuorum, "")),
		sawNoNode, current(withAnyPrefix(metricname.SourceUp, apiSource)), current(clusterUnreachable))
}

// skipQuietHours sets o.ofNodes and o.ofGuests, and returns such a reader for sightQuery.
func (o *outageReader) skipQuietHours() (reader, error) {
	api, _ := o.segmentAt(o.to)
	names, err := readCatalog(o.ctx, api, o.from, o.to)
	if err != nil {
		return reader{}, err
	}
	scraped := names.selectors(metricname.SourceUp, apiSource)
	fullHour, err := o.readFullHour(o.ctx, scraped)
	if err != nil {
		return reader{}, err
	}

	seen := slices.Concat(scraped, names.selectors(metricname.PVEClusterQuorum, ""), []string{clusterUnreachable})
	ofSight, err := o.readBusyTimes(o.ctx, fullHour, seen...)
	if err != nil {
		return reader{}, err
	}
	ofNodes, err := o.readBusyTimes(o.ctx, fullHour, nodeDownMetric, metricname.UnexpectedBootUptime)
	if err != nil {
		return reader{}, err
	}
	o.ofNodes = o.onlyDuring(slices.Concat(ofSight, ofNodes))

	if o.hasGuests {
		ofGuests, err := o.readBusyTimes(o.ctx, fullHour, o.selector(guestOffMetric), o.selector(guestOutageMetric),
			o.selector(guestRestartMetric), o.selector(failoverFailedMetric), o.selector(metricname.GuestStartFailedTimestamp))
		if err != nil {
			return reader{}, err
		}
		o.ofGuests = o.onlyDuring(slices.Concat(ofSight, ofGuests))
	}
	return o.onlyDuring(ofSight), nil
}

// timesSeen returns the times in which Prometheus saw at least this much of a cluster, oldest first.
func (o *outageReader) timesSeen(cluster string, least float64) []span {
	var runs []span
	for _, s := range o.sight {
		if s.label("cluster") == cluster && s.value >= least {
			runs = append(runs, s)
		}
	}
	return o.join(runs)
}

// quorumLosses returns the times from when the nodes that answered had no quorum until one had it again.
func (o *outageReader) quorumLosses() []span {
	var all []span
	for _, s := range o.sight {
		if s.value != sawNoQuorum {
			continue
		}
		s.to = o.to.Add(o.step)
		for _, back := range o.timesSeen(s.label("cluster"), sawQuorum) {
			if back.from.After(s.from) {
				s.to = earlier(s.to, back.from)
			}
		}
		all = append(all, s)
	}
	return o.join(all)
}

const quorumLossText = "no node that answered had quorum"

// outageEvents returns an event for each loss of quorum, each absence of a node, and each group of guests that were off together.
func (o *outageReader) outageEvents() ([]Event, error) {
	for _, s := range o.quorumLosses() {
		o.add("quorum", s, quorumLossText)
	}
	o.addNodeAbsences()
	err := o.addGuestOutages()
	return o.events, err
}

// timeWithin returns how much of a period some spans cover. They must not overlap.
func timeWithin(spans []span, from, to time.Time) (sum time.Duration) {
	for _, s := range spans {
		sum += max(earlier(s.to, to).Sub(later(s.from, from)), 0)
	}
	return sum
}
