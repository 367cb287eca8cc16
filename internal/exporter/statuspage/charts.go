package statuspage

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
)

// The size of a chart in the units of its SVG. The browser stretches it.
const (
	plotWidth  = 1000
	plotHeight = 100
)

// chartsView has the charts of a page. They share the choice of the range, the axis of time, and the marks.
type chartsView struct {
	Choices []choice
	Note    string
	Loading bool
	Failed  bool

	All   []chartView
	Times []tick
	Marks []marksView

	// For the script, which shows the values under the pointer.
	Points string // JSON: a chartPoint for each step
	Zoom   string // the start of the link to the hours around a Unix time
}

// A choice is a link in a row of alternatives.
type choice struct {
	Title, Link string
	IsChosen    bool
}

// A chartPoint describes one step of all charts.
type chartPoint struct {
	X     float64  `json:"x"` // percent of the width
	Unix  int64    `json:"unix"`
	Time  string   `json:"time"`
	Marks []string `json:"marks,omitempty"`
}

type chartView struct {
	Title  string
	Lines  []lineView
	Values []tick // from the top

	Peak, PeakTime, PeakLink string
}

// HasLegend reports whether the title alone does not explain the lines.
func (c chartView) HasLegend() bool {
	return len(c.Lines) > 1 || !strings.HasPrefix(strings.ToLower(c.Title), strings.ToLower(c.Lines[0].Name))
}

type lineView struct {
	Name   string
	Class  string
	Parts  []string // the points of each polyline; a gap in the data ends one
	Area   string   // a path that fills the space below the line; may be ""
	Values string   // the text of each step, separated by |
}

// A marksView has all marks of one kind.
type marksView struct {
	Kind history.MarkKind
	Path string
}

// Class returns the CSS class of the marks.
func (m marksView) Class() string { return strings.ReplaceAll(string(m.Kind), " ", "-") }

// newChartsView draws the charts of the page at an address. It returns nil if the exporter has no Prometheus, which the page says elsewhere.
func newChartsView(a address, c history.Charts, err error) *chartsView {
	if errors.Is(err, history.ErrNoPrometheus) {
		return nil
	}

	v := &chartsView{}
	for _, r := range chartRanges() {
		v.Choices = append(v.Choices, choice{Title: r.title, Link: a.withRange(r.key).String(), IsChosen: r.key == a.rangeKey()})
	}
	if !a.around.IsZero() {
		v.Choices = append(v.Choices, choice{Title: a.around.Format("2 Jan 15:04"), Link: a.String(), IsChosen: true})
	}

	switch {
	case errors.Is(err, history.ErrLoading):
		v.Loading = true
		v.Note = "The charts are loading."
	case err != nil:
		v.Failed = true
		v.Note = "Charts or their marks are missing: " + err.Error()
	case c.All == nil:
		v.Note = "Prometheus has no data of this time."
	default:
		v.Note = axisNote(a.chartRange(), c)
	}
	if c.All == nil {
		return v
	}

	axis := timeAxis{c}
	v.Times = axis.ticks()
	v.Marks = axis.marks()
	v.Zoom = strings.TrimSuffix(a.at(time.Unix(0, 0)).String(), "0")
	points := axis.points()
	text, _ := json.Marshal(points) // it has only texts and finite numbers
	v.Points = string(text)
	for _, chart := range c.All {
		v.All = append(v.All, newChartView(a, chart, points))
	}
	return v
}

func axisNote(asked history.Range, c history.Charts) string {
	note := "Each point is the highest value of " + stepText(c.Step) + "."
	if asked.Around.IsZero() && c.To.Sub(c.From) < asked.Length {
		note = "The data begins " + c.From.Local().Format("on 2 January at 15:04") + ". " + note
	}
	return note
}

func stepText(step time.Duration) string {
	switch {
	case step >= time.Hour:
		return human.Count(int(step.Hours()), "hour")
	case step >= time.Minute:
		return human.Count(int(step.Minutes()), "minute")
	}
	return human.Count(int(step.Seconds()), "second")
}

func newChartView(a address, c history.Chart, points []chartPoint) chartView {
	peak, peakAt, highest := 0.0, -1, 0.0
	hasLimit := false
	for _, l := range c.Lines {
		hasLimit = hasLimit || l.IsLimit
		for i, value := range l.Values {
			if math.IsNaN(value) {
				continue
			}
			highest = max(highest, value)
			if !l.IsLimit && (peakAt < 0 || value >= peak) {
				peak, peakAt = value, i
			}
		}
	}

	top := highest
	if !hasLimit || top <= 0 {
		top = roundTop(c.Unit, highest)
	}
	v := chartView{
		Title:    c.Title,
		Values:   []tick{{axisText(c.Unit, top), 0}, {axisText(c.Unit, top/2), 50}, {"0", 100}},
		Peak:     valueText(c.Unit, peak),
		PeakTime: points[peakAt].Time,
		PeakLink: a.at(time.Unix(points[peakAt].Unix, 0)).String(),
	}

	for i, l := range c.Lines {
		line := drawLine(l, c.Unit, top, points)
		line.Class = "line" + strconv.Itoa(i)
		if l.IsLimit {
			line.Class = "limit"
		}
		if i > 0 {
			line.Area = ""
		}
		v.Lines = append(v.Lines, line)
	}
	return v
}

func drawLine(l history.Line, unit history.Unit, top float64, points []chartPoint) lineView {
	v := lineView{Name: l.Name}
	texts := make([]string, len(l.Values))
	var part []string
	var area strings.Builder
	endPart := func() {
		if part == nil {
			return
		}
		x := func(point string) string { return point[:strings.IndexByte(point, ',')] }
		line := strings.Join(part, " ")
		fmt.Fprintf(&area, "M%s,%d %s %s,%[2]dZ", x(part[0]), plotHeight, line, x(part[len(part)-1]))
		if len(part) == 1 { // SVG does not draw a line of one point
			line += " " + line
		}
		v.Parts = append(v.Parts, line)
		part = nil
	}

	for i, value := range l.Values {
		if math.IsNaN(value) {
			endPart()
			continue
		}
		texts[i] = valueText(unit, value)
		part = append(part, fmt.Sprintf("%.0f,%.1f", points[i].X*plotWidth/100, plotHeight*(1-max(value, 0)/top)))
	}
	endPart()

	v.Area = area.String()
	v.Values = strings.Join(texts, "|")
	return v
}

// points describes each step. A point stands in the middle of its step.
func (a timeAxis) points() []chartPoint {
	layout := "Mon 2 Jan 15:04"
	if a.Step < time.Minute {
		layout += ":05"
	}

	all := make([]chartPoint, len(a.All[0].Lines[0].Values))
	for i := range all {
		from := a.From.Add(time.Duration(i) * a.Step)
		middle := from.Add(min(a.Step, a.To.Sub(from)) / 2)
		all[i] = chartPoint{X: a.percentAt(middle), Unix: middle.Unix(), Time: from.Local().Format(layout)}
		if a.Step >= 30*time.Minute {
			all[i].Time += from.Add(a.Step).Local().Format("–15:04")
		}
	}

	const maxMarks = 4 // of one point
	stepOf := func(t time.Time) int { return min(max(int(t.Sub(a.From)/a.Step), 0), len(all)-1) }
	for _, m := range a.Marks {
		text := m.Text
		if m.Kind == history.OutageMark {
			text = fmt.Sprintf("outage of %s at %s: %s", human.Duration(m.To.Sub(m.From)), m.From.Local().Format("15:04"), m.Text)
		}
		for i := stepOf(m.From); i <= stepOf(m.To); i++ {
			switch n := len(all[i].Marks); {
			case n < maxMarks:
				all[i].Marks = append(all[i].Marks, text)
			case n == maxMarks:
				all[i].Marks = append(all[i].Marks, "and more")
			}
		}
	}
	return all
}

// marks returns the paths of the marks. Times are bands over the whole height, and tasks are short strokes at the top or the bottom.
func (a timeAxis) marks() (all []marksView) {
	const stroke = 7 // its height
	for _, kind := range []struct {
		history.MarkKind
		top, bottom int
	}{
		{history.GapMark, 0, plotHeight},
		{history.ShutdownMark, 0, plotHeight},
		{history.OutageMark, 0, plotHeight},
		{history.MigrationMark, -stroke, stroke},
		{history.BackupMark, plotHeight, plotHeight + stroke},
	} {
		var boxes []string
		for _, m := range a.Marks {
			if m.Kind == kind.MarkKind {
				left, right := a.percentAt(m.From)*plotWidth/100, a.percentAt(m.To)*plotWidth/100
				boxes = append(boxes, fmt.Sprintf("M%.0f,%dH%.0fV%dH%.0fZ", left, kind.top, right, kind.bottom, left))
			}
		}
		if boxes != nil {
			slices.Sort(boxes)
			all = append(all, marksView{Kind: kind.MarkKind, Path: strings.Join(slices.Compact(boxes), "")})
		}
	}
	return all
}
