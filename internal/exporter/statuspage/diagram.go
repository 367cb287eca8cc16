package statuspage

import (
	"cmp"
	"html/template"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
)

// A diagram is the picture of the cluster: a box for each node, and a line for each corosync link and each network of Ceph.
type diagram struct {
	Boxes         []*box
	Dense         bool // the cluster is large, so guests and OSDs are drawn as squares without names
	Lines         int  // number of network lines below the boxes
	CephUnknown   bool
	GuestsUnknown bool
}

// With more guests or nodes than this, a diagram is dense.
const (
	maxNamedGuests = 60
	maxNamedNodes  = 6
)

// A box shows a node, or a host that runs Ceph daemons but is not a Proxmox VE node.
type box struct {
	Name        string
	State       verdict.Condition
	Severity    cluster.Severity // color of the frame: the worst of State and of the node's problems and warnings
	Place       place
	HasPage     bool
	IsLost      bool // the node is offline
	IsNode      bool
	IsReader    bool // the node that serves this page
	IsMaster    bool // the node is the HA master
	Links       []link
	CPU, Memory cell
	Faults      cell
	Guests      marks
	Ceph        marks
	Lost        []lostGuest // of a lost node; shown in place of Guests
	MoreLost    int         // guests that do not fit into Lost, without those of Restarted
	Restarted   int         // guests that do not fit into Lost, and run again
}

// Link returns the address of the page of the node.
func (b *box) Link() string { return nodeLink(b.Name) }

// Urgency returns the sort rank of the worst fault of the node, its guests and its daemons. The worst fault has the lowest rank.
func (b *box) Urgency() int {
	worst := urgency(b.Severity)
	for _, m := range slices.Concat(b.Guests, b.Ceph) {
		worst = min(worst, urgency(m.Severity))
	}
	return worst
}

// A mark is a guest or a daemon in a box.
type mark struct {
	Name string
	verdict.Condition
	link   string // "" for none
	column string // if the link is to a table: the column that the script filters by Name
}

func guestMark(g verdict.GuestCondition) mark {
	return mark{Name: g.Guest.String(), Condition: g.Condition, link: guestLink(g.ID())}
}

// HTML returns the mark as HTML.
func (m mark) HTML() template.HTML { return marks{m}.HTML() }

type marks []mark

// HTML returns the marks as HTML. They are written by hand, because a template would be too slow for hundreds of guests.
func (all marks) HTML() template.HTML {
	var b strings.Builder
	for _, m := range all {
		b.WriteString("<a")
		writeAttribute(&b, "class", string(m.Severity))
		writeAttribute(&b, "title", m.Name+": "+m.Text)
		writeAttribute(&b, "href", m.link)
		writeAttribute(&b, "data-column", m.column)
		b.WriteString(">" + template.HTMLEscapeString(m.Name) + "</a>")
	}
	return template.HTML(b.String())
}

func newDiagram(
	f collector.MetricSet, s cluster.State, problems []cluster.Problem, guests []verdict.GuestCondition, load loads, faulty faultIndex,
) diagram {
	boxes := map[string]*box{}
	for _, n := range s.Nodes {
		boxes[n.Name] = nodeBox(s, n, problems, load, faulty)
	}
	boxOf := func(name string) *box {
		name = cmp.Or(name, "unknown host")
		if boxes[name] == nil {
			boxes[name] = &box{Name: name}
		}
		return boxes[name]
	}

	for _, g := range guests {
		if fault := faulty.cell(g.SID(), g.Condition); fault.Text != "" {
			g.Condition = verdict.Condition{Severity: fault.Severity, Text: g.Text + ", " + fault.Text}
		}
		b := boxOf(g.Node)
		b.Guests = append(b.Guests, guestMark(g))
	}
	for _, m := range verdict.MonitorConditions(s) {
		b := boxOf(m.Node)
		b.Ceph = append(b.Ceph, mark{Name: "mon." + m.Name, Condition: m.Condition})
	}
	for _, o := range osdsByID(s) {
		b := boxOf(o.Node)
		b.Ceph = append(b.Ceph, mark{Name: osdName(o), Condition: verdict.OSDCondition(s, o), link: "#osds", column: "OSD"})
	}

	d := diagram{
		Dense:         len(guests) > maxNamedGuests || len(boxes) > maxNamedNodes,
		CephUnknown:   cephIsUnknown(s),
		GuestsUnknown: s.Guests == nil,
	}
	for _, name := range slices.SortedFunc(maps.Keys(boxes), human.CompareNames) {
		d.Boxes = append(d.Boxes, boxes[name])
	}
	if d.Dense { // not all boxes fit on the screen, so those with a fault come first
		slices.SortStableFunc(d.Boxes, func(a, b *box) int { return a.Urgency() - b.Urgency() })
	}

	d.addLinks(f, s)
	d.addCephNetwork(s, problems, cluster.CephPublicNetwork, "Ceph network")
	d.addCephNetwork(s, problems, cluster.CephClusterNetwork, "Ceph cluster network")
	return d
}

func isMaster(s cluster.State, n cluster.Node) bool {
	return n.Online && s.HasQuorum() && s.HA != nil && s.HA.Master == n.Name
}

func nodeBox(s cluster.State, n cluster.Node, problems []cluster.Problem, load loads, faulty faultIndex) *box {
	b := &box{Name: n.Name, State: verdict.NodeCondition(s, n), IsNode: true, IsReader: n.Name == s.SourceNode}
	b.IsMaster = isMaster(s, n)
	b.CPU, b.Memory = load.ofNode(n.Name, b.State, faulty)
	b.Faults = faulty.cell(n.Name, b.State)
	b.Place = placeOfNode(s, n.Name, anyTab)
	b.HasPage = !b.IsReader && mayHavePage(s, n)
	b.IsLost = !n.Online
	b.Severity = cluster.Worst(b.State.Severity, b.Faults.Severity)
	for _, p := range problems {
		if p.Subject == n.Name && isFault(p.Severity) {
			b.Severity = cluster.Worst(b.Severity, p.Severity)
		}
	}
	return b
}
