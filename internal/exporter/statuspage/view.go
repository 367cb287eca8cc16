package statuspage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A view is the cluster as the page at / shows it.
type view struct {
	Node, Cluster string
	Remote        bool // the exporter is not on a node
	At            time.Time
	Version       string
	Monitoring    *alertpath.Fault // why no alert can get out, or nil
	Silences      *silencesView    // nil without an Alertmanager
	Operations    operations
	Migrations    migrations
	Problems      []cluster.Problem
	Risks         []cluster.Problem // without risks of severity Info, which follow from how the cluster was built
	LastAnswer    *lastAnswer
	Affected      []verdict.Line // guests that do not work, by their state
	Normal        normalView
	Unjudged      *unjudgedGuests
	UnknownDisks  []string // the nodes whose pools or disks are not read yet
	AlertsLoading bool     // the pager is slow, so faults that only its alerts show are missing
	Tiles         []verdict.Tile
	Cards         []card
	Interface     string // node whose Proxmox VE web interface the links open; "" means no links
	// InterfaceAddress is HOST:PORT of that interface for an exporter that is not on a node.
	InterfaceAddress string

	Sites   []sites.Line
	Busiest *card
	Diagram diagram
	Lists   []table
	Charts  *chartsView  // nil without a Prometheus
	Subject *subjectView // replaces the overview and the tables; nil on the status page itself
	HasPast bool         // the page has a Prometheus, or advises one

	judged      judged
	disks       []cluster.Disk
	lacksAccess bool // the exporter reads no node, because of its token or a certificate
}

// Headline returns the Verdict, after a fault of the monitoring.
func (v view) Headline() string {
	if v.Monitoring != nil {
		return "MONITORING BROKEN; cluster " + v.Verdict()
	}
	return v.Verdict()
}

// Verdict returns the words of the headline about the cluster.
func (v view) Verdict() string {
	switch {
	case v.lacksAccess:
		return "NOT MONITORED"
	case len(v.Problems) > 0:
		return "NOT HEALTHY"
	case v.AlertsLoading:
		return "healthy so far, but the alerts are not read yet"
	case v.Unjudged != nil:
		return "healthy, but " + v.Unjudged.Summary()
	case v.warnings() > 0:
		return "healthy, but with " + human.Count(v.warnings(), "warning")
	case v.UnknownDisks != nil:
		return "healthy, but the disks of " + human.ShortList(v.UnknownDisks) + " are not read yet"
	}
	return "healthy"
}

// warnings counts the risks for which there is an alert.
func (v view) warnings() (count int) {
	for _, p := range v.Risks {
		if isWarning(p) {
			count++
		}
	}
	return count
}

// Origin says where the state was read.
func (v view) Origin() string {
	if v.Remote {
		return "the API"
	}
	return cmp.Or(v.Node, "this node")
}

// Worst returns the color of the headline.
func (v view) Worst() cluster.Severity {
	worst := cluster.OK
	if v.Unjudged != nil || v.AlertsLoading {
		worst = cluster.Info
	}
	if v.warnings() > 0 {
		worst = cluster.Warning
	}
	if v.Monitoring != nil {
		worst = cluster.Critical
	}
	for _, p := range v.Problems {
		worst = cluster.Worst(worst, p.Severity)
	}
	return worst
}

// HasCardsLast reports whether the diagram comes before the cards and the charts, as in an outage.
func (v view) HasCardsLast() bool {
	return v.Remote && len(v.Problems) > 0 || v.Worst() == cluster.Critical
}

// NodeNames returns the names that the script links to the pages of their nodes, separated by spaces.
func (v view) NodeNames() string {
	var names []string
	for _, b := range v.Diagram.Boxes {
		if b.IsNode {
			names = append(names, b.Name)
		}
	}
	return strings.Join(names, " ")
}

// newView builds the status page from one scrape. The metrics in f supply values that the state does not have, such as CPU usage. day is
// what the pager has of the last 24 hours, and dayErr says why that is missing or incomplete.
func newView(s cluster.State, f collector.MetricSet, day history.Day, dayErr error) view {
	latest := day.Latest
	s.RootUse = withOwnValue(latest.RootUse, f, s, metricname.RootUsedRatio)
	found := verdict.Of(s)
	v := view{Node: s.SourceNode, Cluster: s.Name, Remote: s.Remote, At: s.At, Problems: found.Problems, disks: s.Disks}
	v.lacksAccess = s.AccessFault != ""
	losses := forecast.Losses(s)
	for _, p := range found.Risks {
		// No exporter can read the files of another node, and no user can change that. The tile "Node loss" still says "unknown".
		isCheckedElsewhere := p.Code == cluster.FailoverUnknown && forecast.OtherExportersCheck(losses)
		if p.Severity != cluster.Info && !isCheckedElsewhere {
			v.Risks = append(v.Risks, p)
		}
	}
	if s.Guests != nil { // the API answered, so the web interface on the same port works too
		v.Interface = s.SourceNode
	}

	guests := verdict.GuestConditions(s, v.Problems)
	if s.Remote {
		latest.Updates = f.By(metricname.UpdatesPending, "node")
	}
	if latest.IsTrendOfWeeks {
		latest.PoolUsed = growingPoolsUsed(f, latest)
	}
	saved := newBackups(f, s, guests, latest)
	load := newLoads(f)
	faulty := newFaultIndex(found)
	v.LastAnswer = newLastAnswer(s)
	v.Affected = affectedGuests(v.Problems, guests)
	v.Unjudged = newUnjudgedGuests(s, v.Problems)
	v.UnknownDisks = s.UnknownDisks
	v.Normal = newNormalView(s)
	v.Tiles = append(verdict.Tiles(s, v.Problems, guests), saved.replicationTile(), unreadTile(f))
	v.Tiles = slices.DeleteFunc(v.Tiles, func(t verdict.Tile) bool { return t.Value == "" })
	faulty.colorTiles(v.Tiles, s, guests)

	v.Diagram = newDiagram(f, s, v.Problems, guests, load, faulty)
	v.Diagram.listLostGuests(s, saved, f.By(metricname.PVEOnBootStatus, "id"))

	guestList := guestTable(s, guests, f.States(metricname.PVEHAState), load, faulty, latest)
	guestList.Below = unseenVMs(s)
	switch {
	case v.LastAnswer != nil:
		v.Diagram = v.LastAnswer.diagram(s.LastSeen)
		guestList = v.LastAnswer.guestTable(s.LastSeen)
	case s.Guests == nil:
		guestList = lastKnownGuests(s, v.Problems)
	}
	v.Lists = shownTables(
		unlessUnread(s, nodeTable(s, found, load, latest, faulty)),
		guestList,
		unlessUnread(s, storageTable(s, latest)),
		poolTable(f, s, faulty, latest),
		osdTable(f, s),
		unlessUnread(s, saved.table()),
		hardwareTable(f, s, found),
		whatIfTable(s, losses),
		alertTable(s, day.CoreAlerts),
	)
	v.addHistory(day, dayErr)

	v.judged = judged{state: s, facts: f, found: found, guests: guests, losses: losses, saved: saved, load: load, faulty: faulty, latest: latest}
	if s.AlertState != nil {
		v.judged.alerts = s.AlertState.Alerts
	} else if day.CoreAlerts != nil {
		v.judged.alerts = day.CoreAlerts.All
	}

	v.Busiest = busiestCard(guests, load)
	space := spaceCard(s, latest, nearlyFullContainers(s, guests, load), guestSpaces(s, guests, load, latest)...)
	if s.Remote {
		v.Cards = remoteCards(s, saved, space)
		v.addEventsCard(f, s, day, dayErr)
		return v
	}

	v.Cards = []card{saved.card(), space, updatesCard(f, s, latest)}
	if latest.Loading {
		for i := range v.Cards {
			v.Cards[i].setLoading()
		}
	}
	v.Cards = append(v.Cards, eventsCard(f, s, day, dayErr))
	return v
}

// maxAffectedNames is the number of guests that a line of affected guests names.
const maxAffectedNames = 12

// affectedGuests returns a line for each state of the guests that do not work, the worst first. It returns none if they would
// only repeat the problems below them.
func affectedGuests(problems []cluster.Problem, guests []verdict.GuestCondition) (lines []verdict.Line) {
	named := verdict.GuestsNamedBy(problems)
	byState := map[verdict.Condition][]string{}
	for _, g := range guests {
		isProblem := g.Severity == cluster.Warning && named[g.SID()] // other warnings are risks
		if g.Severity == cluster.Critical || isProblem {
			byState[g.Condition] = append(byState[g.Condition], g.Guest.String())
		}
	}

	isRepetition := true
	for state, names := range byState {
		isRepetition = isRepetition && areAllNamed(names, state.Severity, problems)
	}
	if isRepetition {
		return nil
	}

	for state, names := range byState {
		text := strings.Join(names[:min(len(names), maxAffectedNames)], ", ")
		if more := len(names) - maxAffectedNames; more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		name := fmt.Sprintf("%s (%s)", human.Count(len(names), "guest"), state.Text)
		lines = append(lines, verdict.Line{Severity: state.Severity, Name: name, Text: text})
	}

	slices.SortFunc(lines, func(a, b verdict.Line) int {
		return cmp.Or(urgency(a.Severity)-urgency(b.Severity), cmp.Compare(a.Name, b.Name))
	})
	return lines
}

// areAllNamed reports whether each of some guests is in the sentence of a problem with this severity.
func areAllNamed(guests []string, severity cluster.Severity, problems []cluster.Problem) bool {
	words := map[string]bool{}
	for _, p := range problems {
		if p.Severity != severity {
			continue
		}
		for word := range strings.FieldsFuncSeq(p.Sentence(), func(r rune) bool { return strings.ContainsRune(" ,;", r) }) {
			words[word] = true
		}
	}

	for _, g := range guests {
		if id, _, _ := strings.Cut(g, " "); !words[id] {
			return false
		}
	}
	return true
}

// Details returns the tiles that have detail lines, for the section that lists those lines. Tiles and lines are sorted worst first.
func (v view) Details() (all []verdict.Tile) {
	worstFirst := func(a, b verdict.Line) int { return urgency(a.Severity) - urgency(b.Severity) }
	for _, t := range v.Tiles {
		if len(t.Lines) > 0 {
			t.Lines = slices.SortedStableFunc(slices.Values(t.Lines), worstFirst)
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b verdict.Tile) int {
		return cmp.Or(urgency(a.Severity)-urgency(b.Severity), worstFirst(a.Lines[0], b.Lines[0]))
	})
	return all
}

// unreadTile lists the sources and collectors that currently fail. If such a failure affects the cluster's health, the verdict reports it
// too.
func unreadTile(f collector.MetricSet) verdict.Tile {
	t := verdict.Tile{Section: verdict.Section{Title: "Exporter", Severity: cluster.Unknown}, Note: "some data is missing"}
	for _, kind := range []struct{ metric, label, name string }{
		{metricname.SourceUp, "source", "sources that cannot be read"},
		{metricname.ScrapeCollectorSuccess, "collector", "collectors that fail"},
	} {
		var names []string
		for s, up := range f.Each(kind.metric) {
			if up != 1 {
				names = append(names, s.Label(kind.label))
			}
		}
		if names != nil {
			t.Value = "incomplete"
			t.Lines = append(t.Lines, verdict.Line{Severity: cluster.Unknown, Name: kind.name, Text: strings.Join(names, ", ")})
		}
	}
	return t
}
