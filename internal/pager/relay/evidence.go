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

// An evidence asks the pager's Prometheus about the alerts of one message. It makes each query once.
type evidence struct {
	relay       *Relay
	now         time.Time
	unreadRange model.Duration // by the shared log
	results     map[queryKey]model.Vector
	indexes     map[queryKey]map[string]float64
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

// has returns whether an expression has a series with the labels of an alert. In format, %q stands for the name of the alert.
func (e *evidence) hasSeries(ctx context.Context, a Alert, format string, at time.Time) (bool, error) {
	all, err := e.byFingerprint(ctx, fmt.Sprintf(format, a.Labels["alertname"]), at)
	_, has := all[a.fingerprint()]
	return has, err
}

// byFingerprint returns the values of a query whose series have the labels of alerts, or their fingerprints.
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

// isOver returns whether Prometheus has ended an alert in the last minutes.
func (e *evidence) isOver(ctx context.Context, a Alert) bool {
	const ended = `present_over_time(ALERTS{alertname=%q, alertstate="firing"}[5m]) unless ignoring (alertstate) ALERTS`
	over, err := e.hasSeries(ctx, a, ended, e.now)
	return over && err == nil
}

// hasSlowRule returns whether the rule of an alert runs only once a minute. Its series is often older than 45 s.
func (a Alert) hasSlowRule() bool { return a.timing().interval >= time.Minute }

// evaluations returns a range or an offset in which the rule of an alert runs n times, with a further time.
func (a Alert) evaluationRange(n int, extra time.Duration) string {
	const usualInterval = 15 * time.Second
	interval := max(a.timing().interval, usualInterval)
	total := time.Duration(n)*interval + extra
	return fmt.Sprintf("%.0fs", total.Seconds())
}

// isFromBeforeRestart returns whether an alert has ended during a restart of Prometheus. Alertmanager keeps it for some minutes, and
// sends it if another alert no longer suppresses it.
func (e *evidence) isFromBeforeRestart(ctx context.Context, a Alert) bool {
	if a.hasSlowRule() {
		return false
	}

	// An instant query still returns the series, but the last three evaluations have not written it.
	recently := `present_over_time(ALERTS{alertname=%[1]q}[` + a.evaluationRange(3, 0) + `])`
	leftOver := `ALERTS{alertname=%[1]q, alertstate="firing"} unless ignoring (alertstate) ` + recently
	isLeftOver, err := e.hasSeries(ctx, a, leftOver, e.now)
	return isLeftOver && err == nil && e.hasFinishedStartup(ctx, a)
}

// hasFinishedStartup returns whether Prometheus has run long enough: after its start, it needs a scrape and three evaluations until it
// writes its alerts again.
func (e *evidence) hasFinishedStartup(ctx context.Context, a Alert) bool {
	const firstScrape = 25 * time.Second
	ran, err := e.query(ctx, `group(present_over_time(up[20s] offset `+a.evaluationRange(3, firstScrape)+`))`, e.now)
	return len(ran) > 0 && err == nil
}

// maxEvaluationSkew is the time by which an alert can start earlier on another pager, which evaluates its rules at other times.
const maxEvaluationSkew = 30 * time.Second

// An end is the reason why Alertmanager reports an alert as resolved.
type endReason int

const (
	endSolved        endReason = iota
	endNodeRemoved             // from the cluster
	endNodeUnknown             // the alert about a lost node has ended, but the node is not known to be online
	endUnknown                 // the alert has expired because Prometheus did not repeat it, or its series are missing
	endWithoutRepair           // its subject is not seen to work, such as a guest that was deleted, or stopped on purpose
	endNotOver                 // Prometheus has it again
)

func (a Alert) isAboutLostNode() bool {
	return slices.Contains([]string{"NodeDown", "NodeNotBack", "NodeCorosyncDown"}, a.Labels["alertname"])
}

func (a Alert) isAboutOutage() bool {
	return slices.Contains([]string{pager.QuorumAlert, "ClusterUnreachable"}, a.Labels["alertname"])
}

// endOf returns endSolved only if the text of the end is true.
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
	// The end can be minutes ago, and the fault may have come again.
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

	// If a rule ends an alert, its series ends too. After the end of Prometheus it stays for longer than Alertmanager keeps the alert.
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

// endOfNode also looks at the present: a node can be lost again, and the new installation of a removed one can have joined.
func (e *evidence) endOfNode(ctx context.Context, a Alert, at time.Time) endReason {
	if e.endFromNodeState(ctx, a, at) == endNodeUnknown {
		return endNodeUnknown
	}
	// This series shows a loss of quorum before those of the nodes do.
	quorum, err := e.query(ctx, fmt.Sprintf("quorate:cluster_quorate{cluster=%q}", a.Labels["cluster"]), e.now)
	if err == nil && len(quorum) > 0 && quorum[0].Value == 0 {
		return endNodeUnknown
	}
	return e.endFromNodeState(ctx, a, e.now)
}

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
	}
	return endSolved
}
