package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
)

// An evidence answers questions about the alerts of one message, from the relay's logs and the pager's Prometheus. It has one fixed time
// for "now", and caches the result of each query.
type evidence struct {
	relay       *Relay
	now         time.Time
	unreadRange model.Duration // how far back a query must look for messages that the shared log lacks
	results     map[queryKey]model.Vector
	indexes     map[queryKey]map[string]float64 // the results of byFingerprint
}

type queryKey struct {
	query string
	at    model.Time
}

func newEvidence(r *Relay) *evidence {
	now := r.Now()
	return &evidence{
		relay:       r,
		now:         now,
		unreadRange: r.sharedLog.unreadRange(now),
		results:     map[queryKey]model.Vector{},
		indexes:     map[queryKey]map[string]float64{},
	}
}

func (e *evidence) query(ctx context.Context, query string, at time.Time) (model.Vector, error) {
	if e.relay.Prometheus == "" {
		return nil, errors.New("the relay has no Prometheus")
	}
	q := queryKey{query, model.TimeFromUnixNano(at.UnixNano())}
	if result, known := e.results[q]; known {
		return result, nil
	}
	result, err := e.relay.pager().Query(ctx, query, q.at.Time())
	if err != nil {
		return nil, err
	}
	e.results[q] = result
	return result, nil
}

// hasSeries returns whether the result of a query has a series for the alert a. In format, %q stands for the name of the alert.
func (e *evidence) hasSeries(ctx context.Context, a Alert, format string, at time.Time) (bool, error) {
	all, err := e.byFingerprint(ctx, fmt.Sprintf(format, a.Labels["alertname"]), at)
	_, has := all[a.fingerprint()]
	return has, err
}

// byFingerprint runs a query, and returns its values by the fingerprint of their alert. Each series must either have the label
// "fingerprint", or have the labels of its alert, as the series ALERTS does.
func (e *evidence) byFingerprint(ctx context.Context, query string, at time.Time) (map[string]float64, error) {
	q := queryKey{query, model.TimeFromUnixNano(at.UnixNano())}
	if index, known := e.indexes[q]; known {
		return index, nil
	}
	all, err := e.query(ctx, query, at)
	if err != nil {
		return nil, err
	}

	index := map[string]float64{}
	for _, s := range all {
		labels := s.Metric.Clone()
		delete(labels, model.MetricNameLabel)
		delete(labels, "alertstate")
		fingerprint := cmp.Or(string(labels["fingerprint"]), labels.Fingerprint().String())
		index[fingerprint] = float64(s.Value)
	}
	e.indexes[q] = index
	return index, nil
}

// isOver returns whether an alert has fired in Prometheus in the last 5 minutes, and is now neither firing nor pending.
func (e *evidence) isOver(ctx context.Context, a Alert) bool {
	const ended = `present_over_time(ALERTS{alertname=%q, alertstate="firing"}[5m]) unless ignoring (alertstate) ALERTS`
	over, err := e.hasSeries(ctx, a, ended, e.now)
	return over && err == nil
}

// lastEnds is a query for the last time of the past day at which a rule had ended its alert. A rule ends the series ALERTS at once. When
// Prometheus stops, queries return the last sample for 5 minutes, which is longer than this range. The slowest rules take 4 minutes.
// An end does not count while the data of an exporter is missing, because the fault may only be out of sight.
const lastEnds = `max_over_time(timestamp(present_over_time(ALERTS{alertname=%[1]q, alertstate="firing"}[270s])
	unless ignoring (alertstate) ALERTS{alertname=%[1]q}
	unless on () min_over_time(up{job="proxmox"}[270s]) == 0)[1d:15s])`

// hasEndedSince returns whether the rule of a firing alert has ended it after a time, so that this is another fault.
func (e *evidence) hasEndedSince(ctx context.Context, a Alert, since time.Time) bool {
	if !a.StartsAt.After(since) {
		return false
	}
	ended, _ := e.timeOf(ctx, a, fmt.Sprintf(lastEnds, a.Labels["alertname"])) // after an error, the next webhook asks again
	return ended.After(since)
}

// hasSlowRule returns whether the rule of an alert has an evaluation interval of a minute or more. The last sample of its series ALERTS is
// then often older than 45 s while the alert still fires. So the age of that sample does not show whether the alert has ended.
func (a Alert) hasSlowRule() bool { return a.timing().interval >= time.Minute }

// evaluationRange returns the time of n evaluations of the alert's rule plus extra, as a duration for PromQL.
func (a Alert) evaluationRange(n int, extra time.Duration) string {
	const usualInterval = 15 * time.Second
	interval := max(a.timing().interval, usualInterval)
	total := time.Duration(n)*interval + extra
	return fmt.Sprintf("%.0fs", total.Seconds())
}

// isFromBeforeRestart returns whether an alert has ended during a restart of Prometheus. Alertmanager is not told of such an end, and keeps
// the alert for some minutes. If an inhibition of the alert ends in that time, Alertmanager posts the outdated alert as new.
func (e *evidence) isFromBeforeRestart(ctx context.Context, a Alert) bool {
	if a.hasSlowRule() {
		return false
	}

	// Find the alerts that an instant query still returns, although the last three evaluations of the rule have written no sample.
	recently := `present_over_time(ALERTS{alertname=%[1]q}[` + a.evaluationRange(3, 0) + `])`
	leftOver := `ALERTS{alertname=%[1]q, alertstate="firing"} unless ignoring (alertstate) ` + recently
	isLeftOver, err := e.hasSeries(ctx, a, leftOver, e.now)
	return isLeftOver && err == nil && e.hasFinishedStartup(ctx, a)
}

// hasFinishedStartup returns whether Prometheus has run long enough to write the series ALERTS for an alert that still fires. After a
// start, that takes one scrape and three evaluations of the rule.
func (e *evidence) hasFinishedStartup(ctx context.Context, a Alert) bool {
	const firstScrape = 25 * time.Second
	// A sample of the metric up from that long ago shows that Prometheus was already scraping at that time.
	ran, err := e.query(ctx, `group(present_over_time(up[20s] offset `+a.evaluationRange(3, firstScrape)+`))`, e.now)
	return len(ran) > 0 && err == nil
}

// maxEvaluationSkew is how much the start of one alert can differ between pagers, because they evaluate their rules at different times.
const maxEvaluationSkew = 30 * time.Second

// An endReason says why Alertmanager reports an alert as resolved.
type endReason int

const (
	endSolved        endReason = iota // the fault is repaired
	endNodeRemoved                    // the lost node was removed from the cluster
	endNodeUnknown                    // the alert about a lost node has ended, but the node is not known to be online
	endUnknown                        // the alert has expired because Prometheus did not repeat it, or its series are missing
	endWithoutRepair                  // nothing shows a repair, for example because the guest was deleted or stopped on purpose
	endNotOver                        // the alert is pending or firing in Prometheus again
)

func (a Alert) isAboutLostNode() bool {
	return slices.Contains([]string{"NodeDown", "NodeNotBack", "NodeCorosyncDown"}, a.Labels["alertname"])
}

// isAboutOutage returns whether an alert says that the whole cluster has no quorum or does not answer.
func (a Alert) isAboutOutage() bool {
	return slices.Contains([]string{pager.QuorumAlert, "ClusterUnreachable"}, a.Labels["alertname"])
}

// endOf returns why an alert has ended. For some alerts, the text of the end claims a repair, such as "the guest runs again". Such a text
// has a query that proves the repair, and the result is endSolved only if that query returns a series.
func (e *evidence) endOf(ctx context.Context, a Alert) endReason {
	if e.relay.Prometheus == "" {
		return endSolved
	}
	reason := e.endOfRule(ctx, a)
	proofQuery := a.endText().If
	if reason != endSolved || proofQuery == "" {
		return reason
	}

	switch proof, err := e.query(ctx, proofQuery, e.now); {
	case err != nil:
		return endUnknown
	case len(proof) == 0:
		return endWithoutRepair
	}
	return endSolved
}

// endOfRule returns why Prometheus has ended an alert.
func (e *evidence) endOfRule(ctx context.Context, a Alert) endReason {
	// Query the time just after the end, not the present: the end can be minutes ago, and the fault may have returned since.
	afterEnd := a.EndsAt.Add(time.Second)
	switch {
	case a.isAboutLostNode():
		return e.endOfNode(ctx, a, afterEnd)
	case a.isQuorumLoss():
		quorum, err := e.query(ctx, fmt.Sprintf("quorate:cluster_quorate{cluster=%q} == 1", a.Labels["cluster"]), afterEnd)
		if err != nil || len(quorum) == 0 {
			return endUnknown
		}
		return endSolved
	}

	// When a rule ends an alert, the series ALERTS ends at once. When Prometheus stops, queries still return the last sample for 5 minutes,
	// but Alertmanager expires the alert after 4. So if the series still exists after the end, the alert has merely expired.
	expired, err := e.hasSeries(ctx, a, `ALERTS{alertname=%q}`, afterEnd)
	switch {
	case err != nil:
		return endUnknown
	case expired:
		return e.endOfExpired(ctx, a)
	}

	switch again, err := e.hasSeries(ctx, a, `ALERTS{alertname=%q, alertstate="pending"}`, e.now); {
	case err != nil:
		return endUnknown
	case again:
		return endNotOver
	}
	return endSolved
}

// endOfExpired returns the endReason of an alert that has expired in Alertmanager because Prometheus had stopped. The alert counts as
// solved only if Prometheus has since run long enough to fire it again, and the alert is neither pending nor firing.
func (e *evidence) endOfExpired(ctx context.Context, a Alert) endReason {
	recently := `present_over_time(ALERTS{alertname=%q}[` + a.evaluationRange(2, 0) + `])`
	if isActive, err := e.hasSeries(ctx, a, recently, e.now); isActive && err == nil {
		return endNotOver
	}
	if a.hasSlowRule() || !e.hasFinishedStartup(ctx, a) {
		return endUnknown
	}
	return endSolved
}

// endOfNode returns why the alert about a lost node has ended. It checks the state of the node both at the given time and now. In between,
// the node can have been lost again, or a removed node can have been reinstalled and have joined again.
func (e *evidence) endOfNode(ctx context.Context, a Alert, at time.Time) endReason {
	if e.endFromNodeState(ctx, a, at) == endNodeUnknown {
		return endNodeUnknown
	}
	// If the cluster has just lost quorum, quorate:node_up can still show the node as online. quorate:cluster_quorate changes sooner.
	quorum, err := e.query(ctx, fmt.Sprintf("quorate:cluster_quorate{cluster=%q}", a.Labels["cluster"]), e.now)
	if err == nil && len(quorum) > 0 && quorum[0].Value == 0 {
		return endNodeUnknown
	}
	return e.endFromNodeState(ctx, a, e.now)
}

// endFromNodeState looks up the node of an alert at a time. It returns endSolved if the node is online, endNodeRemoved if the cluster no
// longer has it, endWithoutRepair if it is only in corosync, and otherwise endNodeUnknown.
func (e *evidence) endFromNodeState(ctx context.Context, a Alert, at time.Time) endReason {
	nodes, err := e.query(ctx, fmt.Sprintf("quorate:node_up{cluster=%q}", a.Labels["cluster"]), at)
	i := slices.IndexFunc(nodes, func(s *model.Sample) bool { return string(s.Metric["node"]) == a.Labels["node"] })
	switch {
	case err != nil || len(nodes) == 0:
		return endNodeUnknown
	case i < 0:
		return endNodeRemoved
	case nodes[i].Value == 0:
		return endNodeUnknown
	case a.Labels["alertname"] != "NodeCorosyncDown" && e.lacksPmxcfs(ctx, a, at):
		return endWithoutRepair
	}
	return endSolved
}

// lacksPmxcfs returns whether pve-cluster has not worked for a minute on the node of an alert. Such a node is not back, but the alerts
// about its absence end after a day.
func (e *evidence) lacksPmxcfs(ctx context.Context, a Alert, at time.Time) bool {
	const query = `quorate_node_pmxcfs_down{cluster=%q, node=%q} == 1 and quorate_node_pmxcfs_down offset 1m == 1`
	down, err := e.query(ctx, fmt.Sprintf(query, a.Labels["cluster"], a.Labels["node"]), at)
	return len(down) > 0 && err == nil
}
