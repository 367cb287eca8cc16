package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
)

// maxComeback is the longest time from the return of data until a rule of the core has its alert again.
const maxComeback = 4 * time.Minute

// An episode lasts from when an alert of the core fired until its fault is known to be over. The alert itself also ends without data, and
// is pending again after a restart of Prometheus.
type episode struct {
	span
	isEndUnseen bool // the alert has ended while data was missing, and has not come back
}

// missingData has the times in which alerts of the core could not see their faults.
type missingData struct {
	stopped []span // Prometheus did not run
	stale   []span // an alert had no new sample, but no end either, because Prometheus was restarted
	sources []span // no exporter of a cluster could read a source
	alerts  []span // all that were pending or firing; some of them say that data is missing

	step time.Duration // of the queries
}

// readEpisodes returns the episodes of all alerts, sorted by their start. stopped are the times in which Prometheus did not run.
func (b *builder) readEpisodes(stopped []span) ([]episode, error) {
	const fresh = "present_over_time(" + coreAlerts + freshFor + ")"
	read := func(expr string) ([]span, error) {
		all, err := b.read("max without (alertstate) (" + expr + ")")
		return slices.DeleteFunc(all, func(s span) bool { return !isOwnAlert(s.label("alertname")) }), err
	}

	firing, err := read(`ALERTS{alertstate="firing"} and ` + coreAlerts + " and " + fresh)
	if err != nil || len(firing) == 0 {
		return nil, err
	}

	m := missingData{step: b.step, stopped: slices.DeleteFunc(stopped, func(s span) bool { return s.length() <= 0 })}
	if m.alerts, err = read(coreAlerts + " and " + fresh); err != nil {
		return nil, err
	}
	if m.stale, err = read(coreAlerts + " unless " + fresh); err != nil {
		return nil, err
	}
	if m.sources, err = b.read(fmt.Sprintf("max by (cluster, source) (%s) == 0", coreSources)); err != nil {
		return nil, err
	}

	var all []episode
	for _, active := range bridgePauses(m.alerts, m.explainsPause) {
		i := slices.IndexFunc(firing, func(s span) bool { return s.overlaps(active) && s.labels.Equal(active.labels) })
		if i < 0 {
			continue
		}

		e := episode{span: active}
		e.from = firing[i].from
		e.startedBefore = firing[i].startedBefore
		back := m.endAfter(e.labels, e.to)
		isLongOrNotOver := back.Sub(e.to) > detectionDelay || back.After(b.to)
		if !e.lasts && isLongOrNotOver {
			e.to = back
			e.lasts = back.After(b.to)
			e.isEndUnseen = true
		}
		all = append(all, e)
	}

	slices.SortStableFunc(all, func(x, y episode) int { return x.from.Compare(y.from) })
	return all, nil
}

// explainsPause reports whether an alert has paused only because data was missing.
func (m missingData) explainsPause(pause span) bool {
	back := m.endAfter(pause.labels, pause.from)
	return (back.After(pause.from) || m.wasRestarted(pause)) && pause.to.Sub(back) <= maxComeback
}

// wasRestarted reports whether an alert lacks samples in a span because Prometheus was restarted.
func (m missingData) wasRestarted(pause span) bool {
	return slices.ContainsFunc(m.stale, func(s span) bool { return s.labels.Equal(pause.labels) && s.overlaps(pause) })
}

// beginsDuring reports whether an alert has begun in the middle of a time without some data, and so does not need that data. Its return
// after a restart of Prometheus does not count, because its rule then reads older samples.
func (m missingData) beginsDuring(alert model.Metric, blind span) bool {
	return slices.ContainsFunc(m.alerts, func(s span) bool {
		isInTheMiddle := s.from.Sub(blind.from) > maxComeback && blind.to.Sub(s.from) > maxComeback
		return isInTheMiddle && s.labels.Equal(alert) && !m.wasRestarted(span{labels: alert, from: s.from.Add(-maxComeback), to: s.from})
	})
}

// endAfter returns the first time from t on at which an alert had its data.
func (m missingData) endAfter(alert model.Metric, t time.Time) time.Time {
	var blind []span
	for _, s := range slices.Concat(m.sources, m.alerts) {
		if s.to.After(t) && hides(s.labels, alert) && !m.beginsDuring(alert, s) {
			blind = append(blind, s)
		}
	}
	blind = append(blind, m.stopped...)
	slices.SortFunc(blind, func(x, y span) int { return x.from.Compare(y.from) })

	// The rules are evaluated at different moments, so an alert can end a little before another one says that data is missing. And one
	// reason can follow another, as when Prometheus starts while the cluster is still off.
	slack := m.step
	for _, s := range blind {
		if !s.from.After(t.Add(slack)) && s.to.After(t) {
			t = s.to
			slack = max(detectionDelay, m.step)
		}
	}
	return t
}

// hides reports whether an alert cannot see its fault during another one, or while no exporter can read a source.
func hides(other, alert model.Metric) bool {
	name, otherName := cluster.Code(alert["alertname"]), cluster.Code(other["alertname"])
	switch {
	case name == otherName, name == "ClusterUnreachable", name == "QuorateNoTargets":
		return false
	case otherName == "QuorateNoTargets": // it has no cluster
		return true
	case other["cluster"] != alert["cluster"]:
		return false
	}

	subject := alert["subject"]
	isOfSameNode := alert["node"] != "" && alert["node"] == other["node"]
	switch otherName {
	case "":
		return isSourceOf(string(other["source"]), string(subject))
	case "ClusterUnreachable":
		return true
	case cluster.ClusterQuorumLost:
		return subject != "exporter" && subject != "ceph" && subject != "boot"
	case cluster.NodeDown, cluster.NodeNotBack, cluster.NodeStatusUnknown, "QuorateDown":
		return isOfSameNode && !slices.Contains([]model.LabelValue{"quorum", "exporter", "ceph", "ha"}, subject)
	}
	return false
}

// isSourceOf reports whether the alerts with a subject need a source.
func isSourceOf(source, subject string) bool {
	switch source {
	case "ceph", "ceph_mgr":
		return subject == "ceph"
	case "pve":
		return slices.Contains([]string{"guests", "ha", "backups", "migration"}, subject)
	}
	return false
}
