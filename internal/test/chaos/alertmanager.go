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

	"github.com/quorate/quorate/internal/pager/relay"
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

// An alertmanager is one process. It groups, suppresses and repeats alerts, and waits for its peers, as version 0.25 does (its
// dispatch/dispatch.go, inhibit/inhibit.go, notify/notify.go and cluster/cluster.go). The program itself cannot run in simulated time.
type alertmanager struct {
	*settings
	settledAt time.Time                   // after its start, it sends nothing until then
	name      string                      // in the order of the starts
	peers     map[*alertmanager]time.Time // with the last contact
	alerts    map[string]sentAlert        // by labels
	groups    map[string]*alertGroup
	log       map[string]notification // the last one of each group
	post      func(url string, d delivery) error

	suppressedEnds map[string]bool      // by labels: the alert was suppressed after it was last listed as firing
	suppressedAt   map[string]time.Time // by labels: the last time
}

type alertGroup struct {
	route   route
	alerts  map[string]sentAlert
	due     time.Time
	flushed bool
	waiting *delivery // for the peers before this Alertmanager
}

// A delivery has the alerts of a group that were not suppressed at a time.
type delivery struct {
	at, due time.Time
	alerts  []sentAlert
}

type notification struct {
	at               time.Time
	firing, resolved []string
}

const (
	// peerDropped is the time after which a silent peer no longer counts. Real ones took 19 to 25 s.
	peerDropped    = 25 * time.Second
	reconnectEvery = 10 * time.Second
	settleLasts    = 10 * time.Second
	cleanupEvery   = 30 * time.Second // of empty groups
)

func newAlertmanager(config *settings, name string, now time.Time, post func(string, delivery) error) *alertmanager {
	return &alertmanager{
		settings:       config,
		name:           name,
		settledAt:      now.Add(settleLasts),
		peers:          map[*alertmanager]time.Time{},
		alerts:         map[string]sentAlert{},
		groups:         map[string]*alertGroup{},
		log:            map[string]notification{},
		post:           post,
		suppressedEnds: map[string]bool{},
		suppressedAt:   map[string]time.Time{},
	}
}

// hear takes the log of a peer that it can reach. It looks for one that it has dropped only now and then.
func (m *alertmanager) hear(peer *alertmanager, now time.Time) {
	if heard, met := m.peers[peer]; met && now.Sub(heard) >= peerDropped && now.Sub(epoch())%reconnectEvery >= tick {
		return
	}
	m.peers[peer] = now
	for key, n := range peer.log {
		if n.at.After(m.log[key].at) {
			m.log[key] = n
		}
	}
}

// members returns the names of this Alertmanager and of the peers that it takes for alive, sorted.
func (m *alertmanager) members(now time.Time) []string {
	names := []string{m.name}
	for peer, heard := range m.peers {
		if now.Sub(heard) < peerDropped {
			names = append(names, peer.name)
		}
	}
	slices.Sort(names)
	return names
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

var (
	// errTryAgain is an answer of the relay after which Alertmanager keeps a group as it is until its next interval.
	errTryAgain = errors.New("the relay asks for another attempt")
	// errUnreachable is a failure after which it tries again at once.
	errUnreachable = errors.New("the receiver cannot be reached")
)

// flush sends the groups that are due, and have waited for the peers.
func (m *alertmanager) flush(now time.Time) error {
	for _, key := range slices.Sorted(maps.Keys(m.groups)) {
		g := m.groups[key]
		if g.waiting == nil && !g.due.After(now) {
			g.due = g.due.Add(time.Duration(*g.route.Interval))
			g.flushed = true
			g.waiting = m.newDelivery(g, now)
		}
		d := g.waiting
		if d == nil || d.due.After(now) || m.settledAt.After(now) {
			continue
		}
		switch err := m.notify(key, g.route, *d, now); {
		case errors.Is(err, errUnreachable) && now.Before(g.due):
			continue
		case errors.Is(err, errTryAgain), errors.Is(err, errUnreachable):
		case err != nil:
			return err
		default: // Prometheus repeats an end, and such an alert stays
			maps.DeleteFunc(g.alerts, func(_ string, a sentAlert) bool { return !a.endsAt.After(d.at) && !a.sentAt.After(d.at) })
		}
		g.waiting = nil
	}
	if now.Sub(epoch())%cleanupEvery < tick {
		maps.DeleteFunc(m.groups, func(_ string, g *alertGroup) bool { return len(g.alerts) == 0 })
	}
	return nil
}

func (m *alertmanager) newDelivery(g *alertGroup, now time.Time) *delivery {
	place := slices.Index(m.members(now), m.name)
	d := &delivery{at: now, due: now.Add(time.Duration(place) * m.peerTimeout)}
	for id, a := range g.alerts {
		fires := a.endsAt.After(now)
		if m.inhibitors(a.labels, now) != nil {
			m.suppressedEnds[id] = true
			m.suppressedAt[id] = now
			continue
		}
		if fires {
			delete(m.suppressedEnds, id)
		}
		d.alerts = append(d.alerts, a)
	}
	if d.alerts == nil {
		d.due = now
	}
	slices.SortFunc(d.alerts, func(a, b sentAlert) int {
		return cmp.Or(a.labels.Len()-b.labels.Len(), strings.Compare(a.labels.String(), b.labels.String()))
	})
	return d
}

func (m *alertmanager) notify(key string, r route, d delivery, now time.Time) error {
	next := notification{at: now}
	for _, a := range d.alerts {
		if a.endsAt.After(d.at) {
			next.firing = append(next.firing, a.labels.String())
		} else {
			next.resolved = append(next.resolved, a.labels.String())
		}
	}

	last, repeat := m.log[key], time.Duration(*r.Repeat)
	if now.Sub(last.at) > 2*repeat { // the entry of the log has expired
		last = notification{}
	}
	if len(d.alerts) == 0 || !next.isNews(last, repeat) {
		return nil
	}
	for _, receiver := range m.routing.Receivers {
		for _, hook := range receiver.Webhooks {
			if receiver.Name != r.Receiver {
				continue
			}
			if err := m.post(hook.URL, d); err != nil {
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

func (d delivery) webhook() (relay.Message, error) {
	m := relay.Message{Status: "resolved"}
	for _, a := range d.alerts {
		annotations, err := a.annotations()
		if err != nil {
			return m, err
		}
		one := relay.Alert{Status: "resolved", Labels: a.labels.Map(), Annotations: annotations, StartsAt: a.startsAt, EndsAt: a.endsAt}
		if a.endsAt.After(d.at) {
			m.Status = "firing"
			one.Status = "firing"
			one.EndsAt = time.Time{}
		}
		m.Alerts = append(m.Alerts, one)
	}
	return m, nil
}
