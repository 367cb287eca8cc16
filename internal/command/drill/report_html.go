package drill

import (
	_ "embed"
	"html/template"
	"io"
	"time"

	"github.com/quorate/quorate/internal/operation"
)

//go:embed drill.html
var drillPage string

// A lane is a row of the timeline.
type lane struct {
	Name string
	Bars []bar
}

// A bar is a section of a lane. From and Width are in percent of the lane's length.
type bar struct {
	Kind        string // good, warning, bad, alert
	From, Width float64
	Text        string
}

// WriteHTML writes the report as a self-contained HTML page.
func (r *DrillReport) WriteHTML(w io.Writer) error {
	page, err := template.New("drill").Parse(drillPage)
	if err != nil {
		return err
	}
	lanes, ticks := r.timeline()
	return page.Execute(w, struct {
		*DrillReport
		Lanes []lane
		Ticks []bar
	}{r, lanes, ticks})
}

// timeline returns a lane for the node, each guest, Ceph and each alert, and the marks of the time axis.
func (r *DrillReport) timeline() (lanes []lane, ticks []bar) {
	end := max(1, r.end) * 1.03 // a margin of 3 %, so that the end of the last bar is visible
	percent := func(t operation.Seconds) float64 { return float64(t / end * 100) }

	// span returns a bar between two times: none if from is nil, and one that reaches the end if to is nil.
	span := func(kind string, from, to *operation.Seconds, text string) []bar {
		if from == nil {
			return nil
		}
		width := end - *from
		if to != nil {
			width = *to - *from
		}
		return []bar{{Kind: kind, From: percent(*from), Width: percent(width), Text: text}}
	}

	failure := new(operation.Seconds) // time zero
	if r.after(phaseOffline) != nil {
		back := r.after(phaseBack)
		lanes = append(lanes, lane{r.What, append(span("bad", failure, back, "offline"), span("good", back, nil, "online")...)})
	}
	for _, s := range r.Services {
		before := span("bad", failure, s.Started, "not running")
		if r.Policy == policyMigrate {
			before = span("good", failure, s.Started, "migrating")
		}
		bars := append(before, span("good", s.Started, nil, "running on "+s.Node)...)
		lanes = append(lanes, lane{Name: s.guest(), Bars: bars})
	}

	if from, clean := r.after(phaseDegraded), r.after(phaseClean); from != nil {
		bars := append(span("warning", from, clean, "degraded"), span("good", clean, nil, "active and clean")...)
		lanes = append(lanes, lane{Name: "Ceph", Bars: bars})
	}
	for _, a := range r.Alerts {
		if a.SuppressedBy == "" {
			lanes = append(lanes, lane{a.Name, span("alert", a.Active, a.Ended, "alert is active")})
		}
	}

	// Use the smallest step that divides the axis into at most maxSteps whole steps.
	const maxSteps = 8
	step := 10 * time.Second
	for _, larger := range []time.Duration{30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, time.Hour} {
		if end.Duration()/step > maxSteps {
			step = larger
		}
	}
	for t := time.Duration(0); t < end.Duration(); t += step {
		ticks = append(ticks, bar{From: percent(*operation.SecondsOf(t)), Text: t.String()})
	}
	return lanes, ticks
}
