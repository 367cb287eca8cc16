package drill

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A DrillReport is the result of a drill. All times count from the failure, except those of Made and Move.
type DrillReport struct {
	Drill    string              `json:"drill"` // golden-path, node-down, osd, network, storage
	Cluster  string              `json:"cluster"`
	What     string              `json:"what"` // pve3, osd.4 of pve2, link 1 of pve3
	Way      string              `json:"way,omitempty"`
	Policy   string              `json:"shutdownPolicy,omitempty"` // of HA, with WayShutdown
	Observer string              `json:"observer"`                 // node that was asked last
	At       time.Time           `json:"at"`                       // of the failure
	Made     *operation.Seconds  `json:"madeSeconds,omitempty"`    // for the test VM
	Move     *migrate.MoveReport `json:"move,omitempty"`           // of the test VM
	Cut      *CutMigration       `json:"cutMigration,omitempty"`   // with WayMigration
	Phases   []Phase             `json:"phases"`
	Alerts   []DrillAlert        `json:"alerts,omitempty"`
	Services []Service           `json:"services,omitempty"`
	Forecast []Comparison        `json:"forecast,omitempty"`
	Writes   *Writes             `json:"writes,omitempty"` // nil in a drill of a link
	Load     *LoadResult         `json:"load,omitempty"`   // of the drill storage
	operation.ProbeResult
	Image  string             `json:"image,omitempty"`        // of the test VM
	Same   *bool              `json:"imageSame,omitempty"`    // its data is unchanged
	Blind  *operation.Seconds `json:"blindSeconds,omitempty"` // without an answer from any node, so some times are too long
	Over   []string           `json:"overBudget,omitempty"`
	Failed []string           `json:"failed,omitempty"`
	Left   []string           `json:"left,omitempty"` // what a person has to do now, as expected
	// NotChecked is what the drill usually checks, but could not. It does not fail the drill.
	NotChecked []string `json:"notChecked,omitempty"`

	end  operation.Seconds // of the observation
	slow []string          // budgets of latencies that are exceeded
}

// A Service is an HA guest that the failure affected.
type Service struct {
	SID     string             `json:"sid"`
	Node    string             `json:"node"` // where it started again
	Now     string             `json:"now"`  // where it is at the end
	State   string             `json:"state"`
	Started *operation.Seconds `json:"seconds,omitempty"` // nil if it does not run

	name       string // of the guest
	mayStayOff bool   // as the forecast has said
}

// guest returns the guest as people see it.
func (s Service) guest() string { return cluster.Guest{ID: s.SID, Name: s.name}.String() }

// OK reports whether the drill passed and stayed within its budget.
func (r *DrillReport) OK() bool { return len(r.Over) == 0 && len(r.Failed) == 0 }

// PassedWithoutWrites reports whether the drill has passed, but shows nothing about the pause or the loss of writes.
func (r *DrillReport) PassedWithoutWrites() bool {
	return r.OK() && r.Writes != nil && r.Writes.NotMeasured != ""
}

// after is the time of a phase, nil if it did not happen.
func (r *DrillReport) after(phase string) *operation.Seconds {
	for _, p := range r.Phases {
		if p.Name == phase {
			return p.After
		}
	}
	return nil
}

// A Row is a line of the report.
type Row struct {
	Mark     string // ok, slow, FAIL, diff for a wrong forecast, or - for what did not happen and does not have to
	Name     string
	Took     *operation.Seconds
	Text     string
	Expected string

	title   string // is shown instead of Name
	noTime  bool
	latency *Latency // is shown instead of Took
}

// Title is Name for people: a guest has its name too. CI systems get Name, which stays the same when a guest is renamed.
func (r Row) Title() string { return cmp.Or(r.title, r.Name) }

// Time is for people.
func (r Row) Time() string {
	if r.noTime {
		return ""
	}
	if r.latency != nil {
		return r.latency.String()
	}
	if r.Took == nil {
		return "not seen"
	}
	return r.Took.String()
}

// Rows are the lines of the report, in all formats for people and CI systems.
func (r *DrillReport) Rows() (rows []Row) {
	if m := r.Move; m != nil {
		text := "live migration to " + m.Target
		if m.Downtime != nil {
			text += ", downtime " + m.Downtime.String()
		}
		rows = append(rows, Row{
			Mark: "ok",
			Name: "made",
			Took: r.Made,
			Text: cluster.Guest{ID: m.Guest, Name: m.Name}.String() + ", a test VM with data on its disk, runs on " + m.Source,
		})
		rows = append(rows, Row{Mark: "ok", Name: "moved", Took: m.Duration, Text: text})
	}
	if r.Policy != "" {
		rows = append(rows, Row{Mark: "-", Name: "policy", Text: r.Policy + ": " + policyEffect(r.Policy), noTime: true})
	}

	for _, p := range r.Phases {
		mark := "ok"
		switch {
		case p.failsDrill():
			mark = "FAIL"
		case p.After == nil:
			mark = "-"
		case p.Slow:
			mark = "slow"
		}
		rows = append(rows, Row{Mark: mark, Name: p.Name, Took: p.After, Text: p.Text, Expected: p.Expected})
	}

	for _, s := range r.Services {
		mark := "ok"
		text := "runs on " + s.Node
		if s.Started == nil {
			mark = "FAIL"
			if s.mayStayOff {
				mark = "-"
			}
			text = "HA state " + s.State + " on " + s.Node
		} else if s.Now != s.Node {
			text += ", now on " + s.Now
		}
		rows = append(rows, Row{Mark: mark, Name: s.SID, Took: s.Started, Text: text, title: s.guest()})
	}

	rows = append(rows, r.Cut.rows()...)
	rows = append(rows, r.writeRows()...)
	for _, c := range r.Forecast {
		rows = append(rows, c.row())
	}

	for _, a := range r.Alerts {
		mark := "-"
		if a.Expected {
			mark = "ok"
		}
		rows = append(rows, Row{Mark: mark, Name: "alert", Took: a.Active, Text: a.String()})
	}
	return rows
}

// Data says whether the data of the test VM is unchanged, "" without one.
func (r *DrillReport) Data() string {
	switch {
	case r.Same == nil:
		return ""
	case *r.Same:
		return "the SHA-256 of image " + r.Image + " is unchanged"
	}
	return "the SHA-256 of image " + r.Image + " HAS CHANGED"
}

// Text returns the report for people.
func (r *DrillReport) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Drill %s on %s: %s%s at %s, observed from %s\n", r.Drill, r.Cluster,
		plaintext.Line(r.What), operation.Brackets(r.Way), human.UTC(r.At), r.Observer)

	rows := r.Rows()
	width := 10
	for _, row := range rows {
		width = max(width, len(row.Title()))
	}
	for _, row := range rows {
		fmt.Fprintf(&b, "%-4s %-*s %9s  %s", row.Mark, width, plaintext.Line(row.Title()), row.Time(), plaintext.Line(row.Text))
		if row.Expected != "" {
			fmt.Fprintf(&b, " (expected %s)", row.Expected)
		}
		b.WriteByte('\n')
	}

	if r.Gap != nil {
		fmt.Fprintf(&b, "longest gap: %s\n", operation.ProbeText(r.ProbeResult))
	}
	if data := r.Data(); data != "" {
		fmt.Fprintf(&b, "data: %s\n", data)
	}
	if r.Blind != nil {
		fmt.Fprintf(&b, "no node answered for %s, so some times can be too long\n", r.Blind)
	}

	for _, part := range []struct {
		title string
		lines []string
	}{{"OVER BUDGET", r.Over}, {"FAILED", r.Failed}, {"NOT CHECKED", r.NotChecked}, {"NEXT STEP", r.Left}} {
		for _, t := range part.lines {
			fmt.Fprintf(&b, "%s: %s\n", part.title, plaintext.Line(t))
		}
	}
	return b.String()
}
