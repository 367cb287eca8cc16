package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
)

// routing is alertmanager.yml.
type routing struct {
	Route       route `yaml:"route"`
	Inhibitions []struct {
		Source matchers `yaml:"source_matchers"`
		Target matchers `yaml:"target_matchers"`
		Equal  []string `yaml:"equal"`
	} `yaml:"inhibit_rules"`
	Receivers []struct {
		Name     string `yaml:"name"`
		Webhooks []struct {
			URL string `yaml:"url"`
		} `yaml:"webhook_configs"`
	} `yaml:"receivers"`
}

type route struct {
	Matchers matchers        `yaml:"matchers"`
	Receiver string          `yaml:"receiver"`
	GroupBy  []string        `yaml:"group_by"`
	Wait     *model.Duration `yaml:"group_wait"`
	Interval *model.Duration `yaml:"group_interval"`
	Repeat   *model.Duration `yaml:"repeat_interval"`
	Routes   []route         `yaml:"routes"`
}

// find returns the route of an alert with the inherited settings, and its place in the tree.
func (r route) find(l labels.Labels) (found route, place string) {
	for i, child := range r.Routes {
		if !child.Matchers.match(l) {
			continue
		}
		child.Receiver = cmp.Or(child.Receiver, r.Receiver)
		child.Wait = cmp.Or(child.Wait, r.Wait)
		child.Interval = cmp.Or(child.Interval, r.Interval)
		child.Repeat = cmp.Or(child.Repeat, r.Repeat)
		if child.GroupBy == nil {
			child.GroupBy = r.GroupBy
		}
		found, place = child.find(l)
		return found, fmt.Sprint(i, "/", place)
	}
	return r, ""
}

type matchers []*labels.Matcher

var matcherText = regexp.MustCompile(`^(\w+)\s*(=~|!~|!=|=)\s*"?(.*?)"?$`)

func (all *matchers) UnmarshalYAML(n *yaml.Node) error {
	for _, item := range n.Content {
		part := matcherText.FindStringSubmatch(item.Value)
		if part == nil {
			return fmt.Errorf("line %d: %q is not a matcher", item.Line, item.Value)
		}
		kind := labels.MatchType(slices.Index([]string{"=", "!=", "=~", "!~"}, part[2]))
		m, err := labels.NewMatcher(kind, part[1], part[3])
		if err != nil {
			return err
		}
		*all = append(*all, m)
	}
	return nil
}

func (all matchers) match(l labels.Labels) bool { return (&selection{matchers: all}).matches(l) }

// An alertmanager groups, suppresses and repeats alerts as version 0.25 does (its dispatch/dispatch.go, inhibit/inhibit.go and
// notify/notify.go). The program itself cannot run in simulated time.
type alertmanager struct {
	routing routing
	alerts  map[string]sentAlert // by labels
	groups  map[string]*alertGroup
	log     map[string]notification // the last one of each group
	post    func(url string, m pager.Message) error

	suppressedEnds map[string]bool      // by labels: the alert was suppressed after it was last listed as firing
	suppressedAt   map[string]time.Time // by labels: the last time
}

type alertGroup struct {
	route   route
	alerts  map[string]sentAlert
	due     time.Time
	flushed bool
}

type notification struct {
	at               time.Time
	firing, resolved []string
}

func newAlertmanager(r routing, post func(string, pager.Message) error) *alertmanager {
	return &alertmanager{
		routing:        r,
		alerts:         map[string]sentAlert{},
		groups:         map[string]*alertGroup{},
		log:            map[string]notification{},
		post:           post,
		suppressedEnds: map[string]bool{},
		suppressedAt:   map[string]time.Time{},
	}
}

// stop drops all that Alertmanager has only in memory.
func (m *alertmanager) stop(keepsLog bool) {
	if !keepsLog {
		clear(m.log)
	}
	clear(m.alerts)
	clear(m.groups)
}

func (m *alertmanager) receive(a sentAlert, now time.Time) {
	id := a.labels.String()
	if old, known := m.alerts[id]; known && old.endsAt.After(a.startsAt) && old.startsAt.Before(a.startsAt) {
		a.startsAt = old.startsAt
	}
	m.alerts[id] = a
	r, key := m.routing.Route.find(a.labels)
	key += a.labels.MatchLabels(true, r.GroupBy...).String()
	g := m.groups[key]
	if g == nil {
		g = &alertGroup{route: r, alerts: map[string]sentAlert{}, due: now.Add(time.Duration(*r.Wait))}
		m.groups[key] = g
	}
	g.alerts[id] = a
	if !g.flushed && a.startsAt.Add(time.Duration(*r.Wait)).Before(now) {
		g.due = now
	}
}

// inhibitors returns the firing alerts that suppress an alert.
func (m *alertmanager) inhibitors(target labels.Labels, now time.Time) (ids []string) {
	for _, rule := range m.routing.Inhibitions {
		if !rule.Target.match(target) {
			continue
		}
		for id, source := range m.alerts {
			if !source.endsAt.After(now) || !rule.Source.match(source.labels) || rule.Source.match(target) && rule.Target.match(source.labels) {
				continue
			}
			if !slices.ContainsFunc(rule.Equal, func(name string) bool { return source.labels.Get(name) != target.Get(name) }) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// errTryAgain is an answer of the relay after which Alertmanager keeps a group as it is.
var errTryAgain = errors.New("the relay asks for another attempt")

// flush sends the groups that are due.
func (m *alertmanager) flush(now time.Time) error {
	for _, key := range slices.Sorted(maps.Keys(m.groups)) {
		g := m.groups[key]
		if g.due.After(now) {
			continue
		}
		g.due = g.due.Add(time.Duration(*g.route.Interval))
		g.flushed = true
		switch err := m.notify(key, g, now); {
		case errors.Is(err, errTryAgain):
			continue
		case err != nil:
			return err
		}
		maps.DeleteFunc(g.alerts, func(_ string, a sentAlert) bool { return !a.endsAt.After(now) })
		if len(g.alerts) == 0 {
			delete(m.groups, key)
		}
	}
	return nil
}

func (m *alertmanager) notify(key string, g *alertGroup, now time.Time) error {
	next := notification{at: now}
	var listed []sentAlert
	for id, a := range g.alerts {
		if m.inhibitors(a.labels, now) != nil {
			m.suppressedEnds[id] = true
			m.suppressedAt[id] = now
			continue
		}
		if a.endsAt.After(now) {
			delete(m.suppressedEnds, id)
		}
		listed = append(listed, a)
		if a.endsAt.After(now) {
			next.firing = append(next.firing, id)
		} else {
			next.resolved = append(next.resolved, id)
		}
	}
	if len(listed) == 0 || !next.isNews(m.log[key], time.Duration(*g.route.Repeat)) {
		return nil
	}
	for _, r := range m.routing.Receivers {
		for _, hook := range r.Webhooks {
			if r.Name != g.route.Receiver {
				continue
			}
			message, err := webhook(listed, now)
			if err != nil {
				return err
			}
			if err := m.post(hook.URL, message); err != nil {
				return err
			}
		}
	}
	m.log[key] = next
	return nil
}

func (n notification) isNews(last notification, repeat time.Duration) bool {
	hasNew := func(now, before []string) bool {
		return slices.ContainsFunc(now, func(id string) bool { return !slices.Contains(before, id) })
	}
	switch {
	case hasNew(n.firing, last.firing):
		return true
	case len(n.firing) == 0:
		return len(last.firing) > 0
	}
	return hasNew(n.resolved, last.resolved) || n.at.Sub(last.at) > repeat
}

func webhook(listed []sentAlert, now time.Time) (pager.Message, error) {
	slices.SortFunc(listed, func(a, b sentAlert) int {
		return cmp.Or(a.labels.Len()-b.labels.Len(), strings.Compare(a.labels.String(), b.labels.String()))
	})
	m := pager.Message{Status: "resolved"}
	for _, a := range listed {
		annotations, err := a.annotations()
		if err != nil {
			return m, err
		}
		one := pager.Alert{Status: "resolved", Labels: a.labels.Map(), Annotations: annotations, StartsAt: a.startsAt, EndsAt: a.endsAt}
		if a.endsAt.After(now) {
			m.Status = "firing"
			one.Status = "firing"
			one.EndsAt = time.Time{}
		}
		m.Alerts = append(m.Alerts, one)
	}
	return m, nil
}
