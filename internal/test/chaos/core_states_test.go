package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

// coreStates follows the alerts of the core on the scrapes of a world, from pending to ended.
type coreStates struct {
	t *testing.T
	*world

	engine *engine
	core   *coreWatch
	active map[string]*tokenAlert // pending and firing alerts, by name and labels
	fired  []*tokenAlert

	sharesStore bool // another part of the test writes the series ALERTS
}

// A tokenAlert is an alert of the core, from the time at which it is pending.
type tokenAlert struct {
	coreAlert             // at is 0 while it is pending
	pendingAt, lastSeenAt time.Duration
	endedAt               time.Duration // 0 while it lasts
}

func newCoreStates(t *testing.T, w *world) *coreStates {
	t.Helper()
	r := &coreStates{t: t, world: w, engine: newEngine(newStore(false), usualInterval), active: map[string]*tokenAlert{}}

	var err error
	if r.core, err = newCoreWatch(r.engine); err != nil {
		t.Fatal(err)
	}
	return r
}

// evaluate follows the states of the alerts as Prometheus does, with keep_firing_for.
func (r *coreStates) evaluate() {
	for _, rule := range r.core.rules {
		result, _, err := r.engine.evaluate(r.t.Context(), rule.query, r.origin.Add(r.now+rulesTime))
		if err != nil {
			r.t.Fatalf("at %s, %s fails: %v", r.now, rule.Alert, err)
		}

		for _, sample := range result {
			key := rule.Alert + sample.Metric.String()
			a := r.active[key]
			if a == nil {
				a = &tokenAlert{coreAlert: coreAlert{name: rule.Alert, severity: rule.Labels["severity"], labels: sample.Metric}, pendingAt: r.now}
				r.active[key] = a
			}

			a.lastSeenAt = r.now
			if a.at == 0 && r.now-a.pendingAt >= rule.hold {
				a.at = max(r.now, tick)
				r.fired = append(r.fired, a)
			}
		}

		keep, _ := model.ParseDuration(rule.KeepFiringFor) // 0 without it
		maps.DeleteFunc(r.active, func(_ string, a *tokenAlert) bool {
			isKept := a.at > 0 && r.now-a.lastSeenAt <= time.Duration(keep)
			if a.name != rule.Alert || a.lastSeenAt == r.now || isKept {
				return false
			}
			a.endedAt = r.now
			return true
		})
		if !r.sharesStore && strings.Contains(rule.Expr, "ALERTS") {
			r.writeFiring(rule)
		}
	}
}

// writeFiring writes the series ALERTS for a rule that reads its own state.
func (r *coreStates) writeFiring(rule *coreRule) {
	store, at := r.engine.store, r.origin.Add(r.now).UnixMilli()
	for _, a := range r.fired {
		if a.name != rule.Alert || a.endedAt != 0 && a.endedAt != r.now {
			continue
		}

		l := labels.NewBuilder(a.labels).Set("__name__", "ALERTS").Set("alertname", a.name).Set("alertstate", "firing")
		one := store.get(l.Set("severity", a.severity).Set("subject", rule.Labels["subject"]).Labels(), usualInterval.Milliseconds())
		if a.endedAt == 0 {
			store.write(one, at, 1)
		} else {
			store.markStale(one, at)
		}
	}
}

// firing returns the alerts that fire now.
func (r *coreStates) firing() []*tokenAlert {
	return where(r.fired, func(a *tokenAlert) bool { return a.endedAt == 0 })
}

func (a *tokenAlert) isCritical() bool { return a.severity == "critical" }

// subject returns the name of the alert with the values of its labels, such as "NodeDown pve2".
func (a *tokenAlert) subject() string {
	words := []string{a.name}
	a.labels.Range(func(l labels.Label) {
		if l.Name != "cluster" && l.Name != "boot" {
			words = append(words, l.Value)
		}
	})
	return strings.Join(words, " ")
}

// story returns what has happened, with the alerts.
func (r *coreStates) story() string {
	entries := slices.Clone(r.diary)
	for _, a := range r.fired {
		entries = append(entries, entry{a.at, "FIRES " + a.severity + " " + a.subject()})
		if a.endedAt > 0 {
			entries = append(entries, entry{a.endedAt, "ENDS " + a.subject()})
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return int(a.at - b.at) })

	text := r.shape.String() + "\n"
	for _, e := range entries {
		text += fmt.Sprintf("    %9s  %s\n", e.at, e.text)
	}
	return text
}

// hasValue returns whether a label of the alert has a value.
func (a *tokenAlert) hasValue(value string) bool {
	return slices.Contains(slices.Collect(maps.Values(a.labels.Map())), value)
}
