package whatif

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
)

// Text returns the report for people.
func (r *Report) Text() string {
	var parts []string
	for _, f := range r.Forecasts {
		parts = append(parts, f.text())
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
		all = append(all, f.headline())
	}
	return all
}

func (f Forecast) headline() ui.Highlight {
	verb := "fails"
	if len(f.Nodes)+len(f.OSDs) > 1 {
		verb = "fail together"
	}
	verdict, color := f.verdict()
	return ui.Highlight{Text: fmt.Sprintf("If %s %s: %s", forecast.Failure{Nodes: f.Nodes, OSDs: f.OSDs}, verb, verdict), Color: color}
}

func (f Forecast) text() string {
	var b strings.Builder
	fmt.Fprintln(&b, f.headline().Text)

	printed := map[string]bool{} // the reasons that are printed for the whole cluster, and so are not repeated for each guest
	for _, p := range f.Reasons {
		if p.Code != cluster.HAFailoverImpossible {
			printed[p.Text] = true
			fmt.Fprintf(&b, "  ! %s\n", p.Sentence())
		}
		if p.Code == cluster.QuorumWouldBeLost {
			b.WriteString("  ! the other nodes reset themselves after 60 s if they run HA guests\n")
		}
	}

	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, g := range f.Guests {
		fmt.Fprintf(t, "  %s\t%s\n", g.Guest, withoutReasons(g, printed).Result())
	}
	for _, line := range f.Ceph.lines() {
		fmt.Fprintf(t, "  Ceph\t%s\n", line)
	}
	_ = t.Flush() // writing to a strings.Builder cannot fail
	return b.String()
}

func (f Forecast) verdict() (string, ui.Color) {
	switch {
	case f.Unknown != "" && len(f.Reasons) > 0:
		return "the cluster does NOT survive, and this is unknown: " + f.Unknown, ui.Red
	case f.Unknown != "":
		return "unknown: " + f.Unknown, ui.Yellow
	case !f.Tolerated:
		return "the cluster does NOT survive", ui.Red
	}
	for _, g := range f.Guests {
		if g.HA && g.Outcome != forecast.Starts {
			return "the cluster survives, except for accepted risks", ui.Yellow
		}
	}
	return "the cluster survives", ui.Green
}

// withoutReasons returns a copy of a guest's forecast without the reasons whose text is in texts.
func withoutReasons(g forecast.Guest, texts map[string]bool) forecast.Guest {
	all := g.Reasons
	g.Reasons = nil
	for _, r := range all {
		if !texts[r.Text] {
			g.Reasons = append(g.Reasons, r)
		}
	}
	return g
}

func (c *Ceph) lines() (lines []string) {
	switch {
	case c == nil:
		return nil
	case c.Available == nil:
		lines = append(lines, "it is unknown whether all data stays available")
	case *c.Available:
		lines = append(lines, "all data stays available")
	default:
		return []string{"data is NOT available until the cause above is corrected"}
	}

	if c.Rebuilds == nil {
		lines = append(lines, "it is unknown whether a rebuild fits")
	}
	for _, r := range c.Rebuilds {
		class := "class " + r.Subject() + ": "
		switch {
		case !r.Fits():
			lines = append(lines, fmt.Sprintf("%sNO room to rebuild: an OSD would be %.0f %% full, and Ceph stops at %.0f %%", class, 100*r.Fill, 100*r.Limit))
		case r.Fill > 0:
			lines = append(lines, fmt.Sprintf("%sthe rebuild fits: the fullest OSD is then %.0f %% full", class, 100*r.Fill))
		}
		if r.Degraded != nil {
			lines = append(lines, class+"no other place for the copies of "+human.ShortList(r.Degraded)+"; they are missing until the repair")
		}
	}
	return lines
}
