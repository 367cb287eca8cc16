package promcheck

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"syscall"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/pager/client"
)

const alertmanagerItem = "Alertmanager"

func (s snapshot) checkAlertmanagers(ctx context.Context, p client.Pager, example routing, alerts []amroute.Labels) (items []check.Item) {
	all, err := p.Alertmanagers(ctx)
	switch {
	case err != nil:
		return []check.Item{unreadable(alertmanagerItem, err)}
	case len(all) == 0:
		return []check.Item{failed(alertmanagerItem, "Prometheus has no Alertmanager, so no alert is sent",
			"add `alerting: {alertmanagers: [{static_configs: [{targets: ['HOST:9093']}]}]}` to prometheus.yml, and reload Prometheus")}
	case p.Alertmanager != "":
		return s.checkAlertmanager(ctx, p, example, alerts, true)
	}
	for _, address := range all {
		var same bool
		p.Alertmanager, same = addressFromHere(*address, p.Prometheus)
		items = append(items, s.checkAlertmanager(ctx, p, example, alerts, same)...)
	}
	return items
}

func isLoopback(u *url.URL) bool {
	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}

// addressFromHere returns the address of an Alertmanager for this machine, and whether Prometheus uses the same one. A loopback address
// means the machine of Prometheus.
func addressFromHere(alertmanager url.URL, prometheus string) (address string, same bool) {
	machine, err := url.Parse(client.WithoutLogin(prometheus))
	if err != nil || isLoopback(machine) || !isLoopback(&alertmanager) {
		return alertmanager.String(), true
	}
	alertmanager.Host = net.JoinHostPort(machine.Hostname(), alertmanager.Port())
	return alertmanager.String(), false
}

// checkAlertmanager checks the Alertmanager of p. mustListen is false for a guessed address.
func (s snapshot) checkAlertmanager(ctx context.Context, p client.Pager, example routing, alerts []amroute.Labels, mustListen bool) []check.Item {
	address := cmp.Or(client.WithoutLogin(p.Alertmanager), "--alertmanager")
	status, err := p.Status(ctx)
	var config routing
	if err == nil {
		config, err = parseRouting([]byte(status.Config.Original))
	}
	switch {
	case mustListen && errors.Is(err, syscall.ECONNREFUSED):
		return []check.Item{failed(alertmanagerItem, address+" refuses the connection",
			"start Alertmanager, or correct its address in prometheus.yml; if it has another address from here, use --alertmanager URL")}
	case client.NeedsLogin(err):
		return []check.Item{unknown(alertmanagerItem, address+" needs a login", "add --alertmanager https://USER:PASSWORD@HOST:PORT")}
	case err != nil:
		return []check.Item{unknown(alertmanagerItem, address+" cannot be read from this machine: "+err.Error(),
			"check that Alertmanager runs; then use --alertmanager URL, or run this check on the machine of Prometheus")}
	}
	var clusters []string
	for _, t := range s.targets {
		clusters = append(clusters, t.cluster)
	}
	samples := sampleAlerts(alerts, distinct(clusters))
	items := slices.Concat([]check.Item{
		good(alertmanagerItem, address+" answers"),
		config.checkRoutes(example, samples),
		config.checkInhibitions(example, alerts),
	}, config.checkReceivers(example, samples), config.checkNotifications(ctx, p, samples))
	if u, err := url.Parse(address); err == nil && isLoopback(u) {
		items = append(items, config.checkLocalFile(example, samples)...)
	}
	return items
}
