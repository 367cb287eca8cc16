package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A nodeAbsence is a time in which a node was not in the cluster, as the exporters report it without recording rules.
type nodeAbsence struct {
	span
	how         cluster.Departure // "" if no exporter saw how the node left
	hasStart    bool              // an exporter saw when the node left; otherwise from is when it was first missed, or last seen before a crash
	hasCrashed  bool              // the node came back with a boot, and without a shutdown before that
	wasShutDown bool              // it began with a shutdown, even if the node then failed to join the cluster
}

// readNodeAbsences returns the absences of all nodes, sorted by their start.
func (b *outageReader) readNodeAbsences() ([]nodeAbsence, error) {
	reports, err := b.ofNodes.runs(b.ctx, "group by (cluster, node, departure) "+current(nodeDownMetric))
	if err != nil {
		return nil, err
	}
	reports = b.join(reports)
	crashes, err := b.readCrashes()
	if err != nil {
		return nil, err
	}

	var extended []span
	for _, r := range reports {
		end, err := b.firstWithMembers(r.label("cluster"), r.to)
		if err != nil {
			return nil, err
		}
		extended = append(extended, span{labels: nodeLabels(r), from: r.from, to: end})
	}

	var all []nodeAbsence
	for _, missed := range b.join(extended) {
		a := nodeAbsence{span: missed, how: departureIn(missed, reports)}
		a.wasShutDown = slices.ContainsFunc(reports, func(r span) bool {
			return sameNode(r, missed) && r.overlaps(missed) && cluster.Departure(r.label("departure")) == cluster.ShutDown
		})
		if err := b.readStartOf(&a); err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	for _, c := range crashes {
		all = withCrash(all, c)
	}
	slices.SortStableFunc(all, func(x, y nodeAbsence) int { return x.from.Compare(y.from) })
	return all, nil
}

// firstWithMembers returns the first step from a time on at which an exporter had quorum, or the end of the period. Only such an exporter
// reports a node as down, so only then is the end of a report the return of the node.
func (b *builder) firstWithMembers(clusterName string, from time.Time) (time.Time, error) {
	ofCluster := fmt.Sprintf("{cluster=%q}", clusterName)
	expr := "group(" + current("quorate_remote_node_up"+ofCluster) + " or " + withQuorum(current(metricname.NodeInfo+ofCluster)) + ")"

	end := b.to.Add(b.step)
	for length := b.step; from.Before(end); length *= 8 { // usually the first step has the answer
		until := earlier(from.Add(length), end)
		runs, err := b.between(from, until).runs(b.ctx, expr)
		if err != nil {
			return time.Time{}, err
		}
		if len(runs) > 0 {
			return runs[0].from, nil
		}
		from = until
	}
	return end, nil
}

func nodeLabels(s span) model.Metric {
	return model.Metric{"cluster": s.labels["cluster"], "node": s.labels["node"]}
}

// departureIn returns how a node has left. The last report counts, because an exporter corrects its judgement when it has more evidence.
func departureIn(absent span, reports []span) cluster.Departure {
	var last span
	for _, r := range reports {
		if !sameNode(r, absent) || !r.overlaps(absent) || r.label("departure") == "" {
			continue
		}
		isFailure := cluster.Departure(r.label("departure")) == cluster.Failed
		if r.to.After(last.to.Add(accuracy)) || isFailure && !r.to.Before(last.to.Add(-accuracy)) {
			last = r
		}
	}
	return cluster.Departure(last.label("departure"))
}

// readStartOf moves the start of an absence to the time at which an exporter has lost the node, if one saw that.
func (b *builder) readStartOf(a *nodeAbsence) error {
	const query = `min(quorate_node_absent_timestamp_seconds{%[1]s} and on (cluster, job, instance) quorate_node_down{%[1]s})`
	found, err := b.vector(b.ctx, fmt.Sprintf(query, nodeMatchers(a.span)), a.from)
	if err != nil || len(found) == 0 {
		return err
	}

	a.hasStart = true
	a.span = b.startingAt(a.span, time.Unix(int64(found[0].Value), 0))
	return nil
}

// startingAt returns a span with an earlier start, but not before the period.
func (b *builder) startingAt(s span, start time.Time) span {
	s.from = later(earlier(s.from, start), b.from)
	s.startedBefore = s.from.Equal(b.from)
	return s
}

func nodeMatchers(s span) string {
	return fmt.Sprintf("cluster=%q, node=%q", s.label("cluster"), s.label("node"))
}

// readCrashes returns an absence for each boot without a shutdown, from when the node was last seen in the cluster. Nothing else shows a
// crash if the node was back between two scrapes, or if no node had quorum.
func (b *outageReader) readCrashes() (all []nodeAbsence, err error) {
	const uptime = metricname.UnexpectedBootUptime
	firstReports, err := b.ofNodes.runs(b.ctx, fmt.Sprintf("min by (cluster, node, boot) (%s unless %[1]s offset %.0fs)", uptime, b.step.Seconds()))
	if err != nil {
		return nil, err
	}

	for _, s := range firstReports {
		booted := s.from.Add(-time.Duration(s.value) * time.Second)
		lastSeen, err := b.lastInCluster(s, booted)
		if err != nil {
			return nil, err
		}
		if lastSeen.IsZero() { // the boot was before the period, or before the first scrape
			continue
		}

		off := span{labels: nodeLabels(s), from: earlier(lastSeen, booted.Add(-time.Second)), to: booted}
		all = append(all, nodeAbsence{span: off, hasCrashed: true})
	}
	return all, nil
}

// lastInCluster returns until when a node was seen in the cluster before a time, or zero if it was not.
func (b *builder) lastInCluster(node span, before time.Time) (time.Time, error) {
	// The range has one step, so that no older sample counts. In Prometheus 2, a range includes both of its ends.
	seen := func(metric string) string {
		return fmt.Sprintf("last_over_time(%s{%s}[%dms]) == 1", metric, nodeMatchers(node), b.step.Milliseconds()-1)
	}
	byPackage := "(" + seen(metricname.CorosyncMemberUp) + " or " + seen(metricname.NodeInfo) + ")"
	expr := "group(" + seen("quorate_remote_node_up") + " or " + withQuorum(byPackage) + ")"

	end := before.Truncate(b.step).Add(b.step)
	for length := blockSteps * b.step; end.After(b.from); end, length = end.Add(-length), 4*length { // usually the first try has the answer
		runs, err := b.between(later(end.Add(-length), b.from), end).runs(b.ctx, expr)
		if err != nil {
			return time.Time{}, err
		}
		if len(runs) > 0 {
			return runs[len(runs)-1].to, nil
		}
	}
	return time.Time{}, nil
}

// withCrash merges a crash into the absence in which it happened, or adds it.
func withCrash(all []nodeAbsence, c nodeAbsence) []nodeAbsence {
	around := span{from: c.from, to: c.to.Add(detectionDelay)} // the others can miss a node only after its boot
	i := slices.IndexFunc(all, func(a nodeAbsence) bool { return sameNode(a.span, c.span) && a.overlaps(around) })
	if i < 0 {
		return append(all, c)
	}

	a := &all[i]
	a.hasCrashed = true
	a.to = later(a.to, c.to)
	if !a.hasStart {
		a.from = earlier(a.from, c.from)
	}
	return all
}

// addNodeAbsences adds an event for each absence.
func (b *outageReader) addNodeAbsences() {
	for _, a := range b.nodes {
		b.add("node", a.span, "%s", a.text())
		b.lastEvent().IsCrash = a.hasCrashed && a.how != cluster.ShutDown
	}
}

func (a nodeAbsence) text() string {
	node := a.label("node")
	switch {
	case a.how == cluster.ShutDown:
		return node + " was shut down or rebooted"
	case a.how == cluster.Failed && a.hasStart:
		return node + " lost contact with the cluster"
	case a.hasCrashed:
		return node + " was not seen in the cluster, and then booted without a shutdown"
	case a.hasStart, a.startedBefore:
		return node + " was not in the cluster"
	}
	return node + " was not in the cluster (it may have left earlier)"
}
