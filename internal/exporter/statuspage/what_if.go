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
	if s.Failover != nil && !s.Failover.GuestsReadAt.IsZero() {
		t.Note += " A change of an HA guest in the last " + human.RoundedDuration(s.At.Sub(s.Failover.GuestsReadAt)) + " can be missing."
	}

	for _, l := range losses {
		answer := forecast.AnswerOf(s, forecast.NodeFailure(s, l.Node), l)
		stayOff := l.GuestsWith(forecast.StaysOff)
		result := outcomeOf(answer)
		if result.Severity == cluster.OK && stayOff != nil {
			result.Text += ", but " + human.Count(len(stayOff), "guest") + human.Plural(len(stayOff), " stays off", " stay off")
			result.Severity = cluster.Info
		}

		outcome := condition(result)
		if lines := whatIfLines(answer); lines != nil {
			outcome.Folded = &folded{ID: "what-if " + l.Node, Lines: lines, IsOpen: len(s.Guests) <= maxNamedGuests}
		}

		off := countCell(len(stayOff))
		if slices.ContainsFunc(l.Reasons, stopsOtherNodes) {
			off = number("all guests", float64(len(s.Guests)))
			off.Note = "can stop"
		}

		t.Rows = append(t.Rows, []cell{
			nodeCell(l.Node),
			off,
			countCell(len(l.GuestsWith(forecast.MayNotStart)) + len(l.GuestsWith(forecast.OutcomeUnknown))),
			countCell(len(l.GuestsWith(forecast.Starts))),
			outcome,
		})
	}
	return t
}

// outcomeOf returns whether the cluster survives. With a token, that can be unknown for ever, which must not mark the tab.
func outcomeOf(a forecast.Answer) verdict.Condition {
	text, severity := a.Verdict()
	if severity == cluster.Unknown {
		severity = cluster.Info
	}
	return verdict.Condition{Severity: severity, Text: text}
}

// stopsOtherNodes reports whether a reason why the cluster does not survive also hits the guests of the nodes that remain.
func stopsOtherNodes(reason cluster.Problem) bool {
	return slices.Contains([]cluster.Code{cluster.QuorumWouldBeLost, cluster.MonitorQuorumWouldBeLost, cluster.PGsWouldGoOffline}, reason.Code)
}

func countCell(n int) cell { return number(strconv.Itoa(n), float64(n)) }

// whatIfLines returns the details of an answer. The guests that do not start are first.
func whatIfLines(a forecast.Answer) []string {
	lines := a.ClusterLines()
	if a.Ceph != nil { // the exporter keeps no layout for the rebuilds; a risk says if one does not fit
		lines = append(lines, "Ceph: "+a.Ceph.Availability())
	}

	for _, g := range worstOutcomeFirst(a.Guests) {
		lines = append(lines, g.Guest.String()+" "+a.ResultOf(g))
	}
	return lines
}

func worstOutcomeFirst(guests []forecast.Guest) []forecast.Guest {
	order := []forecast.Outcome{forecast.StaysOff, forecast.MayNotStart, forecast.OutcomeUnknown, forecast.Starts}
	return slices.SortedStableFunc(slices.Values(guests), func(a, b forecast.Guest) int {
		return cmp.Compare(slices.Index(order, a.Outcome), slices.Index(order, b.Outcome))
	})
}

// TabOf returns the ID of the tab that a click on a tile opens, or "".
func (view) TabOf(tile verdict.Tile) string {
	if tile.Kind != verdict.NodeLossTile {
		return ""
	}
	return table{Title: whatIfTitle}.ID()
}
