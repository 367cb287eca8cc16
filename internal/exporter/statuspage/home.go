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
	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/history"
)

//go:embed home.html
var homeText string

//go:embed subject.html
var subjectText string

//go:embed home.css
var homeStyle string

//go:embed subject.css
var subjectStyle string

//go:embed pointer.js
var pointerScript string

//go:embed home.js
var homeScript string

// home is the status page at /, with the pages that an address selects.
type home struct {
	cfg    Config
	page   *template.Template
	policy string // Content-Security-Policy: the browser may load and run only what is inside the page

	migrations *migrationReader
	rules      *history.Refresher[normal.LoadedRules]
	pager      *history.Refresher[*cluster.AlertState]
	silences   *history.Refresher[silences.Listing]
}

// maxPagerAge is how long the last answer of the pager is shown while the next one is slow. It covers one refresh of an open page.
const maxPagerAge = 20 * time.Second

func newHome(cfg Config) (home, error) {
	page, err := template.New("home").Funcs(template.FuncMap{
		"prose":  prose,
		"style":  func() template.CSS { return template.CSS(homeStyle + subjectStyle + silencesStyle) },
		"script": func() template.JS { return template.JS(homeScript + pointerScript) },
	}).Parse(homeText + migrationsText + subjectText + silencesText)
	if err != nil {
		return home{}, err
	}
	sum := sha256.Sum256([]byte(homeScript + pointerScript))
	policy := "default-src 'none'; connect-src 'self'; form-action 'self'; style-src 'unsafe-inline'; frame-ancestors 'self'; script-src 'sha256-" +
		base64.StdEncoding.EncodeToString(sum[:]) + "'"
	h := home{cfg: cfg, page: page, policy: policy, migrations: newMigrationReader(cfg, time.Now), pager: &history.Refresher[*cluster.AlertState]{}}
	h.rules = &history.Refresher[normal.LoadedRules]{}
	h.silences = &history.Refresher[silences.Listing]{}
	return h, nil
}

func (h home) Prepare(query url.Values) (string, func(context.Context) http.Handler, error) {
	a, err := parseAddress(query, time.Now())
	if err != nil {
		return "", nil, err
	}

	return a.String(), func(ctx context.Context) http.Handler {
		form := a.form
		a := a.withForm("") // the links of the page lead away from the form

		var day history.Day
		var historyErr error
		var running operations
		var past pastParts
		var wg sync.WaitGroup
		wg.Go(func() { day, historyErr = h.cfg.History.Read(ctx) })
		wg.Go(func() { running = h.readOperations(ctx) })
		compareRules := h.readRuleKeys(ctx)
		awaitSilences := h.readSilences(ctx)
		awaitSites := h.cfg.Sites.Read(ctx)

		// A page that refreshes itself scrapes only if the last scrape is not recent.
		awaitPager := h.pager.Refresh(ctx, 0, h.cfg.History.MaxWait, h.readPager)
		state, facts := h.cfg.Scraper.RecentState(ctx, time.Now)
		past.read(ctx, &wg, h.cfg.History, a, state, facts)
		awaitPager()
		awaitsAlerts := h.addRecentPager(&state, facts)

		ruleKeys := compareRules(state.Normal)
		migrations := h.readMigrations(ctx, state, facts)
		state.Migrations = migrations.progress()
		name := h.clusterName(ctx, state)
		others := awaitSites()
		wg.Wait()
		silenced, silencesErr := awaitSilences()
		if silencesErr == nil {
			day.CoreAlerts = withSuppressions(day.CoreAlerts, silenced)
		}

		return webpage.Compressed(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			v := newView(state, facts, day, historyErr)
			if awaitsAlerts {
				v.setAlertsLoading()
			}
			v.show(a, past)
			v.Monitoring = h.cfg.AlertPath.Answer().Fault
			v.Silences = newSilencesView(a, form, state, silenced, silencesErr, silencesErr == nil && h.cfg.HasLogin())
			v.Cluster = name
			v.Sites = others
			v.Version = h.cfg.Version
			v.Operations = running
			v.Normal.RuleKeys = ruleKeys
			v.Migrations = migrations.withoutFalseSuccesses(v.Problems)
			if api, isRemote := h.cfg.API.(interface{ LastAddress() string }); isRemote {
				v.InterfaceAddress = api.LastAddress()
			}
			h.write(w, v)
		}))
	}, nil
}

// pastParts has what one page shows of the past, besides the last 24 hours.
type pastParts struct {
	hasCharts bool
	charts    history.Charts
	chartsErr error

	own    history.Past // of a guest or node
	ownErr error

	month           time.Time // zero for the last 30 days
	availability    history.Availability
	availabilityErr error
}

// read starts the reads for the page at an address in wg.
func (p *pastParts) read(ctx context.Context, wg *sync.WaitGroup, recent *history.Recent, a address, s cluster.State, f collector.MetricSet) {
	if a.availability != "" {
		p.month, _ = a.month(time.Now()) // parseAddress has checked it
		wg.Go(func() { p.availability, p.availabilityErr = recent.Availability(ctx, p.month) })
		return
	}

	subject, isKnown := findSubject(a, s, f)
	if !isKnown {
		return
	}
	p.hasCharts = true
	wg.Go(func() { p.charts, p.chartsErr = recent.Charts(ctx, subject, a.chartRange()) })
	if subject.Guest.VMID != 0 || subject.Node != "" {
		wg.Go(func() { p.own, p.ownErr = recent.Past(ctx, subject) })
	}
}

// show makes the view that of the page at an address.
func (v *view) show(a address, past pastParts) {
	switch {
	case a.availability != "":
		v.Subject = availabilityView(past.month, past.availability, past.availabilityErr, v.At.Local())
	case a.hasSubject():
		v.Subject = v.judged.newSubjectView(a, past.own, past.ownErr)
	}
	if past.hasCharts {
		v.Charts = newChartsView(a, past.charts, past.chartsErr)
	}
}

// addRecentPager adds the last answer of the pager to a state. awaitsAlerts reports whether the state lacks it because the pager is slow.
func (h home) addRecentPager(state *cluster.State, facts collector.MetricSet) (awaitsAlerts bool) {
	pager, err := h.pager.Result(maxPagerAge)
	if awaitsAlerts = errors.Is(err, history.ErrLoading); awaitsAlerts {
		err = nil
	}
	addPager(state, facts, pager, err)
	return awaitsAlerts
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
