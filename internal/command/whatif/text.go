package whatif

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/ui"
)

// Text returns the report for people.
func (r *Report) Text() string {
	var parts []string
	for _, f := range r.Forecasts {
		parts = append(parts, textOf(f))
	}
	text := strings.Join(parts, "\n")
	for _, what := range r.NotRead {
		text += "not read: " + what + "\n"
	}
	return text
}

// Highlights returns the parts of Text that a terminal shows in color: the headline of each forecast.
func (r *Report) Highlights() (all []ui.Highlight) {
	for _, f := range r.Forecasts {
		all = append(all, headlineOf(f))
	}
	return all
}

func headlineOf(a forecast.Answer) ui.Highlight {
	verb := "fails"
	if len(a.Nodes)+len(a.OSDs) > 1 {
		verb = "fail together"
	}

	verdict, severity := a.Verdict()
	color := ui.Yellow
	switch severity {
	case cluster.OK:
		color = ui.Green
	case cluster.Warning:
		color = ui.Red
	}
	return ui.Highlight{Text: fmt.Sprintf("If %s %s: %s", forecast.Failure{Nodes: a.Nodes, OSDs: a.OSDs}, verb, verdict), Color: color}
}

func textOf(a forecast.Answer) string {
	var b strings.Builder
	fmt.Fprintln(&b, headlineOf(a).Text)
	for _, line := range a.ClusterLines() {
		fmt.Fprintf(&b, "  ! %s\n", line)
	}

	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, g := range a.Guests {
		fmt.Fprintf(t, "  %s\t%s\n", g.Guest, a.ResultOf(g))
	}
	if a.Ceph != nil {
		fmt.Fprintf(t, "  Ceph\t%s\n", a.Ceph.Availability())
		for _, line := range a.Ceph.RebuildLines() {
			fmt.Fprintf(t, "  Ceph\t%s\n", line)
		}
	}
	_ = t.Flush() // writing to a strings.Builder cannot fail
	return b.String()
}
