package prom

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/text/promtext"
)

// SendCounts has the counters of Prometheus for one Alertmanager, since its start. Whether they count requests or alerts, and whether Sent
// includes the failed ones, depends on its version.
type SendCounts struct{ Sent, Failed float64 }

// An AlertingState is what the metrics of Prometheus say about its alerts.
type AlertingState struct {
	LoadedAt float64 // when it has last loaded its configuration and its rules, in Unix seconds; 0 if that is unknown
	// Sends has the counters by the base URL of each Alertmanager. Prometheus 2.42 keeps those of URLs that it no longer uses.
	Sends map[string]SendCounts
}

// AlertingState reads the metrics of Prometheus about itself. It parses only the lines that it needs, because an exporter calls it without
// pause.
func (p Client) AlertingState(ctx context.Context) (state AlertingState, _ error) {
	const (
		loaded = "prometheus_config_last_reload_success_timestamp_seconds"
		sent   = "prometheus_notifications_sent_total"
		failed = "prometheus_notifications_errors_total"
	)
	prometheus, err := p.program("Prometheus", p.Prometheus, p.limits())
	if err != nil {
		return state, err
	}
	text, err := prometheus.send(ctx, request{path: "/metrics"})
	if err != nil {
		return state, err
	}

	var needed strings.Builder
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, []byte(loaded)) || bytes.HasPrefix(line, []byte(sent)) || bytes.HasPrefix(line, []byte(failed)) {
			needed.Write(line)
		}
	}
	families, err := promtext.Parse(needed.String())
	if err != nil {
		return state, fmt.Errorf("its metrics: %w", err)
	}

	metrics := collector.MetricSet(families)
	state.LoadedAt, _ = metrics.One(loaded)
	state.Sends = map[string]SendCounts{}
	sentTo := metrics.By(sent, "alertmanager")
	for address, failures := range metrics.By(failed, "alertmanager") {
		if u, err := url.Parse(address); err == nil {
			state.Sends[AlertmanagerBase(u).String()] = SendCounts{Sent: sentTo[address], Failed: failures}
		}
	}
	return state, nil
}

// AddressFromHere converts the address that Prometheus has for an Alertmanager to one that works from this machine. If Prometheus runs
// elsewhere and uses a loopback address, the host of Prometheus replaces it, and same is false.
func (p Client) AddressFromHere(alertmanager url.URL) (address string, same bool) {
	machine, err := url.Parse(WithoutLogin(p.Prometheus))
	if err != nil || isLoopback(machine) || !isLoopback(&alertmanager) {
		return alertmanager.String(), true
	}
	alertmanager.Host = net.JoinHostPort(machine.Hostname(), alertmanager.Port())
	return alertmanager.String(), false
}

func isLoopback(u *url.URL) bool {
	ip := net.ParseIP(u.Hostname())
	return strings.EqualFold(u.Hostname(), "localhost") || ip.IsLoopback() || ip.IsUnspecified()
}
