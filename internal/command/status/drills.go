package status

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Drill has the last run of one kind of drill, and the last one that has passed.
type Drill = pve.DrillRecord

// A DrillRun is one run of a drill.
type DrillRun = pve.DrillRun

// readDrills reads the results of the drills on a node.
func readDrills(ctx context.Context, shell nodes.Shell, r *Report) error {
	text, err := nodes.ReadDrillsFile(ctx, shell)
	if err == nil {
		r.Drills, err = pve.ParseDrills(text)
	}
	return err
}

// drillSection has a line for each kind of drill that has run.
func (r *Report) drillSection() (s verdict.Section) {
	if len(r.Drills) == 0 {
		return s
	}
	when := func(run DrillRun) string {
		return run.At.In(r.At.Location()).Format(time.DateTime) + " (" + human.Duration(max(r.At.Sub(run.At), 0)) + " ago)"
	}

	var notPassed, withoutWrites []string
	for _, d := range r.Drills {
		var text string
		switch d.Last.Result {
		case pve.DrillPassed:
			text = "passed "
		case pve.DrillFailed:
			text = "FAILED "
		default:
			text = "NOT FINISHED, started "
		}
		text += when(d.Last)
		if d.Last.What != "" {
			text += ": " + d.Last.What + operation.Brackets(d.Last.Way)
		}

		if d.Last.Result == pve.DrillPassed && d.Last.Writes == pve.WritesNotMeasured {
			withoutWrites = append(withoutWrites, d.Drill)
			text += writesNote(d.Last)
		}
		if d.Last.Result != pve.DrillPassed {
			notPassed = append(notPassed, d.Drill)
			if d.Passed == nil {
				text += "; never passed"
			} else {
				text += "; last passed " + when(*d.Passed) + writesNote(*d.Passed)
			}
		}
		s.Lines = append(s.Lines, verdict.Line{Name: d.Drill, Text: text})
	}

	s.Title = "Drills"
	s.Text = "the last run of each of these has passed"
	if notPassed != nil {
		s.Text = "the last run has not passed: " + strings.Join(notPassed, ", ")
	}
	if withoutWrites != nil {
		s.Text += "; writes were not measured in: " + strings.Join(withoutWrites, ", ")
	}
	return s
}

// writesNote returns the remark for a passed drill that did not measure writes, and "" for other runs.
func writesNote(run DrillRun) string {
	if run.Writes != pve.WritesNotMeasured {
		return ""
	}
	return ", but writes were NOT MEASURED" + operation.Brackets(run.WhyNotMeasured)
}
