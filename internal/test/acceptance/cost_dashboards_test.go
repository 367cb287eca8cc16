package acceptance

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

const dashboardWeek = 7 * 24 * time.Hour

// loadDashboards measures the CPU time of Prometheus for the open rows of each dashboard. Those of both releases read the same
// pager, with its limits for a query.
func (b *bench) loadDashboards(t *testing.T) {
	p := newAgedPager(t, b.releases.now, mediumSize())
	end := time.Now().Truncate(time.Minute)
	if err := writeSteadyBlock(t, p.dataDir(), 0, p.state.series(), end.Add(-dashboardWeek), end); err != nil {
		t.Fatal(err)
	}

	p.clearConfig(t)
	prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
	awaitResult(t, p.prometheus(), "vector(1)")

	names := metricname.DefaultNames()
	for _, span := range []time.Duration{time.Hour, dashboardWeek} {
		loader := dashboardLoader{prometheus, promAPI(t, p.prometheus()), end, span, names}
		for _, d := range dashboards.All() {
			files := dashboardFiles(t, d)
			last, _ := loader.load(t, files.last) // NaN if a query is refused
			now, err := loader.load(t, files.now)
			if err != nil { // on a busy machine, a query can exceed the pager's timeout
				fmt.Printf("  %s: %v\n", d.Title, err)
			}
			costRow{fmt.Sprintf("dashboard %s, %s, CPU seconds", d.Title, model.Duration(span)), "%.2f", last.sum() / 1000, now.sum() / 1000}.print()
		}
	}
}

// dashboardsWithAToken measures one refresh of each dashboard, on the series of the real exporter. The goal for an hour is what the
// dearest dashboard of the last release needs.
func (b *bench) dashboardsWithAToken(t *testing.T) {
	state := scrapeLargeTokenSite(t)
	p := installedPager{root: t.TempDir(), ports: map[int]string{pager.PrometheusPort: testkit.Address(t)}}
	end := time.Now().Truncate(time.Minute)
	writeDashboardPast(t, p.dataDir(), state, end)
	prometheus := p.startIdlePrometheus(t)
	awaitResult(t, p.prometheus(), "count(up)")

	for _, span := range []time.Duration{time.Hour, dashboardWeek} {
		b.compareDashboards(t, dashboardLoader{prometheus, promAPI(t, p.prometheus()), end, span, metricname.Names{NodeJob: scrapedJob}})
	}
}

func (b *bench) compareDashboards(t *testing.T, loader dashboardLoader) {
	const goalForAWeek = 2000 // milliseconds
	rounds := 3
	if b.quick {
		rounds = 1
	}
	mean := func(sum panelCosts, dashboard []byte) {
		costs, err := loader.load(t, dashboard)
		if err != nil {
			t.Fatal(err)
		}
		for title, cost := range costs {
			sum[title] += cost / float64(rounds)
		}
	}

	all := dashboards.All()
	costs := make([]pair[panelCosts], len(all))
	var goal float64
	for i, d := range all {
		files := dashboardFiles(t, d)
		costs[i] = pair[panelCosts]{panelCosts{}, panelCosts{}}
		for range rounds {
			mean(costs[i].last, files.last)
			mean(costs[i].now, files.now)
		}
		goal = max(goal, costs[i].last.sum())
	}
	if loader.span == dashboardWeek {
		goal = goalForAWeek
	}

	for i, d := range all {
		what := fmt.Sprintf("dashboard %s, token, %d guests, %s", d.Title, mediumSize().guests, model.Duration(loader.span))
		costRow{what, "%.0f ms", costs[i].last.sum(), costs[i].now.sum()}.printAtMost(goal)
		if b.profile {
			costs[i].now.print()
		}
	}
}

// writeDashboardPast writes a week of each metric that a dashboard of either release reads, and two hours of seven alerts. The load of
// guests changes with each sample, because Prometheus decodes a constant faster.
func writeDashboardPast(t *testing.T, data string, state *steadyState, end time.Time) {
	var texts []byte
	for _, d := range dashboards.All() {
		files := dashboardFiles(t, d)
		texts = slices.Concat(texts, files.last, files.now)
	}
	maps.DeleteFunc(state.scraped, func(name string, _ []steadySeries) bool { return !bytes.Contains(texts, []byte(name+"{")) })

	for _, name := range []string{"pve_cpu_usage_ratio", "pve_memory_usage_bytes"} {
		for i := range state.scraped[name] {
			state.scraped[name][i].pattern = pattern{every: scrapeInterval, origin: end.Add(-2 * dashboardWeek).UnixMilli(), slope: 1e6 / 7}
		}
	}
	older := state.series()

	recent := end.Add(-headLength)
	for i := range 7 {
		alert := labels.NewBuilder(labels.FromStrings("alertname", "NodeDown", "node", nodeName(i), "severity", "critical", "subject", "quorum"))
		add := func(name string, value float64) {
			series := steadySeries{alert.Set(model.MetricNameLabel, name).Labels(), pattern{every: scrapeInterval, value: value}}
			state.scraped[name] = append(state.scraped[name], series)
		}
		add("ALERTS_FOR_STATE", float64(recent.Unix()))
		alert.Set("alertstate", "firing")
		add("ALERTS", 1)
	}

	err := errors.Join(
		writeSteadyBlock(t, data, 0, state.series(), recent, end),
		writeSteadyBlock(t, data, 1, older, end.Add(-dashboardWeek), recent),
	)
	if err != nil {
		t.Fatal(err)
	}
}

// dashboardFiles returns the JSON of a dashboard in the last release and in the checkout.
func dashboardFiles(t *testing.T, d dashboards.Dashboard) pair[[]byte] {
	file := "dashboards/json/" + d.UID + ".json"
	return pair[[]byte]{runIn(t, "../../..", `git show `+lastCommit+`:`+file+` >"$0"`), runIn(t, "../../..", `cp `+file+` "$0"`)}
}

// panelCosts has the CPU time of each panel in milliseconds, by its title.
type panelCosts map[string]float64

func (c panelCosts) sum() (sum float64) {
	for _, cost := range c {
		sum += cost
	}
	return sum
}

// print lists the five dearest panels.
func (c panelCosts) print() {
	titles := slices.SortedFunc(maps.Keys(c), func(a, b string) int { return cmp.Compare(c[b], c[a]) })
	for _, title := range titles[:min(5, len(titles))] {
		fmt.Printf("    %4.0f ms  %s\n", c[title], title)
	}
}

// A dashboardLoader sends queries as Grafana does on a screen of 1920 pixels, with All chosen in each menu.
type dashboardLoader struct {
	prometheus *unitRun
	api        v1.API
	end        time.Time
	span       time.Duration
	names      metricname.Names
}

// A dashboardQuery is a query that Grafana sends for each refresh.
type dashboardQuery struct {
	title, expr string
	points      int    // 0 for an instant query
	variable    string // that gets the IDs of the guests in the result; may be empty
}

// refreshQueries returns the queries of the variables that run PromQL, of the open rows, and of the annotations that are on.
func refreshQueries(t *testing.T, dashboard []byte) (all []dashboardQuery) {
	const screen = 1920
	var page struct {
		Panels []struct {
			Title         string
			MaxDataPoints int
			GridPos       struct{ W int }
			Targets       []struct {
				Expr    string
				Instant bool
			}
		}
		Annotations struct {
			List []struct {
				Expr   string
				Enable bool
			}
		}
		Templating struct {
			List []struct{ Name, Query string }
		}
	}
	if err := json.Unmarshal(dashboard, &page); err != nil {
		t.Fatal(err)
	}

	for _, v := range page.Templating.List {
		if expr, is := strings.CutPrefix(v.Query, "query_result"); is {
			all = append(all, dashboardQuery{title: "variables", expr: expr, variable: v.Name})
		}
	}
	for _, p := range page.Panels {
		for _, q := range p.Targets {
			query := dashboardQuery{title: p.Title, expr: q.Expr}
			if !q.Instant {
				query.points = cmp.Or(p.MaxDataPoints, p.GridPos.W*screen/24)
			}
			all = append(all, query)
		}
	}
	for _, a := range page.Annotations.List {
		if a.Enable {
			all = append(all, dashboardQuery{title: "annotations", expr: a.Expr, points: screen})
		}
	}
	return all
}

// load returns NaN for a panel whose query fails, and then sends no further one.
func (l dashboardLoader) load(t *testing.T, dashboard []byte) (panelCosts, error) {
	costs := panelCosts{}
	var preselections []string // pairs of a variable and its value
	_, before, _ := l.prometheus.usage()
	for _, q := range refreshQueries(t, dashboard) {
		q.expr = strings.NewReplacer(preselections...).Replace(q.expr)
		result, err := l.query(t, q)
		if err != nil {
			return panelCosts{q.title: math.NaN()}, fmt.Errorf("%s: %w", q.title, err)
		}
		if slices.Contains([]string{"top_cpu", "top_memory", "ha_bars"}, q.variable) {
			preselections = append(preselections, "$"+q.variable, guestPattern(result.(model.Vector)))
		}

		_, after, _ := l.prometheus.usage()
		costs[q.title] += ms(after - before)
		before = after
	}
	return costs, nil
}

// guestPattern returns the regular expression that Grafana makes of the guests of a variable.
func guestPattern(guests model.Vector) string {
	var ids []string
	for _, g := range guests {
		ids = append(ids, string(g.Metric["id"]))
	}
	return "(" + strings.Join(ids, "|") + ")"
}

func (l dashboardLoader) query(t *testing.T, q dashboardQuery) (result model.Value, err error) {
	const (
		scrape    = 15 * time.Second
		widePanel = 1920 // pixels, from which an instant query gets its $__interval
	)
	step := max(scrape, l.span/time.Duration(cmp.Or(q.points, widePanel))).Round(scrape)
	expr := strings.NewReplacer(
		"$__interval", step.String(), "$__rate_interval", max(step+scrape, 4*scrape).String(), "$__range", l.span.String(),
		"$main_job", l.names.NodeJob, "$job", strings.Join(l.names.Jobs(), "|"),
		"$cluster", ".*", "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*",
	).Replace(q.expr)

	if q.points == 0 {
		result, _, _, err = l.api.Query(t.Context(), expr, l.end)
	} else {
		result, _, _, err = l.api.QueryRange(t.Context(), expr, v1.Range{Start: l.end.Add(-l.span), End: l.end, Step: step})
	}
	return result, err
}
