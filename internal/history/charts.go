package history

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Charts are the charts of one subject. They share their axis of time, and their marks.
type Charts struct {
	Period               // from the first value, if that is later than the start that was asked for
	Step   time.Duration // value i of a line is the highest one between From + i*Step and one step later
	All    []Chart       // without those that have no value
	Marks  []Mark
}

// A Chart has some lines with one unit.
type Chart struct {
	Title string
	Unit  Unit
	Lines []Line
}

// A Line has a value for each step, or NaN if Prometheus has none.
type Line struct {
	Name    string
	IsLimit bool // it is the size that the other lines can reach
	Values  []float64
}

// A Unit says what the values of a chart are.
type Unit int

// The units.
const (
	Ratio Unit = iota // from 0 to 1
	Bytes
	BytesPerSecond
	Number
)

const (
	// maxPoints is about the width of a chart on a phone, so that one point stays visible.
	maxPoints = 360
	// parallelCharts is the number of queries for one page that run together.
	parallelCharts = 3
)

// stepFor returns the step of the charts of a period.
func stepFor(length time.Duration) time.Duration {
	const s, m, h = time.Second, time.Minute, time.Hour
	for _, step := range []time.Duration{15 * s, 30 * s, m, 2 * m, 5 * m, 10 * m, 15 * m, 30 * m, h, 2 * h, 3 * h} {
		if length <= maxPoints*step {
			return step
		}
	}
	return 6 * h
}

// newCharts returns the axis for a period. Its steps begin at multiples of their length, so that a line keeps its shape in a refresh.
func newCharts(p Period) Charts {
	step := stepFor(p.To.Sub(p.From))
	p.From = p.From.Truncate(step)
	return Charts{Period: p, Step: step}
}

// points returns the number of values in a line. The last step can be incomplete.
func (c Charts) points() int { return max(int((c.To.Sub(c.From)+c.Step-1)/c.Step), 1) }

// A chartReader reads the charts of one subject from one Prometheus.
type chartReader struct {
	ctx   context.Context
	api   v1.API
	names catalog
	axis  Charts
}

// readCharts returns the charts without their marks.
func readCharts(ctx context.Context, api v1.API, s Subject, p Period) (*chartReader, Charts, error) {
	names, err := readCatalog(ctx, api, p.From, p.To)
	if err != nil {
		return nil, Charts{}, err
	}
	r := &chartReader{ctx: ctx, api: api, names: names, axis: newCharts(p)}

	queries := s.charts()
	first, err := r.fitAxis(queries[0].lines[0])
	if err != nil {
		return nil, Charts{}, err
	}

	var lines []lineQuery
	for _, q := range queries {
		lines = append(lines, q.lines...)
	}
	others, err := parallel.MapLimit(lines[1:], parallelCharts, r.readLine)
	values := append([][]float64{first}, others...)

	c := r.axis
	for _, q := range queries {
		chart := Chart{Title: q.title, Unit: q.unit}
		for _, l := range q.lines {
			if firstValue(values[0]) >= 0 {
				chart.Lines = append(chart.Lines, Line{Name: l.name, IsLimit: l.isLimit, Values: values[0]})
			}
			values = values[1:]
		}
		if slices.ContainsFunc(chart.Lines, func(l Line) bool { return !l.IsLimit }) {
			c.All = append(c.All, chart)
		}
	}
	return r, c, firstError(err)
}

// fitAxis moves the start of the axis to the first value of a line, and returns that line. A shorter axis has shorter steps, so the data
// of ten minutes is a line and not a dot.
func (r *chartReader) fitAxis(q lineQuery) ([]float64, error) {
	for {
		values, err := r.readLine(q)
		empty := firstValue(values)
		if err != nil || empty <= 0 {
			return values, err
		}

		fitted := newCharts(Period{From: r.axis.From.Add(time.Duration(empty) * r.axis.Step), To: r.axis.To})
		isSameStep := fitted.Step == r.axis.Step
		r.axis = fitted
		if isSameStep {
			return values[empty:], nil
		}
	}
}

// firstValue returns the index of the first value that exists, or -1.
func firstValue(values []float64) int {
	return slices.IndexFunc(values, func(v float64) bool { return !math.IsNaN(v) })
}

func (r *chartReader) readLine(q lineQuery) ([]float64, error) { return q.read(r) }

// values returns the value of a query for each step.
func (r *chartReader) values(expr string) ([]float64, error) {
	c := r.axis
	steps := v1.Range{Start: c.From.Add(c.Step), End: c.From.Add(time.Duration(c.points()) * c.Step), Step: c.Step}
	answer, _, _, err := r.api.QueryRange(r.ctx, expr, steps)
	found, err := typedResult[model.Matrix](answer, err)
	if err != nil {
		return nil, err
	}

	values := slices.Repeat([]float64{math.NaN()}, c.points())
	for _, series := range found {
		for _, v := range series.Values {
			i := int(v.Timestamp.Time().Sub(steps.Start) / c.Step)
			if i >= 0 && i < len(values) && !math.IsInf(float64(v.Value), 0) {
				values[i] = float64(v.Value)
			}
		}
	}
	return values, nil
}

// highest returns a query for the highest sample of a gauge in each step.
func (r *chartReader) highest(metric, matchers string) string {
	return "max" + r.highestOfEach(metric, matchers)
}

// highestOfEach is highest for each series. A step can be shorter than the scrape interval.
func (r *chartReader) highestOfEach(metric, matchers string) string {
	expr := "max_over_time(SERIES[" + seconds(r.axis.Step) + "])"
	if r.axis.Step <= time.Minute {
		expr += " or last_over_time(SERIES" + freshFor + ")"
	}
	return forEach(r.names.selectors(metric, matchers), expr)
}

const (
	// rate is that of two minutes, which have two samples at any supported scrape interval.
	rate = "rate(SERIES[2m])"
	// rateWithoutZeros is 0 if the counter was 0 in that time.
	rateWithoutZeros = "(" + rate + " * (min_over_time(SERIES[2m]) > bool 0))"
)

// highestRate returns a query for the highest value of a rate in each step. The rate is taken each minute, so a peak of three minutes has
// its full height.
func (r *chartReader) highestRate(expr, metric, matchers string) string {
	if r.axis.Step > time.Minute {
		expr = "max_over_time(" + expr + "[" + seconds(r.axis.Step) + ":1m])"
	}
	return "max" + forEach(r.names.selectors(metric, matchers), expr)
}

// readDiskRate returns the highest rates of a counter of a guest's disks.
//
// Proxmox VE reports 0 for a VM that does not answer in time. The next value would count as the traffic of two minutes. rateWithoutZeros
// needs four times the CPU, so it reads only the steps that have a 0.
func (r *chartReader) readDiskRate(metric, matchers string) ([]float64, error) {
	rates, err := r.values(r.highestRate(rate, metric, matchers))
	if err != nil {
		return nil, err
	}
	lowest, err := r.values("min" + forEach(r.names.selectors(metric, matchers), "min_over_time(SERIES["+seconds(r.axis.Step+2*time.Minute)+"])"))
	if err != nil {
		return nil, err
	}

	for i := range rates {
		if rates[i] > 0 && lowest[i] == 0 {
			step := *r
			step.axis.From = r.axis.From.Add(time.Duration(i) * r.axis.Step)
			step.axis.To = step.axis.From.Add(r.axis.Step)
			exact, err := step.values(r.highestRate(rateWithoutZeros, metric, matchers))
			if err != nil {
				return nil, err
			}
			rates[i] = exact[0]
		}
	}
	return rates, nil
}

// readWaitOfNode returns the I/O wait of the node that had a guest in each step. id is a label matcher.
func (r *chartReader) readWaitOfNode(id string) ([]float64, error) {
	found, _, _, err := r.api.LabelValues(r.ctx, "node", r.names.selectors(metricname.PVEGuestInfo, id), r.axis.From, r.axis.To)
	if err != nil {
		return nil, fmt.Errorf("query Prometheus: %w", err)
	}

	var nodes []string
	for _, node := range found {
		nodes = append(nodes, string(node))
	}
	return r.values(fmt.Sprintf("max(%s and on (node) %s)",
		r.highestOfEach(metricname.NodeIOWaitRatio, oneOf("node", nodes...)), r.highestOfEach(metricname.PVEGuestInfo, id)))
}

// firstError returns the first of some joined errors. If Prometheus fails, all queries have the same one.
func firstError(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()[0]
	}
	return err
}
