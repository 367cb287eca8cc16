package promcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
)

// checkNotifications checks Alertmanager's counters of sent and failed notifications. The counters begin at its start, and include
// alerts that are not Quorate's, so single failures prove nothing. An integration such as email fails the check only if all its
// attempts have failed. tested has the integrations that have just sent a test alert.
func (c routing) checkNotifications(ctx context.Context, p prom.Client, samples []amroute.Labels, tested []string) (items []check.Item) {
	const name = "notifications"
	metrics, err := p.AlertmanagerMetrics(ctx)
	if err != nil {
		return []check.Item{unknown(name, "cannot be read: "+err.Error(), "allow access to /metrics of Alertmanager")}
	}

	if reloaded, known := metrics.One("alertmanager_config_last_reload_successful"); known && reloaded == 0 {
		items = append(items, failed(alertmanagerItem, "the last reload failed, so Alertmanager uses an older configuration",
			"correct the error in the log of Alertmanager, and reload it"))
	}

	attempts, failures := readCounters(metrics)
	var counts []string
	for _, kind := range sortedKeys(attempts) {
		switch {
		case attempts[kind] == 0, c.entriesFor(kind, samples) == nil:
		case failures[kind] >= attempts[kind]:
			items = append(items, failed(name, "each attempt to send by "+c.counted(kind)+" has failed since Alertmanager started",
				"correct the address, password or template that "+c.alertmanagerLog()+" names; then reload it, and send a test alert"))
		case failures[kind] > attempts[kind]/2 && slices.Contains(tested, kind):
			// The failures are older than a repair, or they are those of another receiver.
			found := fmt.Sprintf("the test alert was sent by %s; %.0f other attempts have failed since Alertmanager started", c.named(kind), failures[kind])
			items = append(items, warning(name, found, "none, unless the log of Alertmanager has new errors; a restart resets these counters"))
		case failures[kind] > attempts[kind]/2:
			items = append(items, unknown(name, "most attempts to send by "+c.counted(kind)+" have failed since Alertmanager started",
				"correct what "+c.alertmanagerLog()+" names; then reload it, and add --test-alert; a restart resets these counters"))
		case c.sendsHeartbeatBy(kind) && !slices.Contains(tested, kind):
			items = append(items, untested(name, "the counters of "+c.named(kind)+" include the heartbeat, so delivery is unknown", "add --test-alert"))
		default:
			counts = append(counts, fmt.Sprintf("%s %.0f sent, %.0f failed", c.named(kind), attempts[kind]-failures[kind], failures[kind]))
		}
	}

	if counts == nil && items == nil {
		return []check.Item{untested(name, "none since Alertmanager started, so delivery is unknown", "add --test-alert; for a pager, run `quorate pager test`")}
	}
	items = orGood(items, name, "attempts since Alertmanager started: "+strings.Join(counts, "; "))
	return append(items, c.checkRefusals(metrics, samples)...)
}

// sendsHeartbeatBy reports whether the counters of an integration include the heartbeat, which is sent once a minute. Our receivers for it
// use the integration for Discord, as those for ntfy do.
func (c routing) sendsHeartbeatBy(kind string) bool {
	return kind == "discord" && slices.ContainsFunc(c.Receivers, func(r receiver) bool {
		_, usesDiscord := r.Others["discord_configs"]
		return usesDiscord && (r.Name == pager.HeartbeatReceiver || r.Name == ammerge.HeartbeatReceiver)
	})
}

// counted names what the counters of some integrations count, after the words "send by".
func (c routing) counted(kinds ...string) string {
	if slices.ContainsFunc(kinds, c.sendsHeartbeatBy) {
		return c.named(kinds...) + " (or to the heartbeat's URL)"
	}
	return c.named(kinds...)
}

// named lists integrations by the names that people know.
func (c routing) named(kinds ...string) string {
	var names []string
	for _, kind := range kinds {
		names = append(names, cmp.Or(c.names[kind], kind))
	}
	return list(names)
}

// readCounters returns the attempts to send a message, and the failed ones, by integration.
func readCounters(metrics collector.MetricSet) (attempts, failures map[string]float64) {
	return byIntegration(metrics, "alertmanager_notification_requests_total"), byIntegration(metrics, "alertmanager_notification_requests_failed_total")
}

func byIntegration(metrics collector.MetricSet, name string) map[string]float64 {
	sums := map[string]float64{}
	for _, m := range metrics[name].GetMetric() {
		for _, label := range m.GetLabel() {
			if label.GetName() == "integration" {
				sums[label.GetValue()] += m.GetCounter().GetValue()
			}
		}
	}
	return sums
}
