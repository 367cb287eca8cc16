package statuspage

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
)

const whatIfTitle = "What-if"

// whatIfTable has the answer of `quorate what-if` for each online node.
func whatIfTable(s cluster.State, losses []forecast.Loss) table {
	t := table{Title: whatIfTitle, Columns: []string{"If this fails", "Stay off", "Uncertain", "Restarted by HA", "Outcome"}}
	if losses == nil {
		return t
	}
	t.Note = "What happens if one node fails now. The cluster survives if it keeps quorum and its data, and each HA guest starts again."

	for _, l := range losses {
		answer := forecast.AnswerOf(s, forecast.NodeFailure(s, l.Node), l)
		text, severity := answer.Verdict()
		stayOff := l.GuestsWith(forecast.StaysOff)

		if severity == cluster.OK && stayOff != nil {
			text += ", but " + human.Count(len(stayOff), "guest") + human.Plural(len(stayOff), " stays off", " stay off")
			severity = cluster.Info
		}
		if severity == cluster.Unknown { // with a token, that can be so for ever, and must not mark the tab
			severity = cluster.Info
		}

		outcome := condition(verdict.Condition{Severity: severity, Text: text})
		if lines := whatIfLines(answer); lines != nil {
			outcome.Folded = &folded{ID: "what-if " + l.Node, Lines: lines, IsOpen: len(s.Guests) <= maxNamedGuests}
		}

		t.Rows = append(t.Rows, []cell{
			plain(l.Node),
			countCell(len(stayOff)),
			countCell(len(l.GuestsWith(forecast.MayNotStart)) + len(l.GuestsWith(forecast.OutcomeUnknown))),
			countCell(len(l.GuestsWith(forecast.Starts))),
			outcome,
		})
	}
	return t
}

func countCell(n int) cell { return number(strconv.Itoa(n), float64(n)) }

// whatIfLines returns the details of an answer. The guests that do not start are first.
func whatIfLines(a forecast.Answer) []string {
	lines := a.ClusterLines()
	if a.Ceph != nil { // the exporter keeps no layout for the rebuilds; a risk says if one does not fit
		lines = append(lines, "Ceph: "+a.Ceph.Availability())
	}

	order := []forecast.Outcome{forecast.StaysOff, forecast.MayNotStart, forecast.OutcomeUnknown, forecast.Starts}
	worstFirst := func(a, b forecast.Guest) int {
		return cmp.Compare(slices.Index(order, a.Outcome), slices.Index(order, b.Outcome))
	}
	for _, g := range slices.SortedStableFunc(slices.Values(a.Guests), worstFirst) {
		lines = append(lines, g.Guest.String()+" "+a.ResultOf(g))
	}
	return lines
}

// TabOf returns the ID of the tab that a click on a tile opens, or "".
func (view) TabOf(tile verdict.Tile) string {
	if tile.Kind != verdict.NodeLossTile {
		return ""
	}
	return table{Title: whatIfTitle}.ID()
}
