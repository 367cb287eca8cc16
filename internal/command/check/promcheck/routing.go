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
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/packaging"
)

const mergeRepair = "run `quorate bundle alertmanager --write /etc/prometheus/alertmanager.yml`, and reload Alertmanager"

// routing is a configuration of Alertmanager.
type routing struct {
	root        *yaml.Node
	route       *amroute.Route
	Inhibitions []inhibition `yaml:"inhibit_rules"`
	Receivers   []receiver
}

type receiver struct {
	Name     string
	Webhooks []webhook            `yaml:"webhook_configs"`
	Mails    []mail               `yaml:"email_configs"`
	Others   map[string]yaml.Node `yaml:",inline"` // such as slack_configs
}

type mail struct{ To string }

// isPlaceholder reports whether the address is one of Debian's default file.
func (m mail) isPlaceholder() bool {
	return strings.HasSuffix(m.To, "@example.org") && strings.HasPrefix(m.To, "team-")
}

type webhook struct {
	URL       string
	MaxAlerts int `yaml:"max_alerts"`
}

// isHidden is true since Alertmanager 0.26.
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

func texts(list *yaml.Node) (all []string) {
	for _, item := range yamledit.Items(list) {
		all = append(all, item.Value)
	}
	return all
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

// sampleAlerts returns an alert for each main route and cluster. A user may route single other alerts elsewhere.
func sampleAlerts(alerts []amroute.Labels, clusters []string) (all []amroute.Labels) {
	if len(clusters) == 0 {
		clusters = []string{""}
	}
	names := []string{"ClusterQuorumLost", "NodeDown", "CephPGsInactive", "CorosyncLinkDown", "NodeAway"}
	for _, alert := range alerts {
		if !slices.Contains(names, alert["alertname"]) {
			continue
		}
		for _, cluster := range clusters {
			sample := maps.Clone(alert)
			sample["cluster"] = cluster
			all = append(all, sample)
		}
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

func (c routing) hasAddress(r *amroute.Route) bool {
	to := c.receiverOf(r)
	return len(to.Webhooks)+len(to.Mails) > 0 || slices.ContainsFunc(sortedKeys(to.Others), func(key string) bool { return strings.HasSuffix(key, "_configs") })
}

func includes[T comparable](all, part []T) bool {
	return !slices.ContainsFunc(part, func(one T) bool { return !slices.Contains(all, one) })
}

// checkRoutes recognises a route by its effect, because the user chooses the receivers and can change the times.
func (c routing) checkRoutes(example routing, samples []amroute.Labels) check.Item {
	var wrong []string
	for _, alert := range samples {
		want := example.route.Find(alert)[0]
		isOurs := func(r *amroute.Route) bool {
			if alert["severity"] == "info" {
				return !c.hasAddress(r)
			}
			return includes(texts(r.Setting("group_by")), texts(want.Setting("group_by")))
		}
		if !slices.ContainsFunc(c.route.Find(alert), isOurs) {
			wrong = append(wrong, alert["alertname"])
		}
	}
	if wrong != nil {
		return failed("routes", "the routes of Quorate are missing, old, or behind another route for "+list(wrong), mergeRepair)
	}
	return good("routes", "alerts take the routes of Quorate")
}

func (c routing) checkReceivers(example routing, samples []amroute.Labels) (items []check.Item) {
	const (
		name   = "receivers"
		repair = "enter your own service in alertmanager.yml, run `quorate bundle alertmanager --write FILE`, and reload Alertmanager; " +
			"for a pager, run `quorate pager install --notify ADDRESS`"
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
	if old := ammerge.OutdatedCopies(c.root); old != nil {
		items = append(items, failed(name, "your receivers have changed, but not their copies in "+list(old), mergeRepair))
	}
	return orGood(items, name, list(used)+hidden)
}

func (r receiver) sharesWebhook(example receiver) bool {
	return slices.ContainsFunc(r.Webhooks, func(w webhook) bool { return slices.Contains(example.Webhooks, w) })
}
