package promcheck

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"slices"
	"syscall"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
)

const alertmanagerItem = "Alertmanager"

// A deliveryCheck holds the inputs for checking an Alertmanager.
type deliveryCheck struct {
	example             routing          // the Alertmanager configuration that Quorate ships
	alerts              []amroute.Labels // the labels of all alerts that Quorate ships
	samples             []amroute.Labels // a few alerts, with the labels that the checked Prometheus would give them; nil if these are unknown
	loaded              []amroute.Labels // all loaded alerts, with such labels
	sender              ammerge.Sender   // all loaded rules
	lacksExternalLabels bool             // the external labels of Prometheus could not be read
	lacksRules          bool             // no rules of Quorate were found, so it is unknown which inhibition rules fit
	isCore              bool             // Prometheus has only the core alerts
	usesBundle          bool
	testAlert           bool
	testCluster         string
	testTeams           []string
	testDescription     string
	show                func(line string)
	names               map[string]string // of integrations, for people
	unread              *int              // counts the Alertmanagers whose state is unknown; can be nil
}

// checkAlertmanagers checks each Alertmanager to which Prometheus sends alerts. If the user has named one in p.Alertmanager, it reads
// the configuration of only that one.
func (s snapshot) checkAlertmanagers(ctx context.Context, p prom.Client, d deliveryCheck) (items []check.Item) {
	all, err := p.Alertmanagers(ctx)
	switch {
	case err != nil:
		return []check.Item{unreadable(alertmanagerItem, err)}
	case len(all) == 0:
		return []check.Item{failed(alertmanagerItem, "Prometheus has no Alertmanager, so no alert is sent",
			"add `alerting: {alertmanagers: [{static_configs: [{targets: ['HOST:9093']}]}]}` to prometheus.yml, and reload Prometheus")}
	}

	external, err := p.ExternalLabels(ctx)
	if err != nil {
		items = append(items, untested("external labels", "unknown, so the routes are checked without them: "+err.Error(),
			"allow access to /api/v1/status/config of Prometheus"))
	}
	d.lacksExternalLabels = err != nil
	d.sender.External = external
	if s.hasRulesAndTargets() {
		d.testDescription = s.testDescription()
		d.samples = s.sampleAlerts(d.alerts, external)
		d.loaded = s.loadedAlerts(external)
	}

	found := append(checkLogins(ctx, p, all), d.checkEach(ctx, p, all)...)
	if slices.ContainsFunc(found, func(i check.Item) bool { return i.Name == alertmanagerItem && i.State == check.Failed }) {
		return append(items, found...) // checkSending could wait for minutes, and would only repeat that
	}
	return slices.Concat(items, checkSending(ctx, p, all, d.show), found)
}

// checkEach checks p.Alertmanager, or without one, all.
func (d deliveryCheck) checkEach(ctx context.Context, p prom.Client, all []*url.URL) (items []check.Item) {
	if p.Alertmanager != "" {
		const mustListen = true // the user has given this address
		return d.checkAlertmanager(ctx, p, mustListen)
	}

	for _, address := range all {
		var same bool
		p.Alertmanager, same = p.AddressFromHere(*address)
		items = append(items, d.checkAlertmanager(ctx, p, same)...)
	}
	return items
}

// checkAlertmanager checks the routes, inhibitions, receivers and deliveries of the Alertmanager of p. If mustListen is set, a refused
// connection is a failure. Otherwise the address is only a guess, and the result is unknown.
func (d deliveryCheck) checkAlertmanager(ctx context.Context, p prom.Client, mustListen bool) []check.Item {
	address := cmp.Or(prom.WithoutLogin(p.Alertmanager), "--alertmanager")
	status, err := p.Status(ctx)
	var config routing
	if err == nil {
		config, err = parseRouting([]byte(status.Config.Original))
	}
	config.names = d.names
	isDown := mustListen && errors.Is(err, syscall.ECONNREFUSED)
	if err != nil && !isDown && d.unread != nil {
		*d.unread++
	}
	switch {
	case isDown:
		return []check.Item{failed(alertmanagerItem, address+" refuses the connection",
			"start Alertmanager, or correct its address in prometheus.yml; if it has another address from here, use --alertmanager URL")}
	case errors.Is(err, fs.ErrPermission):
		return []check.Item{unknown(alertmanagerItem, address+" needs a login, which only root can read", "run this check as root")}
	case prom.NeedsLogin(err):
		return []check.Item{unknown(alertmanagerItem, address+" needs a login", "add --alertmanager https://USER:PASSWORD@HOST:PORT")}
	case err != nil:
		return []check.Item{unknown(alertmanagerItem, address+" cannot be read from this machine: "+err.Error(),
			"check that Alertmanager runs; then use --alertmanager URL, or run this check on the machine of Prometheus")}
	}

	answers := good(alertmanagerItem, address+" answers")
	inhibitions := d.checkInhibitions(config)
	if d.samples == nil {
		items := slices.Concat([]check.Item{answers}, inhibitions, notChecked("routes", "receivers", "notifications"))
		if d.testAlert {
			items = append(items, notChecked("test alert")...)
		}
		return items
	}

	receivers := config.checkReceivers(d.example, d.samples)
	if d.lacksExternalLabels && receivers[0].State == check.Failed {
		receivers = []check.Item{unknown("receivers", "without the external labels: "+receivers[0].Found, "")}
	}
	items := slices.Concat([]check.Item{answers, config.checkRoutes(d.samples)}, config.checkDelays(d.loaded), inhibitions, receivers)
	if !d.testAlert {
		return slices.Concat(items, config.checkTemplates(d.samples), config.checkNotifications(ctx, p, d.samples, nil))
	}

	tests, sentBy := config.sendTestAlerts(ctx, p, d)
	return slices.Concat(items, tests, config.checkNotifications(ctx, p, d.samples, sentBy))
}
