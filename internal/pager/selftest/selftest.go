// Package selftest sends a test alert through the pager of a node: from Prometheus through Alertmanager to the relay.
package selftest

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/wait"
)

// A Chain is the path of an alert through the pager of one node: Prometheus, Alertmanager, the relay and the receivers.
type Chain struct {
	prom.Client
	Peers  []string     // addresses of the other Alertmanagers
	Report func(string) // called with a line for each successful step, warning and note
}

// Local returns the chain of this node.
func Local(report func(string)) Chain {
	return Chain{Client: prom.Here(), Peers: installedPeers(), Report: report}
}

// The time limits of the steps of a test. The rule needs a scrape and an evaluation, which take up to 15 s each. Before the delivery,
// Alertmanager may wait for the group_interval and for the other pagers, and may need a second attempt.
const (
	ruleTimeout         = 60 * time.Second
	alertmanagerTimeout = 30 * time.Second
	deliveryTimeout     = 2 * time.Minute
)

// setAddressesAdvice tells the user how to add or change an address.
const setAddressesAdvice = "run `quorate pager install` with --notify for each address that you want to keep, because they replace the installed ones"

// Test sends a test alert, and waits until each receiver of critical alerts has accepted it. It returns a *prom.BrokenError for the first
// step that fails.
func (c Chain) Test(ctx context.Context) error {
	began := time.Now()
	report := func(format string, args ...any) {
		c.Report(fmt.Sprintf("%5.1f s  ", time.Since(began).Seconds()) + fmt.Sprintf(format, args...))
	}

	trial, err := prom.AskRelay[relay.Trial](ctx, c.Client, http.MethodPost, "/test")
	if err != nil {
		return broken("relay", err.Error(), "install the pager with `quorate pager install`, or check `journalctl -u "+pager.RelayUnit+"`")
	}
	if len(trial.Results) == 0 {
		return broken("receivers", "no address receives critical alerts", "add one: "+setAddressesAdvice)
	}

	if err := c.waitForRule(ctx, trial.ID); err != nil {
		return err
	}
	report("Prometheus fires the test alert")
	if err := c.waitForAlertmanager(ctx, trial.ID); err != nil {
		return err
	}
	report("Alertmanager has received the alert and sends it to the receiver %s", pager.PageReceiver)

	c.ReportNeighbors(ctx)
	c.ReportSilences(ctx)
	return c.waitForReceivers(ctx, report)
}

// retryUntilSuccess calls attempt each second until it succeeds. At the time limit, it returns the last error.
func retryUntilSuccess(ctx context.Context, limit time.Duration, attempt func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	eachSecond := wait.Policy{Tries: math.MaxInt, Pauses: []time.Duration{time.Second}}
	return wait.Retry(ctx, eachSecond, func(context.Context) error { return attempt() })
}

// waitForRule waits until Prometheus fires the alert of the test with this id.
func (c Chain) waitForRule(ctx context.Context, id string) error {
	return retryUntilSuccess(ctx, ruleTimeout, func() error {
		r, err := c.Rule(ctx, pager.TestAlert)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(r.Alerts, func(a *v1.Alert) bool { return string(a.Labels["test"]) == id }) {
			return nil // the rule has no "for", so a listed alert is firing
		}
		return broken("rule", "the test alert does not fire, because Prometheus cannot scrape the relay", "see "+c.Prometheus+"/targets for the reason")
	})
}

// waitForAlertmanager waits until Alertmanager has the alert of the test with this id, and routes it to the receiver of critical alerts.
func (c Chain) waitForAlertmanager(ctx context.Context, id string) error {
	return retryUntilSuccess(ctx, alertmanagerTimeout, func() error {
		all, err := c.Alerts(ctx)
		if err != nil {
			return broken("Alertmanager", err.Error(), "check `journalctl -u "+pager.AlertmanagerUnit+"`")
		}
		i := slices.IndexFunc(all, func(t prom.Alert) bool { return t.Labels["test"] == id })
		switch {
		case i < 0:
			return broken("Alertmanager", "the alert fires, but Alertmanager has not received it", "check `journalctl -u "+pager.PrometheusUnit+"`")
		case all[i].SuppressedBy() != "":
			return broken("route", "the test alert is suppressed by "+all[i].SuppressedBy(), "end a silence with `quorate silence end ID`")
		case !slices.Contains(all[i].ReceiverNames(), pager.PageReceiver):
			return broken("route", "Alertmanager does not send critical alerts to the receiver "+pager.PageReceiver, "run `quorate pager install` to restore its configuration")
		}
		return nil
	})
}

// waitForReceivers waits until each receiver has accepted the test message, and reports each of them once.
func (c Chain) waitForReceivers(ctx context.Context, report func(string, ...any)) error {
	reported := map[string]bool{}
	return retryUntilSuccess(ctx, deliveryTimeout, func() error {
		trial, err := prom.AskRelay[relay.Trial](ctx, c.Client, http.MethodGet, "/test")
		if err != nil {
			return broken("relay", err.Error(), "check `journalctl -u "+pager.RelayUnit+"`")
		}

		for _, r := range trial.Results {
			if to := r.To(); !r.Accepted.IsZero() && !reported[to] {
				reported[to] = true
				report("%s: %s", to, r.AcceptedBy())
			}
		}

		i := slices.IndexFunc(trial.Results, func(r relay.Result) bool { return r.Accepted.IsZero() })
		if i < 0 {
			return nil
		}
		missing := trial.Results[i]
		link := fmt.Sprintf("%s, %s", missing.To(), missing.Kind)
		if missing.Error == "" {
			return broken(link, "Alertmanager has not sent the message yet", "check `journalctl -u "+pager.AlertmanagerUnit+"`")
		}
		return broken(link, missing.Error, "correct the address: "+setAddressesAdvice)
	})
}

// ReportSilences lists the silences. They can hide real alerts even though the test alert arrives.
func (c Chain) ReportSilences(ctx context.Context) {
	all, err := c.Silences(ctx)
	if err != nil {
		c.Report("WARNING: cannot " + err.Error())
	}
	for _, s := range all {
		c.Report("NOTE: there is the silence " + s.Describe(time.Now()))
	}
}

func broken(link, why, do string) error { return &prom.BrokenError{Link: link, Why: why, Do: do} }
