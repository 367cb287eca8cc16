package chaos

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A situation is a moment at which somebody opens the dashboards.
type situation struct {
	name   string
	events []event
	after  time.Duration // since situationStart
}

const situationStart = 8 * time.Minute

func situations() []situation {
	lasting := func(action string, pick int) event {
		return event{at: situationStart, action: action, pick: pick, lasts: never}
	}
	linkDown := event{at: 3 * time.Minute, action: "link-down", pick: 1, lasts: 3 * time.Minute}
	return []situation{
		{"healthy", nil, 0},
		{"lost-node", []event{linkDown, lasting("power-loss", 2)}, 75 * time.Second},
		{"lost-master", []event{lasting("master-power-loss", 0)}, 75 * time.Second},
		{"failover", []event{lasting("power-loss", 2)}, 6 * time.Minute},
		{"failed-failover", []event{lasting(string(lockStuck), 2)}, 8 * time.Minute},
		{"lost-quorum", []event{lasting("blackout", 1)}, 4 * time.Minute},
		{"degraded-pgs", []event{lasting("osd-fails", 2)}, 7 * time.Minute},
		{"migration", []event{lasting("migration-stalls", 0)}, 3 * time.Minute},
		{"all-off", []event{lasting("blackout", 0)}, 75 * time.Second},
	}
}

// panelData has the results of all queries of the dashboards, by the expressions in their JSON. Times are in seconds.
type panelData struct {
	From    int64                    `json:"from"`
	To      int64                    `json:"to"`
	Step    int64                    `json:"step"`
	Instant map[string][]panelSeries `json:"instant"`
	Range   map[string][]panelSeries `json:"range"`
	Marks   map[string][]panelSeries `json:"marks"`
}

type panelSeries struct {
	Labels map[string]string `json:"labels"`
	Times  []int64           `json:"times"`
	Values []string          `json:"values"` // JSON has no number for NaN
}

// play calls look with the Prometheus of the cluster, at the time of the situation.
func (si situation) play(t *testing.T, b *bundle, look func(*testing.T, panelReader) error) {
	t.Helper()
	cluster := shape{
		nodes: 3, guestsPerNode: 3, osdsPerNode: 2, links: 2, ha: true, bootTime: time.Minute, setup: outsidePlain,
		watchesPorts: true, probesLinks: true, cephDetails: true, readsHardware: true,
	}
	end := situationStart + si.after
	p := plan{seed: 1, shape: cluster, events: si.events, aftermath: end}
	s := playThen(t, b, p, options{skipViews: true, until: end, prepare: oneHAGuestPerNode}, func(t *testing.T, s *sequence) error {
		// The scrapes and the evaluations of a tick are in its first two seconds.
		return look(t, panelReader{s.world, s.monitors[0].prometheus.engine, s.start.Add(end + 2*time.Second), end - time.Minute})
	})
	for _, v := range s.violations {
		if v.effect == unplayable {
			t.Fatal(v.text)
		}
	}
}

// A panelReader sends queries as Grafana does, with All selected in each menu.
type panelReader struct {
	world  *world
	engine *engine
	now    time.Time
	span   time.Duration // the selected time range
}

func (r panelReader) fill(expr string) string {
	return strings.NewReplacer(
		"$__rate_interval", "1m", "$__interval", usualInterval.String(), "$__range", r.span.String(),
		"$cluster", ".*", "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*",
		"$top_cpu", ".*", "$top_memory", ".*", "$ha_bars", ".*",
	).Replace(dashboards.Resolve(expr))
}

// readAll runs the queries of all panels and annotations.
func (r panelReader) readAll(ctx context.Context) (data panelData, err error) {
	data = panelData{
		From: r.now.Add(-r.span).Unix(), To: r.now.Unix(), Step: int64(usualInterval.Seconds()),
		Instant: map[string][]panelSeries{}, Range: map[string][]panelSeries{}, Marks: map[string][]panelSeries{},
	}
	for _, d := range dashboards.All() {
		for _, p := range d.Panels() {
			results, span := data.Range, r.span
			if p.Kind == dashboards.Tile || p.Kind == dashboards.Table {
				results, span = data.Instant, 0
			}
			for _, q := range p.Queries {
				expr := dashboards.Resolve(q.Expr)
				if results[expr], err = r.read(ctx, q.Expr, span, usualInterval); err != nil {
					return data, err
				}
				results[metricname.WithJobVariables(expr)] = results[expr] // for the pages with the menu Job
			}
		}
	}
	for _, a := range dashboards.Annotations() {
		if data.Marks[dashboards.Resolve(a.Expr)], err = r.read(ctx, a.Expr, r.span, usualInterval); err != nil {
			return data, err
		}
	}
	return data, nil
}

func (r panelReader) read(ctx context.Context, expr string, span, step time.Duration) ([]panelSeries, error) {
	q, err := r.engine.engine.NewRangeQuery(ctx, r.engine.store, nil, r.fill(expr), r.now.Add(-span), r.now, step)
	if err != nil {
		return nil, err
	}
	defer q.Close()
	matrix, err := q.Exec(ctx).Matrix()
	all := []panelSeries{}
	for _, s := range matrix {
		one := panelSeries{Labels: s.Metric.Map()}
		for _, p := range s.Floats {
			one.Times = append(one.Times, p.T/1000)
			one.Values = append(one.Values, strconv.FormatFloat(p.F, 'f', -1, 64))
		}
		all = append(all, one)
	}
	return all, err
}
