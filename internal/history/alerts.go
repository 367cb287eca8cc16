package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// addAlerts adds events for the alerts that fired. In a pager, an alert without a message is left out if another alert has
// inhibited it. Without a relay, the messages and inhibitions are unknown, so all alerts are listed.
func (b *builder) addAlerts() error {
	timestamps, err := b.query("max by (cluster, alertname, kind) (" + metricname.PagerSentTimestamp + ")")
	if err != nil {
		return err
	}
	sent := b.timestampsInPeriod(timestamps)
	firing, err := b.readFiring()
	if err != nil || len(firing) == 0 {
		return err
	}
	withRelay, err := b.read(fmt.Sprintf("group by (cluster) (up{job=%q})", pager.RelayJob))
	if err != nil {
		return err
	}
	inhibited, err := b.read(inhibitedQuery)
	if err != nil {
		return err
	}

	// Only alerts of the same step share an event. Otherwise one could stand above the fault that it reports.
	for _, group := range groupSpans(firing, "alertname", 0) {
		s := mergeSpans(group)
		name := s.label("alertname")
		services := servicesThatSent(s, sent)
		lacksMessage := services == nil && overlapping(withRelay, s) != nil
		if lacksMessage && wereInhibited(group, inhibited) {
			continue
		}

		subjects, err := b.guestNames(group)
		if err != nil {
			return err
		}
		if subjects == nil {
			subjects = nodesOfAlerts(group)
		}

		text := "alert " + name
		if subjects != nil {
			text += " for " + human.ShortList(subjects)
		}
		if services != nil {
			text += ", sent by " + strings.Join(services, ", ")
		}
		if lacksMessage && !s.startedBefore { // the message about an older alert can be from before the period
			text += ", no message recorded in this time"
		}
		e := newEvent("alert", s, text)
		e.Severity = severityOf(group)
		e.independent = isIndependentAlert(s)
		e.alert = name
		e.sent = services != nil
		b.events = append(b.events, e)
	}
	return nil
}

// isIndependentAlert reports whether an alert is never an effect of the loss of a node.
func isIndependentAlert(alert span) bool {
	return slices.Contains([]string{"backups", "boot", "hardware", "migration"}, alert.label("subject"))
}

// inhibitedQuery selects the alerts that are effects of another one: quorate:problem applies the inhibition rules of Alertmanager.
const inhibitedQuery = `group by (cluster, alertname, node) (quorate:alert:since) unless on (cluster, alertname, node) quorate:problem`

// wereInhibited reports whether each of the alerts was inhibited while it fired. An effect can begin shortly before its cause and end
// shortly after it, so detectionDelay is allowed for each of these.
func wereInhibited(alerts, inhibited []span) bool {
	for _, a := range alerts {
		var covered time.Duration
		for _, s := range overlapping(inhibited, a) {
			if s.label("alertname") == a.label("alertname") && s.label("node") == a.label("node") {
				covered += a.sharedTime(s)
			}
		}
		if covered == 0 || a.length()-covered > 2*detectionDelay {
			return false
		}
	}
	return true
}

// servicesThatSent returns the sorted kinds of services, such as ntfy, through which the relay sent a message about an alert.
func servicesThatSent(alert span, messages []occurrence) (services []string) {
	for _, m := range messages {
		afterStart := m.at.After(alert.from.Add(-detectionDelay))
		beforeEnd := alert.lasts || m.at.Before(alert.to)
		if string(m.labels["alertname"]) == alert.label("alertname") && afterStart && beforeEnd {
			services = append(services, serviceName(string(m.labels["kind"])))
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// serviceName returns the usual name for a kind of service. The address of a webhook begins with generic:// or generic+https://.
func serviceName(kind string) string {
	if strings.HasPrefix(kind, "generic") {
		return "webhook"
	}
	return kind
}

// nodesOfAlerts returns the sorted nodes that alerts are about.
func nodesOfAlerts(alerts []span) (names []string) {
	for _, s := range alerts {
		if node := s.label("node"); node != "" {
			names = append(names, node)
		}
	}
	slices.SortFunc(names, human.CompareNames)
	return slices.Compact(names)
}

// severityOf returns the highest severity of some alerts.
func severityOf(alerts []span) string {
	if slices.ContainsFunc(alerts, func(s span) bool { return s.label("severity") == "critical" }) {
		return "critical"
	}
	return "warning"
}

// readFiring returns the times in which critical and warning alerts fired. A restart of Prometheus makes an alert pending again, which does
// not count as its end.
func (b *builder) readFiring() ([]span, error) {
	// Treat ClusterQuorumLost as ended as soon as quorum is back. Its series often does not show the end: the watchdog resets the pagers'
	// nodes, so Prometheus writes no staleness marker.
	const alerts = `(ALERTS{severity=~"critical|warning", alertname!="PagerTest"}
		unless (ALERTS{alertname="ClusterQuorumLost"} and on (cluster) quorate:cluster_quorate == 1))`
	// If an alert ends while Prometheus restarts, queries repeat its last sample for 5 minutes. The query old finds these repetitions: it
	// selects the alerts without a recent sample. That works for Quorate's alerts (those with the label subject), because they get a sample
	// at least once a minute.
	old := fmt.Sprintf("%s unless present_over_time(%[1]s[%ds])", `ALERTS{subject!=""}`, (detectionDelay-time.Second)/time.Second)
	read := func(expr string) ([]span, error) { return b.read("max without (alertstate) (" + expr + ")") }
	repeats, err := read(old)
	if err != nil {
		return nil, err
	}
	if len(repeats) > 0 { // add whileRunning only if it can matter, because it is slow: it reads each step of each node
		old = b.whileRunning(old)
		repeats, err = read(old)
		if err != nil {
			return nil, err
		}
	}

	active, err := read(alerts + " unless (" + old + ")")
	if err != nil {
		return nil, err
	}
	active = bridgePauses(active, func(pause span) bool { return isBrief(pause) && !b.isRealEnd(pause, repeats) })
	firing, err := read(alerts + ` and ALERTS{alertstate="firing"} unless (` + old + ")")
	if err != nil {
		return nil, err
	}

	all := mergeWhileActive(firing, active)
	b.correctStaleEnds(all, repeats)
	return all, nil
}

// mergeWhileActive merges the firing spans of an alert if the alert was still pending between them. active has the spans in which each
// alert was pending or firing, so firing spans within the same span of active become one.
func mergeWhileActive(firing, active []span) (merged []span) {
	indexOf := map[int]int{} // from the index in active to the index in merged
	for _, s := range firing {
		within := slices.IndexFunc(active, func(a span) bool { return a.overlaps(s) && a.labels.Equal(s.labels) })
		if i, known := indexOf[within]; known && within >= 0 {
			merged[i] = mergeSpans([]span{merged[i], s})
			continue
		}
		indexOf[within] = len(merged)
		merged = append(merged, s)
	}
	return merged
}

// correctStaleEnds moves the end of some alerts to an earlier time. stale has the times in which Prometheus only repeated the last sample
// of an alert. Such a time begins 90 s after that sample, but the alert has really ended one step after it. So an alert that ends where a
// stale time begins is shortened by the difference.
func (b *builder) correctStaleEnds(alerts, stale []span) {
	excess := max(detectionDelay-b.step, 0)
	for _, repeated := range stale {
		end := repeated.from.Add(-excess)
		for i, s := range alerts {
			if s.to.Equal(repeated.from) && s.labels.Equal(repeated.labels) && end.After(s.from) {
				alerts[i].to = end
			}
		}
	}
}

// isRealEnd reports whether an alert really ended at a pause in its series. A pause is no real end if Prometheus merely failed to record
// the alert, or if the next segment of the period, from another pager, begins there. repeats are the times in which Prometheus only
// repeated the last sample of an alert.
func (b *builder) isRealEnd(pause span, repeats []span) bool {
	if pause.label("alertname") == "ClusterQuorumLost" {
		return overlapping(b.withQuorum, pause) != nil
	}

	_, segmentEnd := b.segmentAt(pause.from.Add(-b.step))
	pagerChanged := segmentEnd.Before(pause.from)
	isStale := slices.ContainsFunc(repeats, func(s span) bool { return s.labels.Equal(pause.labels) && s.overlaps(pause) })
	isInDataGap := slices.ContainsFunc(b.dataGaps, func(gap span) bool { return !isBrief(gap) && gap.overlaps(pause) })
	return !pagerChanged && !isStale && !isInDataGap
}

// guestNames returns the names of the guests that alerts are about.
func (b *builder) guestNames(alerts []span) (names []string, err error) {
	const lookedUp = 5 // human.ShortList prints at most 5 names, so further ones need no query
	for _, s := range alerts {
		switch id := guestOf(s); {
		case id.Kind == "":
		case len(names) < lookedUp:
			name, err := b.nameOf(id, s)
			if err != nil {
				return nil, err
			}
			names = append(names, name)
		default:
			names = append(names, id.String())
		}
	}
	return names, nil
}
