package chaos

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
)

// releasedTolerance is how far the start and the end of an alert may be from those with the released core.
const releasedTolerance = 30 * time.Second

// differsFromReleasedCore returns the alerts that are meant to differ from the released core, with the reason.
func differsFromReleasedCore() map[string]string {
	return map[string]string{
		"GuestBackupOld":         "the released core lacks it",
		"QuorateFaultsNotSaved":  "the released core lacks it",
		"VMPausedAfterMigration": "the released core cannot fire it with a token",
		"ReplicationFailed":      "the released core lacks it",
	}
}

// isFalseInReleasedCore reports whether an alert of a test is a known mistake of the released core.
func isFalseInReleasedCore(test string, e *episode) bool {
	// The node reboots twice, 630 s apart. The released rule takes that for one long absence.
	return test == "TestRandomFaultsWithAToken/seed_1" && strings.HasPrefix(e.alert, "CephOSDDown") && strings.Contains(e.alert, `"pve1"`)
}

// A coreComparison evaluates the core of the last release beside the current one, on the scrapes of the current exporter. It leaves out
// the rules that are the same in both.
type coreComparison struct {
	engine            *engine
	released, current []*followedRule
	now               time.Duration
}

// A followedRule records when the alerts of a rule have fired.
type followedRule struct {
	*coreRule
	keep   time.Duration
	active map[string]*episode // pending and firing alerts, by labels
	fired  []*episode
}

// An episode is one alert. A time is 0 until it has come.
type episode struct {
	alert                             string // name and labels
	pendingAt, firedAt, seenAt, endAt time.Duration
}

func (e *episode) String() string {
	return fmt.Sprintf("%s from %s to %s", e.alert, e.firedAt, e.endAt)
}

// newCoreComparison must run before the first scrape, because a query finds only series that are created after it.
func newCoreComparison(t *testing.T, e *engine) *coreComparison {
	t.Helper()
	text, err := os.ReadFile("testdata/core-0.12.0.yaml")
	if err != nil {
		t.Fatal(err)
	}
	released, err := parseCore(fstest.MapFS{alerts.CoreFile: {Data: text}})
	if err != nil {
		t.Fatal(err)
	}
	current, err := parseCore(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	return &coreComparison{engine: e, released: followOthers(e, released, current), current: followOthers(e, current, released)}
}

// followOthers returns the rules that are not among known.
func followOthers(e *engine, rules, known []*shippedRule) (all []*followedRule) {
	for _, r := range rules {
		isKnown := slices.ContainsFunc(known, func(k *shippedRule) bool {
			return k.Alert == r.Alert && k.Expr == r.Expr && k.For == r.For && k.KeepFiringFor == r.KeepFiringFor
		})
		if isKnown || differsFromReleasedCore()[r.Alert] != "" {
			continue
		}

		keep, _ := model.ParseDuration(r.KeepFiringFor) // 0 without it
		rule := &coreRule{shippedRule: r, query: e.newQuery(r.Expr, r.tree, usualInterval)}
		all = append(all, &followedRule{coreRule: rule, keep: time.Duration(keep), active: map[string]*episode{}})
	}
	return all
}

// evaluate runs both sets of rules in the tick that begins at now.
func (c *coreComparison) evaluate(ctx context.Context, origin time.Time, now time.Duration) error {
	c.now = now
	for _, r := range slices.Concat(c.released, c.current) {
		result, _, err := c.engine.evaluate(ctx, r.query, origin.Add(now+rulesTime))
		if err != nil {
			return fmt.Errorf("at %s, %s fails: %w", now, r.Alert, err)
		}

		for _, sample := range result {
			r.see(r.Alert+sample.Metric.String(), now)
		}
		r.endUnseen(now)
	}
	return nil
}

func (r *followedRule) see(alert string, now time.Duration) {
	e := r.active[alert]
	if e == nil {
		e = &episode{alert: alert, pendingAt: now}
		r.active[alert] = e
	}

	e.seenAt = now
	if e.firedAt == 0 && now-e.pendingAt >= r.hold {
		e.firedAt = max(now, tick)
		r.fired = append(r.fired, e)
	}
}

func (r *followedRule) endUnseen(now time.Duration) {
	maps.DeleteFunc(r.active, func(_ string, e *episode) bool {
		if e.seenAt == now || e.firedAt > 0 && now-e.seenAt <= r.keep {
			return false
		}
		e.endAt = now
		return true
	})
}

// check fails if an alert fires with one core, and at no time within releasedTolerance with the other one.
func (c *coreComparison) check(t *testing.T) {
	t.Helper()
	released, current := episodesOf(c.released), episodesOf(c.current)
	for _, e := range released {
		if at, is := c.firesAlone(e, current); is && !isFalseInReleasedCore(t.Name(), e) {
			t.Errorf("at %s, only the released core fires %s; the current one has %v", at, e, current)
		}
	}
	for _, e := range current {
		if at, is := c.firesAlone(e, released); is {
			t.Errorf("at %s, only the current core fires %s; the released one has %v", at, e, released)
		}
	}
}

func episodesOf(rules []*followedRule) (all []*episode) {
	for _, r := range rules {
		all = append(all, r.fired...)
	}
	return all
}

// firesAlone returns the first time at which an alert fires, and none of others with its labels is near. The last moments of the run do
// not count, because the other alert can be about to fire.
func (c *coreComparison) firesAlone(e *episode, others []*episode) (at time.Duration, is bool) {
	for at := e.firedAt; at <= c.now-releasedTolerance && (e.endAt == 0 || at < e.endAt); at += usualInterval {
		isNear := func(o *episode) bool {
			return o.alert == e.alert && at >= o.firedAt-releasedTolerance && (o.endAt == 0 || at < o.endAt+releasedTolerance)
		}
		if !slices.ContainsFunc(others, isNear) {
			return at, true
		}
	}
	return 0, false
}

// compareCores makes a sequence with a Prometheus outside of the cluster evaluate both cores. The result checks them after the run.
func (s *sequence) compareCores(t *testing.T) (check func()) {
	var c *coreComparison
	s.besideCore = func(e *engine) coreStep {
		c = newCoreComparison(t, e)
		return c.evaluate
	}
	return func() { c.check(t) }
}
