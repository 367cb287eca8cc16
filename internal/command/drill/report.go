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

// A DrillReport is the result of a drill. Its times count from the failure, except Made and Move, which are durations of the preparation.
type DrillReport struct {
	Drill    string              `json:"drill"` // golden-path, node-down, osd, network, storage
	Cluster  string              `json:"cluster"`
	What     string              `json:"what"` // pve3, osd.4 of pve2, link 1 of pve3
	Way      string              `json:"way,omitempty"`
	Policy   string              `json:"shutdownPolicy,omitempty"` // HA's shutdown policy; only with WayShutdown
	Observer string              `json:"observer"`                 // the node from which the cluster was last read
	At       time.Time           `json:"at"`                       // when the failure began
	Made     *operation.Seconds  `json:"madeSeconds,omitempty"`    // how long the creation of the test VM took
	Move     *migrate.MoveReport `json:"move,omitempty"`           // the migration of the test VM before the failure
	Cut      *CutMigration       `json:"cutMigration,omitempty"`   // only with WayMigration
	Phases   []Phase             `json:"phases"`
	Alerts   []DrillAlert        `json:"alerts,omitempty"`
	Services []Service           `json:"services,omitempty"`
	Forecast []Comparison        `json:"forecast,omitempty"`
	Writes   *Writes             `json:"writes,omitempty"` // nil in a link drill
	Load     *LoadResult         `json:"load,omitempty"`   // only in a storage drill
	operation.ProbeResult
	Image  string             `json:"image,omitempty"`        // the RBD image of the test VM
	Same   *bool              `json:"imageSame,omitempty"`    // whether the data in Image is unchanged; nil if unknown
	Blind  *operation.Seconds `json:"blindSeconds,omitempty"` // how long no node answered; other times can then be too long
	Over   []string           `json:"overBudget,omitempty"`
	Failed []string           `json:"failed,omitempty"`
	Left   []string           `json:"left,omitempty"` // next steps for a person; they do not fail the drill
	// NotChecked lists the usual checks that could not be made. The drill can pass without them, but is not OK.
	NotChecked []string `json:"notChecked,omitempty"`

	end  operation.Seconds // time from the failure until the last observation
	slow []string          // the names of the latency budgets that were exceeded
}

// A Service is an HA guest that the failure affected.
type Service struct {
	SID     string             `json:"sid"`
	Node    string             `json:"node"` // the node on which the guest started again
	Now     string             `json:"now"`  // the node of the guest at the end of the drill
	State   string             `json:"state"`
	Started *operation.Seconds `json:"seconds,omitempty"` // time from the failure until the guest ran again; nil if it did not

	name       string // the name of the guest
	mayStayOff bool   // the forecast or the shutdown policy allows the guest to stay off
}

// guest returns the display name of the guest, such as "vm:100 (mail)".
func (s Service) guest() string { return cluster.Guest{ID: s.SID, Name: s.name}.String() }

// Passed reports whether each check that was made has passed, and the drill stayed within its budget.
func (r *DrillReport) Passed() bool { return len(r.Over) == 0 && len(r.Failed) == 0 }

// OK reports whether the drill has made all its checks, and passed. It decides the exit code.
func (r *DrillReport) OK() bool { return r.Passed() && len(r.NotChecked) == 0 }

// PassedWithoutWrites reports whether the drill has passed without measuring writes, so that it is unknown whether writes paused or were
// lost.
func (r *DrillReport) PassedWithoutWrites() bool {
	return r.Passed() && r.Writes != nil && r.Writes.NotMeasured != ""
}

// after returns the time from the failure until a phase was first seen, or nil if the phase did not happen.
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
	Mark     string // "ok", "slow", "FAIL", "diff" for a wrong forecast, or "-" for a line that neither passes nor fails
	Name     string
	Took     *operation.Seconds
	Text     string
	Expected string

	title   string   // if set, people see it instead of Name
	noTime  bool     // the line has no time, so that column stays empty
	latency *Latency // if set, it is shown instead of Took
}

// Title returns the name of the row for people, which for a guest includes the guest's name. CI systems get Name instead, because that
// stays the same when a guest is renamed.
func (r Row) Title() string { return cmp.Or(r.title, r.Name) }

// Time returns the text for the time column of the row.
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

// Rows returns the lines of the report. The text, HTML and JUnit formats all use them.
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

// Data returns a sentence that says whether the data of the test VM is unchanged, or "" if no data was compared.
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
