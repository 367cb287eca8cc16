package promcheck

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/packaging"
)

const mergeRepair = "run `quorate bundle alertmanager --write /etc/prometheus/alertmanager.yml`, and reload Alertmanager"

// routing is a configuration of Alertmanager.
type routing struct {
	root        *yaml.Node
	route       *amroute.Route
	names       map[string]string    // of integrations, for people
	Inhibitions []amroute.Inhibition `yaml:"inhibit_rules"`
	Receivers   []receiver
}

type receiver struct {
	Name     string
	Webhooks []webhook            `yaml:"webhook_configs"`
	Mails    []mail               `yaml:"email_configs"`
	Others   map[string]yaml.Node `yaml:",inline"` // such as slack_configs
}

type mail struct{ To string }

// isPlaceholder reports whether the address is one of the examples in Debian's default alertmanager.yml.
func (m mail) isPlaceholder() bool {
	return strings.HasSuffix(m.To, "@example.org") && strings.HasPrefix(m.To, "team-")
}

type webhook struct {
	URL       string
	MaxAlerts int `yaml:"max_alerts"`
}

// isHidden reports whether Alertmanager has masked the URL in its status, which it does since version 0.26.
func (w webhook) isHidden() bool { return w.URL == "<secret>" }

func parseRouting(text []byte) (r routing, err error) {
	r.root, err = yamledit.Parse(text)
	if err != nil || yamledit.Text(r.root, "route", "receiver") == "" {
		return r, errors.New("the answer has no valid configuration")
	}
	if err := r.root.Decode(&r); err != nil {
		return r, yamledit.Redact(err)
	}
	r.route, err = amroute.Read(yamledit.Get(r.root, "route"))
	return r, err
}

func shippedRouting() (routing, error) {
	text, err := fs.ReadFile(packaging.Examples(), packaging.Alertmanager)
	if err != nil {
		return routing{}, err
	}
	return parseRouting(text)
}

// alertLabels returns the labels of each alert that are known before it fires.
func alertLabels(rules []rule) (all []amroute.Labels) {
	for _, r := range rules {
		if !r.isRecord() {
			all = append(all, amroute.Labels{"alertname": r.Name, "subject": r.Labels["subject"], "severity": r.Labels["severity"]})
		}
	}
	return all
}

// sampleAlerts returns a few typical alerts of each severity for each cluster, with the labels that Prometheus would give them. Routes are
// checked only with these samples, because a user may route other single alerts elsewhere on purpose.
func (s snapshot) sampleAlerts(alerts []amroute.Labels, external map[string]string) (all []amroute.Labels) {
	loaded := byName(s.rules)
	for _, name := range []string{testModel, "NodeDown", "CephPGsInactive", "CorosyncLinkDown", "NodeAway"} {
		labels := alerts[slices.IndexFunc(alerts, func(a amroute.Labels) bool { return a["alertname"] == name })]
		if rules := loaded[name]; rules != nil {
			labels = rules[0].Labels
		}
		if s.core != nil && labels["severity"] == "info" { // the core has no such alerts
			continue
		}
		all = append(all, s.inEachCluster(name, labels, external)...)
	}
	return all
}

// loadedAlerts returns each alert of Quorate that Prometheus has loaded, for each cluster.
func (s snapshot) loadedAlerts(external map[string]string) (all []amroute.Labels) {
	for _, r := range s.rules {
		if !r.isRecord() {
			all = append(all, s.inEachCluster(r.Name, r.Labels, external)...)
		}
	}
	return all
}

// inEachCluster returns the labels that Prometheus would give to an alert in each cluster.
func (s snapshot) inEachCluster(name string, labels, external map[string]string) (all []amroute.Labels) {
	var clusters []string
	for _, t := range s.targets {
		clusters = append(clusters, t.cluster)
	}
	if clusters == nil {
		clusters = []string{""}
	}

	for _, cluster := range distinct(clusters) {
		sample := amroute.Labels{}
		maps.Copy(sample, external)
		maps.Copy(sample, amroute.ExpandLabels(labels, cluster))
		sample["alertname"] = name
		all = append(all, sample)
	}
	return all
}

func (c routing) receiverOf(r *amroute.Route) receiver {
	for _, one := range c.Receivers {
		if one.Name == r.Receiver() {
			return one
		}
	}
	return receiver{Name: r.Receiver()}
}

// hasAddress reports whether the receiver of a route has any integration, and so sends messages.
func (c routing) hasAddress(r *amroute.Route) bool {
	to := c.receiverOf(r)
	hasOtherIntegration := slices.ContainsFunc(sortedKeys(to.Others), func(key string) bool { return strings.HasSuffix(key, "_configs") })
	return len(to.Webhooks) > 0 || len(to.Mails) > 0 || hasOtherIntegration
}

// checkRoutes checks that alerts with the severity "info" cause no message, because they exist only to suppress other alerts. That is the
// only route that Quorate needs; the user's own routes send all other alerts.
func (c routing) checkRoutes(samples []amroute.Labels) check.Item {
	for _, alert := range samples {
		if alert["severity"] == "info" && slices.ContainsFunc(c.route.Find(alert), c.hasAddress) {
			return failed("routes", "alerts that only suppress others, such as "+alert["alertname"]+", cause messages", mergeRepair)
		}
	}
	return good("routes", "alerts that only suppress others are not sent")
}

// checkDelays warns about each setting of a route that mutes or delays critical alerts.
func (c routing) checkDelays(alerts []amroute.Labels) (items []check.Item) {
	for _, delay := range c.route.CriticalDelays(alerts) {
		if c.hasAddress(delay.Route) {
			items = append(items, warning("routes", delay.Problem, delay.Repair))
		}
	}
	return items
}

// checkTemplates returns an untested item if receivers of Quorate's alerts need a template file of the bundle. Alertmanager does not report
// that such a file is missing, so only a test alert can show it.
func (c routing) checkTemplates(samples []amroute.Labels) []check.Item {
	var names []string
	for _, r := range yamledit.Items(c.root, "receivers") {
		name := yamledit.Text(r, "name")
		needsFile := strings.Contains(yamledit.Canonical(r), `template \"quorate.`)
		for _, d := range amtemplate.Defaults() {
			needsFile = needsFile || d.IsUsedBy(r)
		}
		if needsFile && slices.ContainsFunc(samples, func(a amroute.Labels) bool { return slices.Contains(c.route.Receivers(a), name) }) {
			names = append(names, name)
		}
	}
	if names == nil {
		return nil
	}
	return []check.Item{untested("message text", "the text for "+list(names)+" needs a template file, and it is unknown if Alertmanager finds it",
		`add --test-alert, and check that a line of the message begins with "First step"`)}
}

// checkReceivers checks that the sample alerts reach a receiver with a real address: not an empty receiver, a placeholder from an example,
// or a copy that an older version of Quorate has made.
func (c routing) checkReceivers(example routing, samples []amroute.Labels) (items []check.Item) {
	const (
		name   = "receivers"
		repair = "enter your own service in alertmanager.yml, or route these alerts to it, and reload Alertmanager; " +
			"after `quorate connect`, repeat it with --notify ADDRESS; for a pager, run `quorate pager install --notify ADDRESS`"
	)

	var used, empty, placeholders []string
	hidden := ""
	for _, alert := range samples {
		if alert["severity"] == "info" {
			continue
		}
		routes := c.route.Find(alert)
		for _, r := range routes {
			to := c.receiverOf(r)
			used = append(used, to.Name)
			switch {
			case !slices.ContainsFunc(routes, c.hasAddress):
				empty = append(empty, to.Name)
			case slices.ContainsFunc(example.Receivers, to.sharesWebhook), slices.ContainsFunc(to.Mails, mail.isPlaceholder):
				placeholders = append(placeholders, to.Name)
			case slices.ContainsFunc(to.Webhooks, webhook.isHidden):
				hidden = "; Alertmanager hides the URLs of webhooks"
			}
		}
	}

	if empty != nil {
		items = append(items, failed(name, "no address in "+list(empty), repair))
	}
	if placeholders != nil {
		items = append(items, failed(name, "the placeholder address of an example is still in "+list(placeholders), repair))
	}
	if slices.ContainsFunc(used, ammerge.IsCopy) {
		items = append(items, failed(name, "alerts go to copies of your receivers from an older version, which can have an old address", mergeRepair))
	}
	return orGood(items, name, list(used)+hidden)
}

func (r receiver) sharesWebhook(example receiver) bool {
	return slices.ContainsFunc(r.Webhooks, func(w webhook) bool { return slices.Contains(example.Webhooks, w) })
}
