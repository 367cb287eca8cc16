package drill

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

// showForecast logs what is predicted for each guest of the node, and stores the predictions for its HA guests in the report.
func (d *nodeDrill) showForecast(loss forecast.Loss) {
	for _, g := range loss.Guests {
		d.log.Change(d.Node, "forecast: "+g.Guest.String()+" "+g.Result())
		if slices.ContainsFunc(d.guests, func(have pve.Guest) bool { return have.SID() == g.ID }) {
			d.report.Forecast = append(d.report.Forecast, Comparison{Forecast: g})
		}
	}
}

// mayStayOff reports whether the forecast says that an HA guest will not, or may not, start on another node. A drill with such a guest runs
// only if the user has accepted that risk.
func (d *nodeDrill) mayStayOff(sid string) bool {
	return slices.ContainsFunc(d.report.Forecast, func(c Comparison) bool {
		mayNotStart := c.Forecast.Outcome == forecast.StaysOff || c.Forecast.Outcome == forecast.MayNotStart
		return c.Forecast.ID == sid && mayNotStart
	})
}

// isGivenUp reports whether HA has given up on a guest for which mayStayOff is true. HA has given up if the guest's state is "error"
// (its starts have failed) or "recovery" (HA has found no node for it).
func (d *nodeDrill) isGivenUp(sid string) bool {
	s, _ := d.last.ha.Service(sid)
	isStuck := s.State == pve.HAServiceError || s.State == pve.HAServiceRecovery
	return d.mayStayOff(sid) && isStuck
}

// allStarted reports whether each HA guest runs again, or stays off as the forecast has said.
func (d *nodeDrill) allStarted() bool {
	for _, g := range d.guests {
		_, runs := d.running[g.SID()]
		if !runs && !d.isGivenUp(g.SID()) {
			return false
		}
	}
	return true
}

// A Comparison is the forecast for an HA guest, and what has happened to it.
type Comparison struct {
	Forecast  forecast.Guest `json:"forecast"`
	StartedOn string         `json:"startedOn,omitempty"` // "" if it did not start on another node
	// Right says whether the forecast came true. It is nil if there is nothing to compare: the forecast was uncertain, or the node was back
	// before HA had moved the guest.
	Right *bool `json:"right,omitempty"`
}

// compareForecast notes for each forecast in the report where the guest has started, and whether the forecast came true. A guest that
// was allowed to stay off can be left in the HA state "error". compareForecast then adds its repair to the next steps of the report.
func (d *nodeDrill) compareForecast() {
	for i := range d.report.Forecast {
		c := &d.report.Forecast[i]
		f := c.Forecast
		s, runs := d.running[f.ID]
		if runs && s.Node != d.Node {
			c.StartedOn = s.Node
		}

		runsOnFailedNode := runs && c.StartedOn == ""
		stayedOffAfterFencing := f.Outcome == forecast.StaysOff && d.hasSeen(phaseRecovery)
		switch {
		case runsOnFailedNode && !stayedOffAfterFencing:
			// The node was back before HA had moved the guest, so the forecast was not tested.
		case f.Outcome == forecast.Starts:
			c.Right = new(c.StartedOn == f.Target || slices.Contains(f.Candidates, c.StartedOn))
		case f.Outcome == forecast.StaysOff:
			c.Right = new(c.StartedOn == "")
		}

		if now, _ := d.last.ha.Service(f.ID); d.mayStayOff(f.ID) && now.State == pve.HAServiceError {
			d.report.Left = append(d.report.Left, fmt.Sprintf("%s is in the HA state error on %s: move it back to %s, as the runbook HAServiceError says",
				d.guestName(f.ID), now.Node, d.Node))
		}
	}
}

// row returns the comparison as a line of the report. A wrong forecast is marked "diff" and does not fail the drill, because the drill
// tests the cluster, not the forecast.
func (c Comparison) row() Row {
	row := Row{Mark: "-", Name: "forecast", Text: c.Forecast.Guest.String() + " " + c.Forecast.Result(), noTime: true}
	switch {
	case c.Right == nil:
	case *c.Right:
		row.Mark = "ok"
		return row
	default:
		row.Mark = "diff"
	}
	if c.StartedOn == "" {
		row.Text += "; it did not start on another node"
	} else {
		row.Text += "; it started on " + c.StartedOn
	}
	return row
}
