package dashboards

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// A view is a time range of a dashboard, with the step of its graphs and the scrape interval of its data.
type view struct{ span, step, scrape time.Duration }

// The events of a test are in the hour before the minute viewEnd.
const viewEnd = 120

func views() []view {
	const week = 7 * 24 * time.Hour
	return []view{
		{time.Hour, 15 * time.Second, 15 * time.Second},
		{time.Hour, 15 * time.Second, time.Minute},
		{time.Hour, time.Minute, 30 * time.Second},
		{week, 10 * time.Minute, 15 * time.Second},
		{week, 30 * time.Minute, time.Minute},
	}
}

// changes has the new value of a series at each minute. "stale" ends the series.
type changes map[int]string

func (v view) input(series string, c changes) input {
	var values []string
	value := "_"
	for at := time.Duration(0); at <= viewEnd*time.Minute; at += v.scrape {
		if next, changed := c[int(at.Minutes())]; changed {
			value = next
		}
		values = append(values, value)
	}
	return input{series, strings.Join(values, " ")}
}

func (v view) want(expr string, samples ...sample) exprTest {
	times := strings.NewReplacer("$__range", model.Duration(v.span).String(), "$__interval", model.Duration(v.step).String())
	return exprTest{of(times.Replace(expr), ""), fmt.Sprint(viewEnd, "m"), samples}
}

func (v view) check(t *testing.T, inputs []input, tests ...exprTest) {
	t.Run(fmt.Sprint(v.span, v.step, v.scrape), func(t *testing.T) { runPromtool(t, nil, model.Duration(v.scrape).String(), inputs, tests) })
}

// pve3 is fenced in minute 70 with 20 guests, and in minute 105 with 30. The second exporter is a minute late, and misses some scrapes.
// Both restart in between. The exporter of pve3 sees nothing. The fence in minute 20 is only in the longer time range.
func TestEachFenceAndFailoverIsShownOnce(t *testing.T) {
	for _, v := range views() {
		const first, second, lost = `{instance="1",node="pve3"}`, `{instance="2",node="pve3"}`, `{instance="3",node="pve3"}`
		inputs := []input{
			v.input("pve_ha_fence_total"+first, changes{0: "0", 20: "1", 70: "2", 89: "stale", 92: "0", 105: "1"}),
			v.input("pve_ha_fence_total"+second, changes{0: "0", 21: "1", 69: "stale", 71: "2", 95: "0", 106: "1"}),
			v.input("pve_ha_fence_total"+lost, changes{0: "0", 68: "stale", 80: "0"}),
			v.input("pve_ha_failover_total"+first, changes{0: "0", 70: "20", 89: "stale", 92: "0", 105: "30"}),
			v.input("pve_ha_failover_total"+second, changes{0: "0", 69: "stale", 71: "20", 95: "0", 106: "30"}),
		}
		fences, failovers := sample{"{}", 2}, sample{"{}", 50}
		if v.span > time.Hour {
			fences.Value = 3
		}

		allPoints := func(expr string) string { return "sum(sum_over_time((" + expr + ")[$__range:$__interval]))" }
		bars := panelOf(t, uidHA, "Fenced nodes and failovers").Queries
		v.check(t, inputs,
			v.want(panelQuery(t, uidHA, "Fenced nodes"), fences),
			v.want(allPoints(bars[0].Expr), fences),
			v.want(allPoints(Annotations()[0].Expr), fences),
			v.want(panelQuery(t, uidHA, "Failovers"), failovers),
			v.want(allPoints(bars[1].Expr), failovers))
	}
}

func TestATimeRangeWithoutDataHasNoNumberOfEvents(t *testing.T) {
	v := view{15 * time.Minute, 15 * time.Second, 15 * time.Second}
	v.check(t, []input{v.input(`pve_ha_fence_total{node="pve3"}`, changes{0: "0", 90: "stale"})}, v.want(panelQuery(t, uidHA, "Fenced nodes")))
}
