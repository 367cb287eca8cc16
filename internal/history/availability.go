package history

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Period is a time for which the availability is read. It excludes To.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// MonthLayout is how a month is written in a flag or a URL.
const MonthLayout = "2006-01"

// Last30Days returns the period of an availability for which no month is named.
func Last30Days(now time.Time) Period { return Period{From: now.AddDate(0, 0, -30), To: now} }

// MonthBefore returns the month that is some months before the current one, in the zone of now. The current one ends now.
func MonthBefore(now time.Time, months int) Period {
	from := time.Date(now.Year(), now.Month()-time.Month(months), 1, 0, 0, 0, 0, now.Location())
	return Period{From: from, To: earlier(from.AddDate(0, 1, 0), now)}
}

// ParseMonth reads a month in MonthLayout, or the word last.
func ParseMonth(text string, now time.Time) (Period, error) {
	if text == "last" {
		return MonthBefore(now, 1), nil
	}

	from, err := time.ParseInLocation(MonthLayout, text, now.Location())
	switch {
	case err != nil || from.Year() < 2000:
		return Period{}, fmt.Errorf("%.40q is not a month: write it as %s, or as last", text, now.Format(MonthLayout))
	case from.After(now):
		return Period{}, fmt.Errorf("the month %s has not begun yet", text)
	}
	return Period{From: from, To: earlier(from.AddDate(0, 1, 0), now)}, nil
}

// An Availability says for each node and guest how much of a period it ran when it should.
type Availability struct {
	Period
	Gaps   []Gap    `json:"noData"`
	Nodes  []Record `json:"nodes"`
	Guests []Record `json:"guests"`
}

// A Gap is a time without data. It counts neither for nor against an availability.
type Gap struct {
	Cluster string    `json:"cluster,omitempty"`
	Start   time.Time `json:"start"`
	End     time.Time `json:"end"`
	Text    string    `json:"text"`
}

// A Record is the availability of one node or guest.
type Record struct {
	Cluster string `json:"cluster,omitempty"`
	ID      string `json:"id"`             // pve1, vm:100
	Name    string `json:"name,omitempty"` // of a guest

	// Ratio is RanSeconds as a share of RanSeconds and DownSeconds. It is nil if both are 0.
	Ratio       *float64 `json:"ratio"`
	RanSeconds  int64    `json:"ranSeconds"`
	DownSeconds int64    `json:"downSeconds"`
	Outages     []Outage `json:"outages"`
}

// An Outage is a time in which a node was not in the cluster, or in which a guest did not work although nobody had stopped it.
type Outage struct {
	Start  time.Time `json:"start"`
	End    time.Time `json:"end"`
	Lasts  bool      `json:"lasts"` // it is not over at End, the end of the period
	Before bool      `json:"startedBefore,omitempty"`
	Text   string    `json:"text"`

	// Counts is false for a node that was shut down, and for a guest that kept running while its node was cut off.
	Counts bool `json:"counts"`
	// DownSeconds is the part that counts: it lacks the times in which Prometheus did not run.
	DownSeconds int64 `json:"downSeconds"`

	endedLater bool // than End
}

// Title returns the node, or the guest with its name.
func (r Record) Title() string { return cluster.Guest{ID: r.ID, Name: r.Name}.String() }

// Percent returns the ratio. It rounds down, so that only a record without an outage has 100 %.
func (r Record) Percent() string {
	switch {
	case r.Ratio == nil:
		return "not run"
	case r.DownSeconds == 0:
		return "100 %"
	}
	thousandths := 100_000 * r.RanSeconds / (r.RanSeconds + r.DownSeconds)
	return fmt.Sprintf("%d.%03d %%", thousandths/1000, thousandths%1000)
}

// Down returns the time of the outages that count.
func (r Record) Down() time.Duration { return time.Duration(r.DownSeconds) * time.Second }

// Total returns one record for the time of all, without their outages.
func Total(records []Record) (sum Record) {
	for _, r := range records {
		sum.RanSeconds += r.RanSeconds
		sum.DownSeconds += r.DownSeconds
	}
	sum.setRatio()
	return sum
}

func (r *Record) setRatio() {
	if all := r.RanSeconds + r.DownSeconds; all > 0 {
		r.Ratio = new(float64(r.RanSeconds) / float64(all))
	}
}

// NoData returns the length of all gaps.
func (a Availability) NoData() (sum time.Duration) {
	for _, g := range a.Gaps {
		sum += g.End.Sub(g.Start)
	}
	return sum
}

// ReadAvailability returns the availability of all nodes and guests, from all pagers that answer. unread has the other nodes that may have
// a pager.
func ReadAvailability(ctx context.Context, sources []Source, p Period) (a Availability, unread []string, err error) {
	o, unread, err := readOutagesOf(ctx, sources, p, scope{hasGuests: true})
	if err != nil {
		return a, nil, err
	}
	a, err = o.availability(p, allNodesAndGuests)
	return a, unread, err
}

// readOutagesOf reads the outages of a period from all pagers that answer. It also reads a day before and after it, because some outages
// show only if both the last status before them and the boot after them are read.
func readOutagesOf(ctx context.Context, sources []Source, p Period, s scope) (_ *outageReader, unread []string, _ error) {
	const margin = 24 * time.Hour
	p = Period{From: p.From.Add(-margin), To: earlier(p.To.Add(margin), later(p.To, time.Now()))}

	apis, unread, err := connect(ctx, sources)
	if err != nil {
		return nil, nil, err
	}

	r := newReader(apis[0], skipEmpty(ctx, apis[0], p.From, p.To), p.To)
	if len(apis) > 1 {
		b, err := newBuilder(ctx, apis, p.From, p.To)
		if err != nil {
			return nil, nil, err
		}
		r = b.reader
	}
	r.from = later(r.from, p.From.Truncate(scrapeInterval))
	r.to = later(r.from, p.To.Add(-time.Second).Truncate(scrapeInterval))

	o, err := readOutages(ctx, r, s)
	if err != nil {
		return nil, nil, err
	}
	o.outages = slices.DeleteFunc(o.outages, guestOutage.isSideEffectOfTask)
	return o, unread, o.readReasonsOf(o.outages)
}

// A thing is a node or a guest. Its id is that of the metrics, such as node/pve1.
type thing = guestKey

const nodePrefix = "node/"

// availability returns the records of a part of the period, for the label id of one node or guest, or for allNodesAndGuests.
func (o *outageReader) availability(p Period, id string) (Availability, error) {
	outages := o.outagesWithin(p)
	times, err := o.readRunningTimes(p, id, outages)
	if err != nil {
		return Availability{}, err
	}

	a := Availability{Period: p, Gaps: o.gapsWithin(p), Nodes: []Record{}, Guests: []Record{}}
	for _, key := range slices.SortedFunc(maps.Keys(times), compareThings) {
		r := Record{Cluster: key.cluster, RanSeconds: int64(times[key].ran.Seconds()), Outages: append([]Outage{}, outages[key]...)}
		for _, one := range r.Outages {
			r.DownSeconds += one.DownSeconds
		}
		r.setRatio()

		if guest, isGuest := pve.ParseGuestID(key.id); isGuest {
			r.ID = guest.String()
			if guest.IsName(times[key].name) {
				r.Name = times[key].name
			}
			a.Guests = append(a.Guests, r)
		} else {
			r.ID = strings.TrimPrefix(key.id, nodePrefix)
			a.Nodes = append(a.Nodes, r)
		}
	}
	return a, nil
}

func compareThings(x, y thing) int {
	first, _ := pve.ParseGuestID(x.id)
	second, _ := pve.ParseGuestID(y.id)
	if order := cmp.Or(cmp.Compare(x.cluster, y.cluster), cmp.Compare(first.VMID, second.VMID)); order != 0 {
		return order
	}
	return human.CompareNames(x.id, y.id)
}

// outagesWithin returns the outages of each node and guest, cut to a period, oldest first.
func (o *outageReader) outagesWithin(p Period) map[thing][]Outage {
	all := map[thing][]Outage{}
	watched := map[string][]span{} // by cluster
	add := func(key thing, s span, text string, counts bool) {
		if !s.overlaps(span{from: p.From, to: p.To}) {
			return
		}
		if watched[key.cluster] == nil {
			watched[key.cluster] = o.withData(key.cluster, sawNoNode)
		}

		one := Outage{Start: later(s.from, p.From), End: earlier(s.to, p.To), Text: text, Counts: counts}
		one.Before = s.startedBefore || s.from.Before(p.From)
		one.Lasts = s.lasts || s.to.After(p.To)
		one.endedLater = one.Lasts && !s.lasts
		if counts {
			one.DownSeconds = int64(timeWithin(watched[key.cluster], one.Start, one.End).Seconds())
		}
		all[key] = append(all[key], one)
	}

	for _, n := range o.nodes {
		add(thing{n.label("cluster"), nodePrefix + n.label("node")}, n.span, n.text(), n.how != cluster.ShutDown)
	}
	for _, g := range o.outages {
		keptRunning := g.end.how == keptProcess && g.first.why == lostWithNode
		add(keyOfGuest(g.span), g.span, g.ownText(), !keptRunning)
	}
	return all
}

// withData is timesSeen without the pauses that a restart of an exporter or of Prometheus makes.
func (o *outageReader) withData(cluster string, least float64) []span {
	return bridgePauses(o.timesSeen(cluster, least), isBrief)
}

// gapsWithin returns the times of a period in which Prometheus saw no node with quorum.
func (o *outageReader) gapsWithin(p Period) []Gap {
	clusters := map[string]bool{}
	for _, s := range o.sight {
		clusters[s.label("cluster")] = true
	}
	if len(clusters) == 0 {
		clusters[""] = true
	}

	gaps := []Gap{}
	whole := span{from: p.From, to: p.To}
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		add := func(s span, text string) {
			if !isBrief(s) {
				gaps = append(gaps, Gap{Cluster: name, Start: s.from, End: s.to, Text: text})
			}
		}

		watched := o.withData(name, sawNoNode)
		for _, s := range uncovered(whole, watched) {
			if len(watched) == 0 || !s.to.After(watched[0].from) {
				add(s, "Prometheus did not run yet, or has deleted its data")
			} else {
				add(s, "Prometheus did not run, or had no targets")
			}
		}

		withQuorum := o.withData(name, sawQuorum)
		for _, w := range watched {
			for _, s := range uncovered(span{from: later(w.from, p.From), to: earlier(w.to, p.To)}, withQuorum) {
				add(s, "no node with quorum was read; only known outages count")
			}
		}
	}
	slices.SortStableFunc(gaps, func(x, y Gap) int { return x.Start.Compare(y.Start) })
	return gaps
}

// uncovered returns the parts of a span that none of some sorted spans covers.
func uncovered(whole span, spans []span) (parts []span) {
	from := whole.from
	for _, s := range spans {
		if to := earlier(s.from, whole.to); to.After(from) {
			parts = append(parts, span{from: from, to: to})
		}
		from = later(from, s.to)
	}
	if whole.to.After(from) {
		parts = append(parts, span{from: from, to: whole.to})
	}
	return parts
}
