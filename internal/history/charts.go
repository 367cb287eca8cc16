package history

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Chart is a line of values over the last 24 hours.
type Chart struct {
	Title  string
	Now    string   // the last value; "" if it is 15 minutes old or older
	Lines  []string // the points of each SVG polyline, in an area of 240 by 40; a gap in the data starts a new polyline
	Values []Tick   // of the vertical axis, from the top
	Times  []Tick   // of the horizontal axis, from the left
}

// A Tick is a label of an axis.
type Tick struct {
	Text    string
	Percent int // distance from the start of the axis
}

const (
	chartWidth, chartHeight = 240, 40
	chartStep               = 15 * time.Minute
	hoursPerTick            = 6
)

// A chartQuery says what a chart shows.
type chartQuery struct {
	title, expr string
	text        func(float64) string
	top         float64 // the smallest maximum of the vertical axis; it is doubled until all values fit
}

func percent(v float64) string { return fmt.Sprintf("%.0f %%", 100*v) }

func byteRate(v float64) string { return human.Size(v) + "/s" }

// chartQueries returns the queries of the charts. They read no recorded series, so they work with both sets of rules.
func chartQueries() []chartQuery {
	const ofNodes = `id=~"node/.+"`
	rate := func(counter string) string { return "deriv(" + withAnyPrefix(counter, "") + "[15m])" }

	cpu := withAnyPrefix(metricname.PVECPUUsageRatio, ofNodes)
	memory := withAnyPrefix(metricname.PVEMemoryUsageBytes, ofNodes) + " / " + withAnyPrefix(metricname.PVEMemorySizeBytes, ofNodes)
	osds := withAnyPrefix(metricname.CephOSDStatBytesUsed, "") + " / (" + withAnyPrefix(metricname.CephOSDStatBytes, "") + " > 0)"
	poolTraffic := rate(metricname.CephPoolReadBytes) + " + " + rate(metricname.CephPoolWrittenBytes)
	// The API has no counters of pools, but the current rates of all pools together.
	traffic := fmt.Sprintf(`sum(clamp_min(max by (cluster, pool_id) (%s), 0))
		or sum(max by (cluster, operation) (avg_over_time(quorate_ceph_client_bytes_per_second[15m])))`, fromQuorate(poolTraffic))

	return []chartQuery{
		{"CPU of the busiest node", "max(" + fromQuorate(cpu) + ")", percent, 1},
		{"Memory of the fullest node", "max(" + fromQuorate(memory) + ")", percent, 1},
		{"Fullest OSD", "max(" + fromQuorate(osds) + ")", percent, 1},
		{"Data that guests read and write in Ceph", traffic, byteRate, 1024},
	}
}

// fromQuorate leaves out the results of other exporters, which can have the same metric names.
func fromQuorate(expr string) string {
	return expr + " and on (cluster, job, instance) " + metricname.SourceUp
}

// charts reads the charts of the status page. A chart without data is left out. After an error, it still reads the others.
func (r reader) charts(ctx context.Context) (all []Chart, failed error) {
	r.step = chartStep
	for _, q := range chartQueries() {
		var values []model.SamplePair // of the only series
		err := r.eachSeries(ctx, q.expr, func(s *model.SampleStream) { values = append(values, s.Values...) })
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}

		values = slices.DeleteFunc(values, func(v model.SamplePair) bool {
			return math.IsNaN(float64(v.Value)) || math.IsInf(float64(v.Value), 0)
		})
		if len(values) > 0 {
			all = append(all, q.draw(values, r.from, r.to))
		}
	}
	return all, failed
}

// draw returns the chart for the period between from and to. The values must be sorted, oldest first.
func (q chartQuery) draw(values []model.SamplePair, from, to time.Time) Chart {
	top := q.top
	for _, v := range values {
		for top < float64(v.Value) {
			top *= 2
		}
	}

	c := Chart{
		Title:  q.title,
		Values: []Tick{{q.text(top), 0}, {q.text(top / 2), 50}, {q.text(0), 100}},
		Times:  timeTicks(from, to),
	}
	for i, v := range values {
		x := chartWidth * v.Timestamp.Time().Sub(from).Seconds() / to.Sub(from).Seconds()
		point := fmt.Sprintf("%.1f,%.1f", x, chartHeight*(1-float64(v.Value)/top))
		if i == 0 || v.Timestamp.Sub(values[i-1].Timestamp) > chartStep {
			c.Lines = append(c.Lines, point) // the first point is added twice, because SVG does not draw a line of one point
		}
		c.Lines[len(c.Lines)-1] += " " + point
	}

	if last := values[len(values)-1]; to.Sub(last.Timestamp.Time()) < chartStep {
		c.Now = q.text(float64(last.Value))
	}
	return c
}

// timeTicks returns a tick for each 00:00, 06:00, 12:00 and 18:00 between from and to, in the time zone of from.
func timeTicks(from, to time.Time) (ticks []Tick) {
	year, month, day := from.Date()
	for hour := 0; ; hour += hoursPerTick {
		at := time.Date(year, month, day, hour, 0, 0, 0, from.Location())
		if at.After(to) {
			return ticks
		}
		if !at.Before(from) {
			position := 100 * at.Sub(from).Seconds() / to.Sub(from).Seconds()
			ticks = append(ticks, Tick{Text: at.Format("15:04"), Percent: int(math.Round(position))})
		}
	}
}
