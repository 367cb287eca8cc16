package statuspage

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// judged has what newView has found out. The page of a subject shows the same judgements as the tables.
type judged struct {
	state  cluster.State
	facts  collector.MetricSet
	found  verdict.Health
	guests []verdict.GuestCondition
	losses []forecast.Loss
	saved  backups
	load   loads
	faulty faultIndex
	latest history.Latest
	alerts []cluster.Alert
}

// A subjectView is the part of a page that is about one guest, node, storage or pool, or about the availability.
type subjectView struct {
	Title, About string
	Tab          string // the ID of the tab that lists such subjects
	State        verdict.Condition
	Tags         []string
	Place        place
	OwnPage      string // a node whose exporter has a page too
	Choices      []choice
	Note         string
	Loading      bool

	Figures []figure
	Alerts  *panel // above the charts
	Panels  []panel
	Table   *table

	isAbout func(cluster.Problem) bool
}

// A figure is a tile with one value.
type figure struct {
	Title string
	cell
}

// A panel is a titled list of facts.
type panel struct {
	Title  string
	Facts  []fact
	Note   string
	IsWide bool
}

// A fact is a line of a panel.
type fact struct{ Name, Value cell }

func (p *panel) add(name, value cell) { p.Facts = append(p.Facts, fact{name, value}) }

// addFigure leaves out a value that is unknown.
func (s *subjectView) addFigure(title string, c cell) {
	if c.Text != "" {
		s.Figures = append(s.Figures, figure{title, c})
	}
}

func (s *subjectView) addPanel(p panel) {
	if p.Facts != nil || p.Note != "" {
		s.Panels = append(s.Panels, p)
	}
}

// IsAboutSubject reports whether a line of the header concerns the subject of the page. The header then shows it in any case.
func (v view) IsAboutSubject(l headerLine) bool {
	return v.Subject != nil && v.Subject.isAbout != nil && v.Subject.isAbout(l.Problem)
}

// maxDrawnFileSystems is the number of lines in the chart of a VM's file systems.
const maxDrawnFileSystems = 3

// findSubject returns what the charts of an address are about. isKnown is false if neither the address nor the state says that.
func findSubject(a address, s cluster.State, f collector.MetricSet) (subject history.Subject, isKnown bool) {
	switch {
	case a.guest != "":
		g := findGuest(a.guest, s)
		subject = history.Subject{Guest: g.ID()}
		for _, one := range fullestFirst(s.Inside[g.VMID].FileSystems) {
			subject.MountPoints = append(subject.MountPoints, one.MountPoint)
		}
		subject.MountPoints = subject.MountPoints[:min(len(subject.MountPoints), maxDrawnFileSystems)]
		slices.Sort(subject.MountPoints)
		return subject, g.Kind != ""

	case a.storage != "":
		return history.Subject{Storage: a.storage, StorageNodes: storageNodes(a, s)}, true

	case a.pool != "":
		for pool := range f.Each(metricname.CephPoolMetadata) {
			if pool.Label("name") == a.pool {
				return history.Subject{PoolID: pool.Label("pool_id")}, true
			}
		}
		return subject, false
	}
	return history.Subject{Node: a.node}, true
}

// findGuest returns the guest that a text names. Of one that the state lacks, it has what the exporter remembers, or else only the ID.
func findGuest(text string, s cluster.State) pve.Guest {
	selector, err := pve.ParseGuestSelector(text)
	if err != nil {
		return pve.Guest{}
	}
	if g, err := selector.Find(s.Guests); err == nil {
		return g
	}

	for _, seen := range s.LastSeen {
		if seen.VMID == selector.ID.VMID && s.Guests == nil {
			return pve.Guest{VMID: seen.VMID, Kind: seen.Kind, Name: seen.Name, Node: seen.Node}
		}
	}
	return pve.Guest{VMID: selector.ID.VMID, Kind: selector.ID.Kind}
}

// storageNodes returns the nodes whose values of a storage are drawn. All report the same for a shared one, so a few bridge an outage.
func storageNodes(a address, s cluster.State) (nodes []string) {
	const enough = 3
	if a.node != "" {
		return []string{a.node}
	}
	for _, v := range s.Storages {
		if v.Name == a.storage {
			nodes = append(nodes, v.Node)
		}
	}
	slices.SortFunc(nodes, human.CompareNames)
	return nodes[:min(len(nodes), enough)]
}

// newSubjectView returns the page of an address with a subject. past and pastErr are those of a guest or a node.
func (j judged) newSubjectView(a address, past history.Past, pastErr error) *subjectView {
	var s *subjectView
	switch {
	case a.guest != "":
		s = j.guestView(a.guest)
	case a.storage != "":
		return j.storageView(a.storage, a.node)
	case a.pool != "":
		return j.poolView(a.pool)
	default:
		s = j.nodeView(a.node)
	}
	s.addPast(a, past, pastErr, j.state.At)
	return s
}

// absentView returns the page of a subject that the state lacks. isListed says whether the state has the list of such subjects.
func absentView(title, tab string, isListed bool) *subjectView {
	s := &subjectView{Title: title, Tab: tab, State: verdict.Condition{Severity: cluster.Unknown, Text: "state unknown"}}
	if isListed {
		s.State = verdict.Condition{Text: "not found"}
		s.Note = "The cluster has nothing with this name now. The tabs list all that it has."
	}
	return s
}

// addAlerts lists the pending and firing alerts about the subject.
func (s *subjectView) addAlerts(j judged, isAbout func(cluster.Alert) bool) {
	p := panel{Title: alertsTitle, IsWide: true}
	for _, a := range j.alerts {
		if !isAbout(a) {
			continue
		}
		text := cell{Text: a.Summary, Severity: a.Severity, Note: alertState(a)}
		if !a.Since.IsZero() {
			text.Note += " since " + human.Clock(a.Since, j.state.At)
		}
		p.add(cell{Text: string(a.Code), Link: a.Code.Runbook()}, text)
	}
	if p.Facts != nil {
		s.Alerts = &p
	}
}

// addPast adds the availability and the outages of a guest or node, before its other panels.
func (s *subjectView) addPast(a address, past history.Past, err error, now time.Time) {
	shares := panel{Title: "Availability"}
	switch {
	case errors.Is(err, history.ErrNoPrometheus):
		s.addPanel(panel{Title: "History", Note: "Charts, outages and the availability need a Prometheus. `quorate connect` sets one up."})
		return
	case errors.Is(err, history.ErrLoading):
		s.Loading = true
		shares.Note = "The outages are loading."
	case err != nil:
		shares.Note = "Unknown: " + err.Error()
	}
	if past.Periods == nil {
		s.addPanel(shares)
		return
	}

	for i, share := range past.Periods {
		name := share.From.Format("January")
		if i == 0 {
			name = "Last 30 days"
			figure := cell{Text: percentText(share), Note: "in the last 30 days"}
			if lacksSomeData(share) {
				figure.Note += "; no data for " + human.Duration(share.NoData)
			}
			s.addFigure("Availability", figure)
		}
		shares.add(plain(name), cell{Text: percentText(share), Note: shareNote(share)})
	}
	shares.Note = availabilityNote

	outages := panel{Title: "Outages of the last 90 days", Note: "None is known."}
	for _, o := range slices.Backward(past.Outages) {
		outages.Note = ""
		outages.add(cell{Text: outageTimes(o, now), Link: a.at(o.Start).String()}, outageCell(o))
	}
	if past.NoData > 0 {
		outages.Note = strings.TrimSpace(outages.Note + " No data for " + human.Duration(past.NoData) + ".")
	}
	s.Panels = append([]panel{shares, outages}, s.Panels...)
}

const availabilityNote = "The share of the time in which it ran when it should. A stop by a person, and time without data, count as neither."

func percentText(s history.Share) string {
	if s.Ratio == nil && s.NoData >= s.To.Sub(s.From) {
		return "no data"
	}
	return s.Percent()
}

func lacksSomeData(s history.Share) bool { return s.NoData > 0 && s.NoData < s.To.Sub(s.From) }

func shareNote(s history.Share) string {
	var parts []string
	if n := s.CountedOutages(); n > 0 {
		parts = append(parts, human.Count(n, "outage")+", "+human.Duration(s.Down()))
	}
	if lacksSomeData(s) {
		parts = append(parts, "no data for "+human.Duration(s.NoData))
	}
	return strings.Join(parts, "; ")
}

// outageTimes returns the start and the end of an outage.
func outageTimes(o history.Outage, now time.Time) string {
	if o.Lasts && now.Sub(o.End) < time.Hour {
		return "since " + dateAndTime(o.Start)
	}
	return timeRange(o.Start, o.End)
}

func outageCell(o history.Outage) cell {
	return cell{Text: human.Duration(o.End.Sub(o.Start)), Note: o.Sentence()}
}

func dateAndTime(t time.Time) string { return t.Local().Format("Mon 2 Jan 15:04") }

func timeRange(from, to time.Time) string {
	if from.Local().Format(time.DateOnly) == to.Local().Format(time.DateOnly) {
		return dateAndTime(from) + to.Local().Format("–15:04")
	}
	return dateAndTime(from) + " – " + dateAndTime(to)
}
