package promcheck

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/wait"
)

const (
	testItem = "test alert"
	// testModel is the alert whose labels the test alert has.
	testModel = "ClusterQuorumLost"
	// sendTime is how long an Alertmanager can need for a message that is due: it waits for its peers and for the service.
	sendTime = time.Minute
)

// sendTestAlerts sends an alert for each cluster, one after the other, because the counters of Alertmanager do not name the alert.
func (c routing) sendTestAlerts(ctx context.Context, p client.Pager, samples []amroute.Labels, show func(string)) (items []check.Item) {
	for _, sample := range samples {
		if sample["alertname"] != testModel {
			continue
		}
		labels := maps.Clone(sample)
		labels["alertname"] = pager.TestAlert
		labels["test"] = strconv.FormatInt(time.Now().Unix(), 10) // so that it is no repetition
		items = append(items, c.sendTestAlert(ctx, p, labels, show))
	}
	return items
}

func (c routing) sendTestAlert(ctx context.Context, p client.Pager, labels amroute.Labels, show func(string)) check.Item {
	receivers := list(c.route.Receivers(labels))
	kinds, due := c.integrationsOf(labels)
	if kinds == nil {
		return failed(testItem, "your routes send it to "+receivers+", which has no address", "add a route for the alerts of Quorate, and reload Alertmanager")
	}

	before, err := readProgress(ctx, p)
	if err == nil {
		err = p.SendAlert(ctx, client.NewAlert{Labels: labels, Annotations: map[string]string{
			"summary":     strings.TrimSpace("Test alert of Quorate " + labels["cluster"]),
			"description": "This is a test message of `quorate check`. First step: You do not need to do anything.",
		}})
	}
	if err != nil {
		return unknown(testItem, "cannot be sent: "+err.Error(), "allow access to /metrics and /api/v2/alerts of Alertmanager")
	}

	notBefore := time.Now().Add(due.first)
	var failing []string
	suppressor := ""
	poll := wait.Poll{What: "Alertmanager", Limit: due.last + sendTime, Show: show}
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		now, err := readProgress(ctx, p)
		if err != nil {
			return false, "", err
		}
		if suppressor, err = suppressorOf(ctx, p, labels); err != nil {
			return false, "", err
		}

		failing = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return now.failed[kind] <= before.failed[kind] })
		hasUnsent := slices.ContainsFunc(kinds, func(kind string) bool { return now.sent[kind] <= before.sent[kind] })
		// Before the test alert is due, a counter that has risen stands for the message of another alert.
		isSent := !hasUnsent && !time.Now().Before(notBefore)
		return suppressor != "" || len(failing) > 0 || isSent, "the test message to " + receivers, nil
	})

	switch {
	case suppressor != "":
		return unknown(testItem, "not sent to "+receivers+", because it is suppressed by "+suppressor, "run this check again when that has ended")
	case len(failing) > 0:
		return failed(testItem, "an attempt to send by "+list(failing)+" has failed, for "+receivers, "correct the address, password or template that the log of Alertmanager names")
	case errors.Is(err, wait.ErrTimeout):
		return unknown(testItem, "Alertmanager has not sent it to "+receivers, "check the time intervals of that route, and the log of Alertmanager")
	case err != nil:
		return unknown(testItem, "the result cannot be read: "+err.Error(), runAgain)
	}
	return good(testItem, "routed to "+receivers+", and Alertmanager has sent by "+list(kinds)+"; check that the message has arrived, with a text")
}

// A dueTime is the range of times after which Alertmanager sends a new alert.
type dueTime struct{ first, last time.Duration }

// integrationsOf returns the integrations that send an alert, such as "email".
func (c routing) integrationsOf(labels amroute.Labels) (kinds []string, due dueTime) {
	for _, r := range c.route.Find(labels) {
		// An alert waits for group_wait if it starts a new group, and for up to group_interval if its group exists already.
		wait := r.Duration("group_wait")
		interval := r.Duration("group_interval")
		due.first = max(due.first, min(wait, interval))
		due.last = max(due.last, wait, interval)

		for _, receiver := range yamledit.Items(c.root, "receivers") {
			for pair := range slices.Chunk(receiver.Content, 2) {
				if kind, ok := strings.CutSuffix(pair[0].Value, "_configs"); ok && yamledit.Text(receiver, "name") == r.Receiver() {
					kinds = append(kinds, kind)
				}
			}
		}
	}
	return kinds, due
}

// progress is the number of finished attempts to send a message, by integration.
type progress struct{ sent, failed map[string]float64 }

func readProgress(ctx context.Context, p client.Pager) (progress, error) {
	metrics, err := p.AlertmanagerMetrics(ctx)
	if err != nil {
		return progress{}, err
	}
	attempts, failures := readCounters(metrics)
	for kind := range attempts {
		attempts[kind] -= failures[kind]
	}
	return progress{sent: attempts, failed: failures}, nil
}

// suppressorOf returns what prevents a message about the test alert, or "".
func suppressorOf(ctx context.Context, p client.Pager, labels amroute.Labels) (string, error) {
	found, err := p.Alerts(ctx, "test="+strconv.Quote(labels["test"]))
	for _, a := range found {
		if a.Labels["cluster"] == labels["cluster"] && a.IsSuppressed() {
			return a.SuppressedBy(), nil
		}
	}
	return "", err
}
