package relay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A late message reports a critical alert that is still in the outbox, but that Alertmanager no longer has. Usually the node was reset, or
// had no network, before the alert could be sent.
const (
	// prometheusStartupTime is how long Prometheus needs to start, scrape each exporter, and evaluate the rules about quorum.
	prometheusStartupTime = 45 * time.Second
	// lateQuorumDelay is how long a late message about quorum waits for quorum to return, or for the alert to fire again.
	lateQuorumDelay = 2 * time.Minute
	// lateAlertDelay is how long a late message waits to see whether its alert fires again. A loss of quorum has lateQuorumDelay instead.
	lateAlertDelay = 5 * time.Minute
	// lateCheckInterval is how often the relay checks whether a late message is due.
	lateCheckInterval = 5 * time.Second
	// lateRetryInterval is the pause after a late message could not be delivered.
	lateRetryInterval = 30 * time.Second
)

// sendLate sends at most one message about the outbox entries in gone, whose alerts Alertmanager no longer has. It covers the entries that
// have waited long enough, and that no other pager has reported.
func (r *Relay) sendLate(ctx context.Context, t receiver, gone []outboxEntry) error {
	due, n := r.lateMessage(ctx, t, gone)
	if due == nil {
		return nil
	}
	if err := r.deliver(ctx, t, n); err != nil {
		return err
	}

	now := r.Now()
	r.mu.Lock()
	for _, entry := range due {
		r.lastSent[lastSentKey{entry.Alert.Labels["alertname"], t.to.Kind()}] = now
	}
	r.mu.Unlock()

	// A late message is both the start and the end of its alerts.
	for _, entry := range due {
		r.sentLog.addEnd(t, entry.Alert, now)
		r.sharedLog.addStart(t, entry.Alert, now)
		r.outbox.markDone(t.path, entry.Alert)
	}
	return nil
}

// lateMessage returns the next late message that is due, and the entries that it reports. If none is due, it returns no entries. If another
// pager has reported an entry, it marks that entry as done. A loss of quorum gets a message of its own; all other alerts share one.
func (r *Relay) lateMessage(ctx context.Context, t receiver, gone []outboxEntry) ([]outboxEntry, notify.Notification) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	e := newEvidence(r)
	var others []outboxEntry
	for _, entry := range gone {
		waited := e.now.Sub(entry.goneAt)
		if waited < prometheusStartupTime {
			continue
		}

		switch {
		case e.wasReported(ctx, t, entry):
			r.outbox.markDone(t.path, entry.Alert)
		case entry.Alert.isQuorumLoss():
			quorumIsBack := e.hasQuorum(ctx, entry.Alert) && !e.mayBeForced(ctx)
			// If quorum is back, the pagers can see each other's messages and take turns. Otherwise, give quorum some time to return.
			delay := lateQuorumDelay
			if quorumIsBack {
				delay = prometheusStartupTime + r.peerDelay(ctx)
			}
			if waited >= delay {
				return []outboxEntry{entry}, e.lateQuorumNotification(ctx, entry, quorumIsBack)
			}
		case waited >= lateAlertDelay:
			// If Prometheus does not answer, no regular message will come either, so the late message is sent.
			if pending, _ := e.isPending(ctx, entry.Alert); !pending {
				others = append(others, entry)
			}
		}
	}

	// The shared message also waits for this pager's turn, so that an older pager can send it first.
	if others == nil || e.now.Sub(others[0].goneAt) < lateAlertDelay+r.peerDelay(ctx) {
		return nil, notify.Notification{}
	}
	return others, e.lateNotification(ctx, others)
}

// peerDelay returns how long this pager waits before a late message. Several pagers can have the same outbox entry. So they take
// turns, as Alertmanagers do: each waits PeerTimeout for each older pager.
func (r *Relay) peerDelay(ctx context.Context) time.Duration {
	return time.Duration(r.peerPosition(ctx)) * PeerTimeout
}

// peerPosition returns how many of the connected Alertmanagers have started before this pager's, or 0 if that is unknown. It compares their
// names, which begin with the time of their start.
func (r *Relay) peerPosition(ctx context.Context) (before int) {
	status, err := r.pager().Status(ctx)
	if err != nil {
		return 0
	}
	for _, p := range status.Cluster.Peers {
		if p.Name < status.Cluster.Name {
			before++
		}
	}
	return before
}

// wasReported returns whether another pager has made the late message about an entry unnecessary. That is so if the other pager has sent
// the same alert, or if it stayed up and has reported a lost node. If Prometheus does not answer, the result is false.
func (e *evidence) wasReported(ctx context.Context, t receiver, entry outboxEntry) bool {
	return e.logsShowAlertSent(ctx, t, entry) || e.otherPagerSentNodeLoss(ctx, t, entry)
}

// logsShowAlertSent returns whether the logs of the pagers have a message to this receiver that covers the alert of an entry.
func (e *evidence) logsShowAlertSent(ctx context.Context, t receiver, entry outboxEntry) bool {
	state, err := e.stateOf(ctx, t, entry.Alert)
	if err != nil {
		return false
	}

	// The alert is covered if the receiver still awaits its end, if it got the end after the alert had disappeared here, or if it got a
	// start after the entry began. For a loss of quorum, an awaited end is not enough, because each loss needs its own message.
	isStillOpen := state.isOpen() && !entry.Alert.isQuorumLoss()
	wasOpenThroughout := state.isEnded() && !state.start.IsZero() && state.end.After(entry.goneAt.Add(-maxEvaluationSkew))
	wasSentSinceStart := state.start.After(entry.Since.Add(-maxEvaluationSkew))
	return isStillOpen || wasOpenThroughout || wasSentSinceStart
}

// otherPagerSentNodeLoss returns whether, since the start of an entry, another pager has reported a lost node to the receiver. A pager
// whose node has booted since then does not count: it went down in the outage, and could not report it.
func (e *evidence) otherPagerSentNodeLoss(ctx context.Context, t receiver, entry outboxEntry) bool {
	// The first metric shows which pager has sent a message, and the second which receiver has got it.
	const lostNode = metricname.PagerSentTimestamp + `{alertname=~"NodeDown|NodeCorosyncDown", kind=%q} > %[3]d
		and on (cluster, instance, alertname) (` + metricname.PagerAlertSentTimestamp + `{to=%[2]q, status="firing"} > %[3]d)
		and on (cluster, instance) (last_over_time(quorate_boot_timestamp_seconds[30s]) < %[4]d)`
	query := fmt.Sprintf(lostNode, t.to.Kind(), t.path, entry.Since.Add(-maxEvaluationSkew).Unix(), entry.Since.Unix())

	records, _ := e.query(ctx, query, e.now) // after an error, the result is false: a duplicate message is better than none
	return slices.ContainsFunc(records, func(record *model.Sample) bool {
		return !e.relay.hasSentAt(string(record.Metric["alertname"]), time.Unix(int64(record.Value), 0))
	})
}

// hasSentAt returns whether this process sent its last message about an alert name at the given time, compared in whole seconds.
func (r *Relay) hasSentAt(alert string, second time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for m, at := range r.lastSent {
		if m.alert == alert && at.Unix() == second.Unix() {
			return true
		}
	}
	return false
}

// hasQuorum returns whether Prometheus has a sample of the last 15 s in which the cluster of an alert has quorum.
func (e *evidence) hasQuorum(ctx context.Context, a Alert) bool {
	quorum, err := e.query(ctx, fmt.Sprintf("last_over_time(quorate:cluster_quorate{cluster=%q}[15s]) == 1", a.Labels["cluster"]), e.now)
	return err == nil && len(quorum) > 0
}

// mayBeForced returns whether a node may have quorum only because somebody has lowered the expected votes with `pvecm expected`. If
// Prometheus does not answer, the result is true.
func (e *evidence) mayBeForced(ctx context.Context) bool {
	// Select the nodes whose expected votes are below the sum of the nodes' votes, and below the votes in the configuration. Skip a node
	// whose exporter is down, and a node with last_man_standing, where corosync lowers the expected votes by itself.
	const lowered = `corosync_expected_votes < sum without (node, node_id) (corosync_member_votes)
		unless corosync_expected_votes >= corosync_configured_votes
		unless on (cluster, job, instance) (up == 0 or corosync_last_man_standing == 1)`
	forced, err := e.query(ctx, lowered, e.now)
	return err != nil || len(forced) > 0
}

// isPending returns whether an alert was pending or firing in Prometheus in the last 90 s, so that a regular message can still come.
func (e *evidence) isPending(ctx context.Context, a Alert) (bool, error) {
	return e.hasSeries(ctx, a, `present_over_time(ALERTS{alertname=%q}[90s])`, e.now)
}

// lateQuorumNotification returns the late message about a loss of quorum. The text names two possible causes, because a node cannot
// distinguish an outage of the cluster from the loss of its own network.
func (e *evidence) lateQuorumNotification(ctx context.Context, entry outboxEntry, quorumIsBack bool) notify.Notification {
	node := e.relay.nodeName()
	title := "CRITICAL Quorum was lost on " + node
	state := "The pager does not know whether quorum is back: run `quorate status`."
	if quorumIsBack {
		title += ", and the cluster has quorum now"
		state = "The cluster has quorum now."
		for _, line := range e.aftermath(ctx, entry.Alert) {
			state += "\n" + line
		}
	}
	if cluster := entry.Alert.Labels["cluster"]; cluster != "" {
		title += " (" + cluster + ")"
	}

	lostAt := human.Clock(entry.Since, e.now)
	lines := []string{
		fmt.Sprintf("At %s, the cluster had no quorum, or %s was cut off from it. This message could not be sent then.", lostAt, node),
		state,
	}
	lines = append(lines, e.annotationLines(ctx, entry.Alert)...)
	return notify.Notification{Title: title, Body: strings.Join(lines, "\n"), HighPriority: true}
}

// lateNotification returns the late message about critical alerts other than a loss of quorum. It describes the first, and lists the rest.
func (e *evidence) lateNotification(ctx context.Context, entries []outboxEntry) notify.Notification {
	first := entries[0]
	title := "CRITICAL Earlier alert: " + first.Alert.summary()
	lines := []string{
		fmt.Sprintf("The pager on %s had this alert at %s, and restarted before it was sent.", e.relay.nodeName(), human.Clock(first.Since, e.now)),
		"The alert has not fired again. `quorate status` shows the current state.",
	}
	lines = append(lines, e.annotationLines(ctx, first.Alert)...)

	if others := entries[1:]; len(others) > 0 {
		title += fmt.Sprintf(" (and %d more)", len(others))
		var all []Alert
		for _, entry := range others {
			all = append(all, entry.Alert)
		}
		var b bodyBuilder
		b.list("Other earlier alerts:", all, Alert.summary)
		lines = append(lines, strings.TrimSuffix(b.String(), "\n"))
	}
	return notify.Notification{Title: title, Body: strings.Join(lines, "\n"), HighPriority: true}
}

// annotationLines returns the description and the links of an alert, as lines of a late message.
func (e *evidence) annotationLines(ctx context.Context, a Alert) (lines []string) {
	if d := strings.TrimSpace(a.Annotations["description"]); d != "" {
		lines = append(lines, "The alert at that time: "+d)
	}

	a = e.relay.withLiveLinks(ctx, a)[0]
	if a.page != "" {
		lines = append(lines, "Status page: "+a.subjectPage())
	}
	if u := a.Annotations[runbookAnnotation]; u != "" {
		lines = append(lines, "Runbook: "+u)
	}
	return lines
}

func (r *Relay) nodeName() string { return cmp.Or(r.Node, "a node") }
