package promcheck

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/packaging"
)

const mergeRepair = "run `quorate bundle alertmanager --write /etc/prometheus/alertmanager.yml`, and reload Alertmanager"

// routing is a configuration of Alertmanager.
type routing struct {
	Route       route
	Inhibitions []inhibition `yaml:"inhibit_rules"`
	Receivers   []receiver
}

type route struct {
	Receiver string
	GroupBy  []string `yaml:"group_by"`
	Matchers []matcher
	Match    map[string]string
	MatchRE  map[string]string `yaml:"match_re"`
	Continue bool
	Routes   []route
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

func parseRouting(text []byte) (r routing, err error) {
	if err := yaml.Unmarshal(text, &r); err != nil {
		return r, err
	}
	if r.Route.Receiver == "" {
		return r, errors.New("the answer has no configuration")
	}
	return r, nil
}

func shippedRouting() (routing, error) {
	text, err := fs.ReadFile(packaging.Examples(), packaging.Alertmanager)
	if err != nil {
		return routing{}, err
	}
	return parseRouting(text)
}

// alertLabels returns the labels of each alert that are known before it fires.
func alertLabels(rules []rule) (all []labelSet) {
	for _, r := range rules {
		if !r.isRecord() {
			all = append(all, labelSet{"alertname": r.Name, "subject": r.Labels["subject"], "severity": r.Labels["severity"]})
		}
	}
	return all
}

// sampleAlerts returns an alert for each main route and cluster. A user may route single other alerts elsewhere.
func sampleAlerts(alerts []labelSet, clusters []string) (all []labelSet) {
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

func (r route) matches(alert labelSet) bool {
	for name, value := range r.Match {
		if alert[name] != value {
			return false
		}
	}
	for name, value := range r.MatchRE {
		if m, err := newMatcher(name, "=~", value); err != nil || !m.matches(alert) {
			return false
		}
	}
	return !slices.ContainsFunc(r.Matchers, func(m matcher) bool { return !m.matches(alert) })
}

// destinations returns the routes at which an alert ends, with what they inherit.
func (r route) destinations(alert labelSet) (all []route) {
	for _, child := range r.Routes {
		if !child.matches(alert) {
			continue
		}
		child.Receiver = cmp.Or(child.Receiver, r.Receiver)
		if child.GroupBy == nil {
			child.GroupBy = r.GroupBy
		}
		all = append(all, child.destinations(alert)...)
		if !child.Continue {
			break
		}
	}
	if all == nil {
		return []route{r}
	}
	return all
}

func (c routing) receiverOf(r route) receiver {
	for _, one := range c.Receivers {
		if one.Name == r.Receiver {
			return one
		}
	}
	return receiver{Name: r.Receiver}
}

func (c routing) hasAddress(r route) bool {
	to := c.receiverOf(r)
	return len(to.Webhooks)+len(to.Mails) > 0 || slices.ContainsFunc(sortedKeys(to.Others), func(key string) bool { return strings.HasSuffix(key, "_configs") })
}

func includes[T comparable](all, part []T) bool {
	return !slices.ContainsFunc(part, func(one T) bool { return !slices.Contains(all, one) })
}

// checkRoutes recognises a route by its effect, because the user chooses the receivers and can change the times.
func (c routing) checkRoutes(example routing, samples []labelSet) check.Item {
	var wrong []string
	for _, alert := range samples {
		want := example.Route.destinations(alert)[0]
		isOurs := func(r route) bool {
			if alert["severity"] == "info" {
				return !c.hasAddress(r)
			}
			return includes(r.GroupBy, want.GroupBy)
		}
		if !slices.ContainsFunc(c.Route.destinations(alert), isOurs) {
			wrong = append(wrong, alert["alertname"])
		}
	}
	if wrong != nil {
		return failed("routes", "the routes of Quorate are missing, old, or behind another route for "+list(wrong), mergeRepair)
	}
	return good("routes", "alerts take the routes of Quorate")
}

func (c routing) checkReceivers(example routing, samples []labelSet) (items []check.Item) {
	const (
		name   = "receivers"
		repair = "enter your own service in alertmanager.yml, run `quorate bundle alertmanager --write FILE`, and reload Alertmanager; " +
			"for a pager, run `quorate pager install --notify ADDRESS`"
	)
	var used, empty, placeholders, hidden []string
	for _, alert := range samples {
		if alert["severity"] == "info" {
			continue
		}
		routes := c.Route.destinations(alert)
		for _, r := range routes {
			to := c.receiverOf(r)
			original := c.receiverOf(route{Receiver: strings.TrimPrefix(to.Name, "quorate-")}) // a merge copies receivers
			used = append(used, to.Name)
			switch {
			case !slices.ContainsFunc(routes, c.hasAddress):
				empty = append(empty, to.Name)
			case slices.ContainsFunc(example.Receivers, to.sharesWebhook), slices.ContainsFunc(to.Mails, mail.isPlaceholder):
				placeholders = append(placeholders, to.Name)
			case slices.ContainsFunc(example.Receivers, original.mayBe) && slices.Equal(to.Webhooks, original.Webhooks):
				hidden = append(hidden, original.Name)
			}
		}
	}
	if empty != nil {
		items = append(items, failed(name, "no address in "+list(empty), repair))
	}
	if placeholders != nil {
		items = append(items, failed(name, "the placeholder address of an example is still in "+list(placeholders), repair))
	}
	if hidden != nil {
		items = append(items, unknown(name, "Alertmanager hides the URL of "+list(hidden)+", which can be the placeholder of the example",
			"check the URL in alertmanager.yml; if it is yours, rename the receiver or use url_file"))
	}
	return orGood(items, name, list(used))
}

func (r receiver) sharesWebhook(example receiver) bool {
	return slices.ContainsFunc(r.Webhooks, func(w webhook) bool { return slices.Contains(example.Webhooks, w) })
}

// mayBe reports whether a receiver looks like one of the example in an Alertmanager that hides URLs, as it does since 0.26.
func (r receiver) mayBe(example receiver) bool {
	return r.Name == example.Name && len(r.Others)+len(r.Mails) == 0 && slices.Equal(r.Webhooks, []webhook{{URL: "<secret>"}})
}
