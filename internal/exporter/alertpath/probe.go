package alertpath

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

const (
	// maxScrapeInterval is the longest interval with which the rules work, and the timeout of a scrape.
	maxScrapeInterval = 70 * time.Second
	// maxScrapeGap allows for one scrape that is lost.
	maxScrapeGap = 130 * time.Second
	// commitTime is how long Prometheus may take to store a scrape.
	commitTime = 10 * time.Second
)

// undecided is the code of a probe that shows neither a fault nor its end.
const undecided Code = "undecided"

// A finding is the result of a probe. The zero value means that no link is broken.
type finding struct {
	code   Code
	cause  string        // an error, without a URL
	age    time.Duration // how long the fault had lasted before the probe
	isHeld bool          // the evidence is that of an earlier probe

	isUnready bool // Prometheus answers as it does while it starts
}

func causeOf(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "timeout"
	}
	return err.Error()
}

// A prober asks Prometheus and Alertmanager. It reads their rules and routes only after a change, because that costs the most.
type prober struct {
	cfg    Config
	memory *memory
	client prom.Client

	failsSince time.Time // since when the API of Prometheus fails, or zero
	loadedAt   float64   // when Prometheus has loaded the configuration in which the rules were found
	routes     routeCache
	sends      sendTracker
}

func newProber(cfg Config, m *memory) *prober {
	return &prober{cfg: cfg, memory: m, client: newClient(cfg)}
}

func newClient(cfg Config) prom.Client {
	c := prom.Direct(cfg.Prometheus, "")
	c.HTTPClient = &http.Client{Transport: &http.Transport{DisableCompression: true}} // it costs more CPU time than it saves
	c.Password = func(context.Context) (string, error) { return cfg.Settings.Stack.Password, nil }
	return c
}

// probe returns the first link that is broken.
func (p *prober) probe(ctx context.Context, now time.Time, seen scrapes) finding {
	sends := p.sends
	p.sends = sendTracker{} // failures during another fault prove nothing

	found, answers := p.probeScrapes(ctx, now, seen)
	if found.code != "" {
		return found
	}
	if !answers {
		return p.probeAlertmanagers(ctx, nil)
	}

	state, stateErr := p.client.AlertingState(ctx)
	if found := p.probeRules(ctx, state.LoadedAt); found.code != "" {
		return found
	}
	targets, found := p.probeTargets(ctx)
	if found.code != "" {
		return found
	}
	if found := p.probeAlertmanagers(ctx, targets); found.code != "" {
		return found
	}

	if stateErr != nil {
		p.cfg.Log.Debug("it is unknown whether Prometheus can send its alerts", "err", stateErr)
		return p.unread(stateErr, SendsFail)
	}
	p.sends = sends
	return p.sends.judge(now, state.Sends, p.isReported(SendsFail))
}

func (p *prober) isReported(code Code) bool {
	return p.memory.Reported != nil && p.memory.Reported.Code == code
}

// unread returns the finding after a failed request to Prometheus, which hides the faults of these codes. Such a fault does not end by
// that, unless the user has added a login, which would hide it for ever.
func (p *prober) unread(err error, hidden ...Code) finding {
	if slices.ContainsFunc(hidden, p.isReported) && !prom.NeedsLogin(err) {
		return finding{code: undecided}
	}
	return finding{}
}

// probeScrapes checks that Prometheus scrapes the exporter, and stores the values. answers reports whether its API can be asked for more.
func (p *prober) probeScrapes(ctx context.Context, now time.Time, seen scrapes) (_ finding, answers bool) {
	var isStored bool
	var err error
	if p.cfg.Prometheus != "" {
		isStored, err = p.isStored(ctx)
		answers = err == nil
	}
	if err == nil {
		p.failsSince = time.Time{}
	} else if p.failsSince.IsZero() {
		p.failsSince = now
	}

	age := seen.age(now)
	switch {
	case err != nil && age > maxScrapeInterval && !prom.NeedsLogin(err):
		return finding{code: PrometheusDown, cause: causeOf(err), age: age, isUnready: prom.HasStatus(err, http.StatusServiceUnavailable)}, false
	case errors.Is(err, syscall.ECONNREFUSED) && p.cfg.Settings.Stack.PrometheusUnit != "" && now.Sub(p.failsSince) > maxScrapeInterval:
		// No firewall is between the two programs, so the scrapes are those of another Prometheus.
		return finding{code: PrometheusDown, cause: causeOf(err), age: now.Sub(p.failsSince)}, false
	case age > maxScrapeGap && p.cfg.IsOnNode && answers:
		p.cfg.Log.Debug("a missing scrape of this node is left to the alert rules")
		return finding{}, true
	case age > maxScrapeGap:
		return finding{code: NotScraped, age: age}, false
	case age > maxScrapeInterval, seen.last.IsZero():
		return finding{code: undecided}, false
	case seen.last.Equal(seen.first) && (p.isReported(PrometheusDown) || p.isReported(NotScraped)):
		p.cfg.Log.Debug("one scrape does not end the fault, because the next can be minutes away")
		return finding{code: undecided}, false
	case err != nil && seen.last.After(p.failsSince):
		p.cfg.Log.Debug("Prometheus scrapes the exporter, but its API cannot be read", "err", err)
		return p.unread(err, append(p.faultsOfTargets(), NotStored, NoRules, SendsFail)...), false
	case err != nil:
		return finding{code: undecided}, false
	case !answers:
		return finding{}, false
	case !isStored && now.Sub(seen.first) < commitTime:
		return finding{code: undecided}, false
	case p.isBroken(NotStored, isStored):
		return finding{code: NotStored, age: min(maxScrapeGap, now.Sub(seen.first))}, true
	}
	return finding{}, true
}

// isStored reports whether Prometheus has a recent value of this process.
func (p *prober) isStored(ctx context.Context) (bool, error) {
	query := fmt.Sprintf("last_over_time(%s[%.0fs]) == %d", prom.ExporterIDMetric, maxScrapeGap.Seconds(), p.cfg.ExporterID)
	found, err := p.client.Query(ctx, query, time.Time{})
	if len(found) > 0 && p.memory.Reported == nil { // the end of an alert needs the labels of its start
		p.memory.Cluster = string(found[0].Metric["cluster"])
	}
	return len(found) > 0, err
}

// isBroken reports whether a link that does not work is a fault: `quorate connect` has set it up, or it has worked before.
func (p *prober) isBroken(code Code, works bool) bool {
	hasWorked := slices.Contains(p.memory.Worked, code)
	if works {
		if !hasWorked {
			p.memory.Worked = append(p.memory.Worked, code)
		}
		return false
	}

	if !hasWorked && p.cfg.Settings.Stack.PrometheusUnit == "" {
		p.cfg.Log.Debug("a link is not judged, because it has never been seen working", "code", code)
		return false
	}
	return true
}

// probeRules checks that Prometheus has alert rules of Quorate. loadedAt is 0 if it is unknown.
func (p *prober) probeRules(ctx context.Context, loadedAt float64) finding {
	if loadedAt != 0 && loadedAt == p.loadedAt {
		return finding{}
	}
	rules, err := p.client.AlertRules(ctx)
	if err != nil {
		p.cfg.Log.Debug("the rules of Prometheus are not judged", "err", err)
		return p.unread(err, NoRules)
	}
	if p.isBroken(NoRules, slices.ContainsFunc(rules, prom.IsOwnRule)) {
		return finding{code: NoRules}
	}

	p.loadedAt = loadedAt
	if labels, err := p.client.ExternalLabels(ctx); err == nil && p.memory.Reported == nil { // without them, only the user's routes can differ
		p.memory.Labels = labels
	}
	return finding{}
}
