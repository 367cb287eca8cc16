package chaos

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"
)

const (
	// usualInterval is that of the scrapes and of the evaluations in the shipped configuration.
	usualInterval = 15 * time.Second
	// resolvedRetention is the time for which Prometheus repeats the end of an alert.
	resolvedRetention = 15 * time.Minute
	outageTolerance   = time.Hour
)

// A prometheus evaluates rules and sends alerts as version 2.42 does, the oldest supported one (its rules/manager.go and
// rules/alerting.go). The expressions and the templates run in the libraries of Prometheus.
type prometheus struct {
	*engine
	settings  *settings
	origin    time.Time // of the world
	groups    []*ruleGroup
	send      func(sentAlert, time.Time)
	sightings []sighting
	firings   []sighting // when each alert began to fire
}

type ruleGroup struct {
	interval time.Duration
	phase    time.Duration // of its evaluations within the interval
	rules    []*rule
	rounds   int // since the start of Prometheus
}

type rule struct {
	*shippedRule
	query   *query
	outputs []*series
	active  map[string]*activeAlert // by labels
}

type activeAlert struct {
	labels                                 labels.Labels
	sample                                 promql.Sample
	activeAt, firedAt, resolvedAt          time.Time
	sentAt, validUntil                     time.Time
	seenAt                                 time.Time // last evaluation that returned it
	pendingSeries, firingSeries, forSeries *series
}

// A sentAlert is an alert as Alertmanager gets it.
type sentAlert struct {
	labels           labels.Labels
	startsAt, endsAt time.Time
	sentAt           time.Time
	annotations      func() (map[string]string, error) // expands the templates, which is needed only for a message
}

// newPrometheus returns a Prometheus whose groups are evaluated at other times for each seed and timing. All pagers have the same times,
// because Prometheus takes them from the names of the file and of the group.
func newPrometheus(shipped []shippedGroup, config *settings, e *engine, plan plan, send func(sentAlert, time.Time)) *prometheus {
	p := &prometheus{engine: e, settings: config, origin: epoch(), send: send}
	random := newRandom(plan.seed, "groups"+strings.Repeat(" again", plan.timing))
	newGroup := func(g shippedGroup) *ruleGroup {
		group := &ruleGroup{interval: g.interval, phase: time.Duration(random.IntN(int(g.interval/tick))) * tick}
		for _, r := range g.rules {
			group.rules = append(group.rules, &rule{shippedRule: r, query: p.newQuery(r.Expr, r.tree, g.interval), active: map[string]*activeAlert{}})
		}
		return group
	}

	first := firstGroups()
	for _, name := range first {
		g := shippedGroup{interval: time.Hour} // keeps the place of a group that no longer exists
		if at := slices.IndexFunc(shipped, func(g shippedGroup) bool { return g.name == name }); at >= 0 {
			g = shipped[at]
		}
		p.groups = append(p.groups, newGroup(g))
	}
	random.Shuffle(len(p.groups), func(i, j int) { p.groups[i], p.groups[j] = p.groups[j], p.groups[i] })

	for _, g := range shipped {
		if !slices.Contains(first, g.name) {
			p.groups = append(p.groups, newGroup(g))
		}
	}
	return p
}

// firstGroups returns the groups that get their random times first. So a new group, or a part that was split off for Mimir, does not
// change the times of the others, and the stored results of a seed stay comparable. Do not change this list.
func firstGroups() []string {
	return []string{
		"quorate-backups", "quorate-backup-ages", "quorate-backup-hours", "quorate-storages", "quorate-storage-space", "quorate-boot",
		"quorate-guest-failures", "ceph-mon", "ceph-away", "ceph-context", "ceph-health", "ceph-osd", "ceph-space", "ceph-pg",
		"quorate-ceph-rebuild", "ceph-recording", "quorate-exporter-memory", "quorate-scrapes", "quorate-exporter",
		"quorate-exporter-lasting", "quorate-guests-off", "quorate-guests", "quorate-ha-forecast", "quorate-ha-forecast-hours",
		"quorate-ha", "quorate-disk-lists", "quorate-disks", "quorate-local-pools", "quorate-temperatures", "quorate-history",
		"quorate-links-facts", "quorate-links", "quorate-migration", "quorate-network", "quorate-network-speeds", "quorate-pager-facts",
		"quorate-pager", "quorate-pager-health", "quorate-problems", "quorate-outage", "quorate-targets", "quorate-quorum",
		"quorate-starts",
	}
}

// stop drops all that Prometheus has in memory.
func (p *prometheus) stop(t time.Time) {
	p.store.stop(t.UnixMilli())
	for _, g := range p.groups {
		g.rounds = 0
		for _, r := range g.rules {
			r.outputs = nil
			r.query.forget()
			clear(r.active)
		}
	}
}

// evaluateGroups evaluates the groups that are due in the tick that begins at now.
func (p *prometheus) evaluateGroups(ctx context.Context, now time.Duration) error {
	for i, g := range p.groups {
		if now%g.interval != g.phase {
			continue
		}
		t := p.origin.Add(now + time.Second + time.Duration(i)*time.Millisecond)
		g.rounds++
		for _, r := range g.rules {
			if err := p.evaluateRule(ctx, g, r, t); err != nil {
				return fmt.Errorf("at %s, rule %s%s fails: %w", now, r.Alert, r.Record, err)
			}
		}
		if g.rounds == 2 {
			p.restore(g, t)
		}
	}
	return nil
}

func (p *prometheus) evaluateRule(ctx context.Context, g *ruleGroup, r *rule, t time.Time) error {
	result, same, err := p.evaluate(ctx, r.query, t)
	if err != nil || same && len(r.active) == 0 && !slices.ContainsFunc(r.outputs, (*series).goesWithClock) {
		return err
	}
	var outputs []*series
	if r.Record != "" {
		outputs, err = p.record(g, r, result, t)
	} else {
		outputs, err = p.alert(ctx, g, r, result, t)
	}
	for _, s := range r.outputs {
		if s.written != t.UnixMilli() {
			p.store.markStale(s, t.UnixMilli())
		}
	}
	r.outputs = outputs
	return err
}

func withLabels(l labels.Labels, more map[string]string, name, v string) labels.Labels {
	b := labels.NewBuilder(l).Del(model.MetricNameLabel)
	for name, v := range more {
		b.Set(name, v)
	}
	return b.Set(name, v).Labels()
}

func (p *prometheus) record(g *ruleGroup, r *rule, result promql.Vector, t time.Time) (outputs []*series, err error) {
	for _, sample := range result {
		s := p.store.get(withLabels(sample.Metric, r.Labels, model.MetricNameLabel, r.Record), g.interval.Milliseconds())
		if s.written == t.UnixMilli() {
			return nil, fmt.Errorf("it returns %s twice", s.labels)
		}
		p.store.write(s, t.UnixMilli(), sample.F)
		outputs = append(outputs, s)
	}
	return outputs, nil
}

func (p *prometheus) alert(ctx context.Context, g *ruleGroup, r *rule, result promql.Vector, t time.Time) (outputs []*series, err error) {
	for _, sample := range result {
		l := withLabels(sample.Metric, r.Labels, labels.AlertName, r.Alert)
		key := string(l.Bytes(nil))
		a := r.active[key]
		if a == nil || !a.resolvedAt.IsZero() {
			a = p.newAlert(g, l, t)
			r.active[key] = a
			p.sightings = append(p.sightings, sighting{l.Map(), t.Sub(p.origin)})
		}
		if a.seenAt.Equal(t) {
			return nil, fmt.Errorf("it returns %s twice", l)
		}
		a.sample = sample
		a.seenAt = t
	}
	for _, key := range slices.Sorted(maps.Keys(r.active)) {
		a := r.active[key]
		switch {
		case a.seenAt.Equal(t):
			if a.firedAt.IsZero() && t.Sub(a.activeAt) >= r.hold {
				a.firedAt = t
				p.firings = append(p.firings, sighting{a.labels.Map(), t.Sub(p.origin)})
			}
			if g.rounds > 2 {
				outputs = append(outputs, p.writeAlert(a, t)...)
			}
		case a.firedAt.IsZero(), !a.resolvedAt.IsZero() && t.Sub(a.resolvedAt) > resolvedRetention:
			delete(r.active, key)
			continue
		case a.resolvedAt.IsZero():
			a.resolvedAt = t
		}
		if !a.firedAt.IsZero() && (a.resolvedAt.After(a.sentAt) || a.sentAt.Add(p.settings.resendDelay).Before(t)) {
			p.sendAlert(ctx, r, a, t)
		}
	}
	return outputs, nil
}

func (p *prometheus) newAlert(g *ruleGroup, l labels.Labels, t time.Time) *activeAlert {
	get := func(name, state string) *series {
		return p.store.get(labels.NewBuilder(l).Set(model.MetricNameLabel, name).Set("alertstate", state).Labels(), g.interval.Milliseconds())
	}
	return &activeAlert{
		labels:        l,
		activeAt:      t,
		pendingSeries: get("ALERTS", "pending"),
		firingSeries:  get("ALERTS", "firing"),
		forSeries:     get("ALERTS_FOR_STATE", ""),
	}
}

func (p *prometheus) writeAlert(a *activeAlert, t time.Time) []*series {
	state := a.firingSeries
	if a.firedAt.IsZero() {
		state = a.pendingSeries
	}
	p.store.write(state, t.UnixMilli(), 1)
	p.store.write(a.forSeries, t.UnixMilli(), float64(a.activeAt.Unix()))
	return []*series{state, a.forSeries}
}

func (p *prometheus) sendAlert(ctx context.Context, r *rule, a *activeAlert, t time.Time) {
	a.sentAt = t
	a.validUntil = t.Add(4 * p.settings.resendDelay)
	sent := sentAlert{labels: a.labels, startsAt: a.firedAt, endsAt: a.validUntil, sentAt: t}
	if !a.resolvedAt.IsZero() {
		sent.endsAt = a.resolvedAt
	}
	sample, seenAt := a.sample, a.seenAt
	sent.annotations = sync.OnceValues(func() (map[string]string, error) { return p.expand(ctx, r, sample, seenAt) })
	p.send(sent, t)
}

// expand returns the annotations of an alert as they were at t.
func (p *prometheus) expand(ctx context.Context, r *rule, sample promql.Sample, t time.Time) (map[string]string, error) {
	const variables = "{{$labels := .Labels}}{{$value := .Value}}"
	data := template.AlertTemplateData(sample.Metric.Map(), nil, "", sample)
	all := map[string]string{}
	for name, text := range r.Annotations {
		e := template.NewTemplateExpander(ctx, variables+text, r.Alert, data, model.Time(t.UnixMilli()), p.instant, &url.URL{}, nil)
		expanded, err := e.Expand()
		if err != nil {
			return nil, fmt.Errorf("annotation %s of %s: %w", name, r.Alert, err)
		}
		all[name] = expanded
	}
	return all, nil
}

// restore gives pending alerts the start that they had before Prometheus stopped. Rules with a short "for" begin again.
func (p *prometheus) restore(g *ruleGroup, t time.Time) {
	for _, r := range g.rules {
		if r.hold < p.settings.gracePeriod {
			continue
		}
		for _, a := range r.active {
			if len(a.forSeries.runs) == 0 {
				continue
			}
			last := a.forSeries.runs[len(a.forSeries.runs)-1]
			downAt := time.UnixMilli(last.to)
			if value.IsStaleNaN(last.value) || t.Sub(downAt) > outageTolerance {
				continue
			}
			a.activeAt = time.Unix(int64(last.value), 0)
			switch remaining := r.hold - downAt.Sub(a.activeAt); {
			case remaining <= 0:
			case remaining < p.settings.gracePeriod:
				a.activeAt = t.Add(p.settings.gracePeriod - r.hold)
			default:
				a.activeAt = a.activeAt.Add(t.Sub(downAt))
			}
			p.sightings = append(p.sightings, sighting{a.labels.Map(), a.activeAt.Sub(p.origin)})
		}
	}
}
