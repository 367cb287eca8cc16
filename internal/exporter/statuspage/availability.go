package statuspage

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// offeredMonths is the number of months that 90 days of data reach into.
const offeredMonths = 4

// availabilityView returns the page with the availability of all nodes and guests. month is zero for the last 30 days.
func availabilityView(month time.Time, a history.Availability, err error, now time.Time) *subjectView {
	s := &subjectView{Title: "Availability", Tab: "availability"}
	s.Choices = []choice{{Title: "30 days", Link: address{availability: recentDays}.String(), IsChosen: month.IsZero()}}
	for i := range offeredMonths {
		from := history.MonthBefore(now, i).From
		link := address{availability: from.Format(history.MonthLayout)}.String()
		s.Choices = append(s.Choices, choice{Title: from.Format("Jan 2006"), Link: link, IsChosen: from.Equal(month)})
	}

	switch {
	case errors.Is(err, history.ErrLoading):
		s.Loading = true
		s.Note = "The availability is loading."
		return s
	case errors.Is(err, history.ErrNoPrometheus):
		s.Note = "The availability needs a working Prometheus: " + prometheusAdvice
		return s
	case err != nil:
		s.Note = "Unknown: " + err.Error()
		return s
	}

	s.About = timeRange(a.From, a.To)
	s.addTotal("All guests", a.Guests)
	s.addTotal("All nodes", a.Nodes)
	if len(a.Gaps) > 0 {
		s.addFigure("No data", cell{Text: human.Duration(a.NoData()), Note: "counts as neither up nor down"})
	}

	gaps := panel{Title: "Times without data", IsWide: true}
	for _, g := range a.Gaps {
		gaps.add(plain(timeRange(g.Start, g.End)), cell{Text: human.Duration(g.End.Sub(g.Start)), Note: g.Text})
	}
	s.addPanel(gaps)
	s.Table = new(availabilityTable(a, now))
	return s
}

func (s *subjectView) addTotal(title string, records []history.Record) {
	hit := 0
	for _, r := range records {
		if r.CountedOutages() > 0 {
			hit++
		}
	}
	if total := history.Total(records); total.Ratio != nil {
		s.addFigure(title, cell{Text: total.Percent(), Note: strconv.Itoa(hit) + " of " + strconv.Itoa(len(records)) + " had an outage"})
	}
}

// availabilityTable has a row for each node and guest, the worst first.
func availabilityTable(a history.Availability, now time.Time) table {
	t := table{
		Title:   "Nodes and guests",
		Note:    availabilityNote + " The shutdown of a node counts only for the guests that it stops.",
		Columns: []string{"Name", "Type", "Available", "Down", "Outages"},
		Filters: []string{"Type"},
		IsPart:  true,
	}
	ratioOf := func(r history.Record) float64 { return *cmp.Or(r.Ratio, new(2.0)) }

	records := slices.Concat(a.Nodes, a.Guests)
	slices.SortStableFunc(records, func(x, y history.Record) int { return cmp.Compare(ratioOf(x), ratioOf(y)) })
	for _, r := range records {
		name, kind := nodeCell(r.ID), "node"
		if id, isGuest := pve.ParseGuestID(r.ID); isGuest && id.Kind != "" {
			name = number(r.Title(), float64(id.VMID))
			name.Link = guestLink(id)
			kind = kindText(id.Kind)
		}

		var outages cell
		if len(r.Outages) > 0 {
			outages = number(human.Count(len(r.Outages), "outage"), float64(len(r.Outages)))
			outages.Folded = &folded{ID: "outages-" + r.ID, IsOpen: len(r.Outages) <= maxCardLines}
			for _, o := range r.Outages {
				line := outageTimes(o, now) + " (" + human.Duration(o.End.Sub(o.Start)) + ") " + o.Sentence()
				outages.Folded.Lines = append(outages.Folded.Lines, line)
			}
		}
		t.Rows = append(t.Rows, []cell{name, plain(kind), number(r.Percent(), ratioOf(r)), durationCell(float64(r.DownSeconds)), outages})
	}
	t.dropEmptyColumns()
	return t
}
