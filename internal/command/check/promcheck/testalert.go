package promcheck

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/wait"
)

const (
	testItem = "test alert"
	// testModel is the real alert from which the test alert copies its labels, so that both take the same route.
	testModel = "ClusterQuorumLost"
	// sendTime is how long Alertmanager may take to send a message once it is due. It first waits for its peers, and then for the receiving
	// service.
	sendTime = time.Minute
)

// testDescription returns the description of the test alert. It has a first step only if the loaded testModel has one, so that
// Alertmanager chooses the same template for both.
func (s snapshot) testDescription() string {
	const what, step = "This is a test message of `quorate check`. ", "You do not need to do anything."
	loaded := byName(s.rules)[testModel]
	if loaded != nil && !strings.Contains(loaded[0].Annotations["description"], amtemplate.FirstStep) {
		return what + step
	}
	return what + amtemplate.FirstStep + step
}

// sendTestAlerts sends a test alert for each cluster. It sends one at a time, because delivery shows only in Alertmanager's counters, and
// those do not say which alert was sent. It also returns the integrations that have sent one.
func (c routing) sendTestAlerts(ctx context.Context, p prom.Client, d deliveryCheck) (items []check.Item, sentBy []string) {
	models := slices.DeleteFunc(slices.Clone(d.samples), func(sample amroute.Labels) bool { return sample["alertname"] != testModel })
	if d.testCluster != "" && len(models) > 1 {
		i := max(0, slices.IndexFunc(models, func(sample amroute.Labels) bool { return sample["cluster"] == d.testCluster }))
		models = models[i : i+1]
	}

	for _, team := range d.testTeams {
		sample := maps.Clone(models[0])
		sample[ammerge.TeamLabel] = team
		models = append(models, sample)
	}

	for _, sample := range models {
		labels := maps.Clone(sample)
		addStatusPage(ctx, p, labels)
		labels["alertname"] = pager.TestAlert
		labels["test"] = strconv.FormatInt(time.Now().Unix(), 10) // unique, so that Alertmanager does not take it for a repetition

		item := c.sendTestAlert(ctx, p, labels, d)
		if team := labels[ammerge.TeamLabel]; team != "" {
			item.Name = teamTestItem(team)
		}
		items = append(items, item)
		if item.State == check.OK {
			kinds, _ := c.integrationsOf(labels)
			sentBy = append(sentBy, kinds...)
		}
	}
	return items, sentBy
}

func teamTestItem(team string) string { return testItem + " for " + team }

// sendTestAlert sends one test alert, and waits until Alertmanager's counters show that each of its integrations has sent a message, or
// that one has failed.
//
// The test has two weaknesses. The alert goes directly to Alertmanager, so it gets only its link from the alert_relabel_configs of
// Prometheus. And the counters name no alert, so another message at the same time can count for the test alert.
func (c routing) sendTestAlert(ctx context.Context, p prom.Client, labels amroute.Labels, d deliveryCheck) check.Item {
	receivers := list(c.route.Receivers(labels))
	kinds, due := c.integrationsOf(labels)
	if kinds == nil {
		return failed(testItem, "your routes send it to "+receivers+", which has no address", "add a route for the alerts of Quorate, and reload Alertmanager")
	}

	before, err := readProgress(ctx, p)
	if err == nil {
		err = p.SendAlert(ctx, prom.NewAlert{Labels: labels, Annotations: map[string]string{
			"summary":     strings.TrimSpace("Test alert of Quorate " + labels["cluster"]),
			"description": d.testDescription,
		}})
	}
	if err != nil {
		return unknown(testItem, "cannot be sent: "+err.Error(), "allow access to /metrics and /api/v2/alerts of Alertmanager")
	}

	notBefore := time.Now().Add(due.first)
	var failing []string
	suppressor := ""
	poll := wait.Poll{What: "Alertmanager", Limit: due.last + sendTime, Show: d.show}
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		now, err := readProgress(ctx, p)
		if err != nil {
			return false, "", err
		}
		if suppressor, err = suppressorOf(ctx, p, labels); err != nil {
			return false, "", err
		}

		failing = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return now.failed[kind] <= before.failed[kind] })
		hasUnsent := slices.ContainsFunc(kinds, func(kind string) bool {
			// A heartbeat raises the counter also while the request with the test message hangs.
			isUnderWay := c.sendsHeartbeatBy(kind) && now.unfinished[kind] > before.unfinished[kind]
			return now.sent[kind] <= before.sent[kind] || isUnderWay
		})
		// If a counter rises before the test alert is due, it has counted the message of another alert. So success counts only from
		// notBefore on.
		isSent := !hasUnsent && !time.Now().Before(notBefore)
		return suppressor != "" || len(failing) > 0 || isSent, "the test message to " + receivers, nil
	})

	switch {
	case suppressor != "":
		return unknown(testItem, "not sent to "+receivers+", because it is suppressed by "+suppressor, "run this check again when that has ended")
	case len(failing) > 0:
		return failed(testItem, "an attempt to send by "+c.counted(failing...)+" has failed, for "+receivers, "correct the address, password or template that "+c.alertmanagerLog()+" names")
	case errors.Is(err, wait.ErrTimeout):
		return unknown(testItem, "Alertmanager has not sent it to "+receivers, "check the time intervals of that route, and "+c.alertmanagerLog())
	case err != nil:
		return unknown(testItem, "the result cannot be read: "+err.Error(), runAgain)
	}
	return good(testItem, "routed to "+receivers+", and Alertmanager has sent by "+c.named(kinds...)+"; check that the message has arrived, with a text")
}

// A dueTime says when Alertmanager has sent a new alert on all its routes: after the delay first at the earliest, and after last at
// the latest.
type dueTime struct{ first, last time.Duration }

// integrationsOf returns the integrations that send an alert, such as "email", and when the messages are due.
func (c routing) integrationsOf(labels amroute.Labels) (kinds []string, due dueTime) {
	for _, r := range c.route.Find(labels) {
		// An alert waits for group_wait if it starts a new group, and for up to group_interval if its group exists already.
		wait := r.Duration("group_wait")
		interval := r.Duration("group_interval")
		due.first = max(due.first, min(wait, interval))
		due.last = max(due.last, wait, interval)

		for _, receiver := range yamledit.Items(c.root, "receivers") {
			// The content of a YAML mapping alternates between keys and values.
			for pair := range slices.Chunk(receiver.Content, 2) {
				if kind, ok := strings.CutSuffix(pair[0].Value, "_configs"); ok && yamledit.Text(receiver, "name") == r.Receiver() {
					kinds = append(kinds, kind)
				}
			}
		}
	}
	return kinds, due
}

// progress has Alertmanager's counts of successful and of failed attempts to send a message, by integration.
type progress struct {
	sent, failed map[string]float64
	unfinished   map[string]float64 // messages that Alertmanager has begun, and has neither sent nor given up
}

func readProgress(ctx context.Context, p prom.Client) (progress, error) {
	metrics, err := p.AlertmanagerMetrics(ctx)
	if err != nil {
		return progress{}, err
	}
	attempts, failures := readCounters(metrics)
	begun := byIntegration(metrics, "alertmanager_notifications_total")
	givenUp := byIntegration(metrics, "alertmanager_notifications_failed_total")

	now := progress{sent: map[string]float64{}, failed: failures, unfinished: map[string]float64{}}
	for kind := range attempts {
		now.sent[kind] = attempts[kind] - failures[kind]
		now.unfinished[kind] = begun[kind] - givenUp[kind] - now.sent[kind]
	}
	return now, nil
}

// suppressorOf returns what suppresses the test alert in Alertmanager, such as a silence, or "" if nothing does.
func suppressorOf(ctx context.Context, p prom.Client, labels amroute.Labels) (string, error) {
	found, err := p.Alerts(ctx, "test="+strconv.Quote(labels["test"]))
	for _, a := range found {
		if a.Labels["cluster"] == labels["cluster"] && a.IsSuppressed() {
			return a.SuppressedBy(), nil
		}
	}
	return "", err
}
