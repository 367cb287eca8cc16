package acceptance

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/rulegen"
)

// loadDashboards measures the CPU time of Prometheus for the open rows of each dashboard. Those of both releases read the same
// pager, with its limits for a query.
func (b *bench) loadDashboards(t *testing.T) {
	const week = 7 * 24 * time.Hour
	p := newAgedPager(t, b.releases.now, mediumSize())
	end := time.Now().Truncate(time.Minute)
	if err := writeSteadyBlock(t, p.dataDir(), 0, p.state.series(), end.Add(-week), end); err != nil {
		t.Fatal(err)
	}

	p.clearConfig(t)
	prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
	awaitResult(t, p.prometheus(), "vector(1)")

	for _, span := range []time.Duration{time.Hour, week} {
		loader := dashboardLoader{prometheus, promAPI(t, p.prometheus()), end, span}
		for _, d := range dashboards.All() {
			file := "dashboards/json/" + d.UID + ".json"
			last, _ := loader.load(t, runIn(t, "../../..", `git show `+lastCommit+`:`+file+` >"$0"`)) // NaN if a query is refused
			now, err := loader.load(t, runIn(t, "../../..", `cp `+file+` "$0"`))
			if err != nil { // on a busy machine, a query can exceed the pager's timeout
				fmt.Printf("  %s: %v\n", d.Title, err)
			}
			costRow{fmt.Sprintf("dashboard %s, %s, CPU seconds", d.Title, model.Duration(span)), "%.2f", last, now}.print()
		}
	}
}

// A dashboardLoader sends queries as Grafana does on a screen of 1920 pixels, with All chosen in each menu.
type dashboardLoader struct {
	prometheus *unitRun
	api        v1.API
	end        time.Time
	span       time.Duration
}

func (l dashboardLoader) load(t *testing.T, dashboard []byte) (seconds float64, _ error) {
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
	}
	if err := json.Unmarshal(dashboard, &page); err != nil {
		t.Fatal(err)
	}

	_, before, _ := l.prometheus.usage()
	for _, p := range page.Panels {
		for _, q := range p.Targets {
			if err := l.query(t, q.Expr, q.Instant, cmp.Or(p.MaxDataPoints, p.GridPos.W*1920/24)); err != nil {
				return math.NaN(), fmt.Errorf("%s: %w", p.Title, err)
			}
		}
	}
	_, after, _ := l.prometheus.usage()
	return (after - before).Seconds(), nil
}

func (l dashboardLoader) query(t *testing.T, expr string, instant bool, points int) (err error) {
	const scrape = 15 * time.Second
	step := max(scrape, l.span/time.Duration(points)).Round(scrape)
	names := rulegen.DefaultNames()
	expr = strings.NewReplacer(
		"$__interval", step.String(), "$__rate_interval", max(step+scrape, 4*scrape).String(), "$__range", l.span.String(),
		"$main_job", names.NodeJob, "$job", strings.Join(names.Jobs(), "|"),
		"$cluster", ".*", "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*",
	).Replace(expr)

	if instant {
		_, _, _, err = l.api.Query(t.Context(), expr, l.end)
	} else {
		_, _, _, err = l.api.QueryRange(t.Context(), expr, v1.Range{Start: l.end.Add(-l.span), End: l.end, Step: step})
	}
	return err
}
