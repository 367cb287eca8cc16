package drill

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// showForecast keeps the forecast of the HA guests for the report, and shows it before the failure.
func (d *nodeDrill) showForecast(loss cluster.Loss) {
	for _, g := range loss.Guests {
		d.log.Change(d.Node, "forecast: "+g.Guest.String()+" "+g.Result())
		if slices.ContainsFunc(d.guests, func(have pve.Guest) bool { return have.SID() == g.ID }) {
			d.report.Forecast = append(d.report.Forecast, Comparison{Forecast: g})
		}
	}
}

// mayStayOff reports whether the forecast has said that a guest does not start for sure. The drill then runs only if that is accepted.
func (d *nodeDrill) mayStayOff(sid string) bool {
	return slices.ContainsFunc(d.report.Forecast, func(c Comparison) bool {
		mayNotStart := c.Forecast.Outcome == cluster.StaysOff || c.Forecast.Outcome == cluster.MayNotStart
		return c.Forecast.ID == sid && mayNotStart
	})
}

// isGivenUp reports whether HA has ended its attempts for a guest that may stay off: with an error, or because it has no node.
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
	Forecast  cluster.GuestForecast `json:"forecast"`
	StartedOn string                `json:"startedOn,omitempty"` // "" if it did not start on another node
	// Right is missing if there is nothing to compare: the forecast was not sure, or the node was back before HA had moved the guest.
	Right *bool `json:"right,omitempty"`
}

// compareForecast adds what has happened to the forecast.
func (d *nodeDrill) compareForecast() {
	for i := range d.report.Forecast {
		c := &d.report.Forecast[i]
		f := c.Forecast
		s, runs := d.running[f.ID]
		if runs && s.Node != d.Node {
			c.StartedOn = s.Node
		}

		runsOnFailedNode := runs && c.StartedOn == ""
		stayedOffAfterFencing := f.Outcome == cluster.StaysOff && d.hasSeen(phaseRecovery)
		switch {
		case runsOnFailedNode && !stayedOffAfterFencing:
			// The node was back before HA had moved the guest, so the forecast was not tested.
		case f.Outcome == cluster.Starts:
			c.Right = new(c.StartedOn == f.Target || slices.Contains(f.Candidates, c.StartedOn))
		case f.Outcome == cluster.StaysOff:
			c.Right = new(c.StartedOn == "")
		}

		if now, _ := d.last.ha.Service(f.ID); d.mayStayOff(f.ID) && now.State == pve.HAServiceError {
			d.report.Left = append(d.report.Left, fmt.Sprintf("%s is in the HA state error on %s: move it back to %s, as the runbook HAServiceError says",
				d.guestName(f.ID), now.Node, d.Node))
		}
	}
}

// row returns the line of the report. A wrong forecast does not fail the drill, which tests the cluster.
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
