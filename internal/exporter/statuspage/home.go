package statuspage

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/history"
)

//go:embed home.html
var homeText string

//go:embed home.css
var homeStyle string

//go:embed home.js
var homeScript string

// home is the status page at /.
type home struct {
	cfg    Config
	page   *template.Template
	policy string // Content-Security-Policy: the browser may load and run only what is inside the page

	migrations *migrationReader
	rules      *history.Refresher[normal.LoadedRules]
	pager      *history.Refresher[*cluster.AlertState]
}

// maxPagerAge is how long the last answer of the pager is shown while the next one is slow. It covers one refresh of an open page.
const maxPagerAge = 20 * time.Second

func newHome(cfg Config) (home, error) {
	page, err := template.New("home").Funcs(template.FuncMap{
		"prose":  prose,
		"style":  func() template.CSS { return template.CSS(homeStyle) },
		"script": func() template.JS { return template.JS(homeScript) },
	}).Parse(homeText + migrationsText)
	if err != nil {
		return home{}, err
	}
	sum := sha256.Sum256([]byte(homeScript))
	policy := "default-src 'none'; connect-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'self'; script-src 'sha256-" +
		base64.StdEncoding.EncodeToString(sum[:]) + "'"
	h := home{cfg: cfg, page: page, policy: policy, migrations: newMigrationReader(cfg, time.Now), pager: &history.Refresher[*cluster.AlertState]{}}
	h.rules = &history.Refresher[normal.LoadedRules]{}
	return h, nil
}

func (h home) Prepare(url.Values) (string, func(context.Context) http.Handler, error) {
	return "", func(ctx context.Context) http.Handler {
		var day history.Day
		var historyErr error
		var running operations
		var wg sync.WaitGroup
		wg.Go(func() { day, historyErr = h.cfg.History.Read(ctx) })
		wg.Go(func() { running = h.readOperations(ctx) })
		compareRules := h.readRuleKeys(ctx)
		state, facts, awaitsAlerts := h.recentState(ctx)
		ruleKeys := compareRules(state.Normal)
		migrations := h.readMigrations(ctx, state, facts)
		state.Migrations = migrations.progress()
		name := h.clusterName(ctx, state)
		wg.Wait()

		return webpage.Compressed(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			v := newView(state, facts, day, historyErr)
			if awaitsAlerts {
				v.setAlertsLoading()
			}
			v.Monitoring = h.cfg.AlertPath.Answer().Fault
			v.Cluster = name
			v.Version = h.cfg.Version
			v.Operations = running
			v.Normal.RuleKeys = ruleKeys
			v.Migrations = migrations.withoutFalseSuccesses(v.Problems)
			h.write(w, v)
		}))
	}, nil
}

// recentState is Config.readState for a page that refreshes itself. It scrapes only if the last scrape is not recent, and waits for the
// pager no longer than for the history. awaitsAlerts reports whether the state lacks the pager for that reason.
func (h home) recentState(ctx context.Context) (state cluster.State, facts collector.MetricSet, awaitsAlerts bool) {
	awaitPager := h.pager.Refresh(ctx, 0, h.cfg.History.MaxWait, h.readPager)
	state, facts = h.cfg.Scraper.RecentState(ctx, time.Now)
	awaitPager()

	pager, err := h.pager.Result(maxPagerAge)
	if awaitsAlerts = errors.Is(err, history.ErrLoading); awaitsAlerts {
		err = nil
	}
	addPager(&state, facts, pager, err)
	return state, facts, awaitsAlerts
}

func (h home) readPager(ctx context.Context, _ time.Time) (*cluster.AlertState, error) {
	if h.cfg.Alerts == nil {
		return nil, nil
	}
	return h.cfg.Alerts.Read(ctx)
}

// clusterName returns the name of the cluster. While the API does not answer, a node still has it in its cluster file system.
func (h home) clusterName(ctx context.Context, s cluster.State) string {
	if s.Name != "" || s.Guests != nil || s.Remote || h.cfg.History.ClusterName == nil {
		return s.Name
	}
	return h.cfg.History.ClusterName(ctx)
}

func (h home) write(w http.ResponseWriter, v view) {
	var b bytes.Buffer
	if err := h.page.Execute(&b, v); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", h.policy)
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(b.Bytes()) // w is a buffer, so the write cannot fail
}
