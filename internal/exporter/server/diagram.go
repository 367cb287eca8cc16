package server

import (
	"cmp"
	"html/template"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
)

// A diagram is the picture of the cluster: a box for each node, and a line for each corosync link and each network of Ceph.
type diagram struct {
	Boxes         []*box
	Dense         bool // guests and OSDs are squares without names
	Lines         int  // number of links of each box
	CephUnknown   bool
	GuestsUnknown bool
}

// Limits of a diagram with names.
const (
	maxNamedGuests = 60
	maxNamedNodes  = 6
)

// A box is a node, or a machine with daemons of Ceph that is no node.
type box struct {
	Name        string
	State       cluster.Condition
	Severity    cluster.Severity // of the frame: the worst of the state and of the node's problems
	Place       place
	HasPage     bool
	IsLost      bool // the problems name its guests and daemons, so they are squares
	IsNode      bool
	IsReader    bool
	IsMaster    bool // of HA
	Links       []link
	CPU, Memory cell
	Guests      marks
	Ceph        marks
}

// Urgency is that of the worst fault in the box.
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
	cluster.Condition
	table, column string // in which the name has a row; "" for none
}

type marks []mark

// HTML returns the marks. As in table.Body, a template would be too slow.
func (all marks) HTML() template.HTML {
	var b strings.Builder
	for _, m := range all {
		b.WriteString("<a")
		writeAttribute(&b, "class", string(m.Severity))
		writeAttribute(&b, "title", m.Name+": "+m.Text)
		writeAttribute(&b, "href", m.table)
		writeAttribute(&b, "data-column", m.column)
		b.WriteString(">" + template.HTMLEscapeString(m.Name) + "</a>")
	}
	return template.HTML(b.String())
}

func newDiagram(f collector.Facts, s cluster.State, problems []cluster.Problem, guests []cluster.GuestCondition, load loads) diagram {
	boxes := map[string]*box{}
	for _, n := range s.Nodes {
		boxes[n.Name] = nodeBox(s, n, problems, load)
	}
	boxOf := func(name string) *box {
		name = cmp.Or(name, "unknown host")
		if boxes[name] == nil {
			boxes[name] = &box{Name: name}
		}
		return boxes[name]
	}

	for _, g := range guests {
		b := boxOf(g.Node)
		b.Guests = append(b.Guests, mark{Name: g.Guest.String(), Condition: g.Condition, table: "#guests", column: "Guest"})
	}
	for _, m := range s.MonitorConditions() {
		b := boxOf(m.Node)
		b.Ceph = append(b.Ceph, mark{Name: "mon." + m.Name, Condition: m.Condition})
	}
	for _, o := range osdsByID(s) {
		b := boxOf(o.Node)
		b.Ceph = append(b.Ceph, mark{Name: osdName(o), Condition: s.OSDCondition(o), table: "#osds", column: "OSD"})
	}

	d := diagram{
		Dense:         len(guests) > maxNamedGuests || len(boxes) > maxNamedNodes,
		CephUnknown:   cephIsUnknown(s),
		GuestsUnknown: s.Guests == nil,
	}
	for _, name := range slices.SortedFunc(maps.Keys(boxes), compareNames) {
		d.Boxes = append(d.Boxes, boxes[name])
	}
	if d.Dense { // not all boxes fit on a screen
		slices.SortStableFunc(d.Boxes, func(a, b *box) int { return a.Urgency() - b.Urgency() })
	}

	d.addLinks(f, s)
	d.addCephNetwork(s, problems, cluster.CephPublicNetwork, "Ceph network")
	d.addCephNetwork(s, problems, cluster.CephClusterNetwork, "Ceph cluster network")
	return d
}

func nodeBox(s cluster.State, n cluster.Node, problems []cluster.Problem, load loads) *box {
	b := &box{Name: n.Name, State: s.NodeCondition(n), IsNode: true, IsReader: n.Name == s.Reader}
	b.IsMaster = n.Online && s.HasQuorum() && s.HA != nil && s.HA.Master == n.Name
	b.CPU, b.Memory = load.ofNode(n.Name, b.State)
	b.Place = placeOfNode(s, n.Name, anyTab)
	b.HasPage = !b.IsReader && mayHavePage(s, n)
	b.IsLost = !n.Online
	b.Severity = b.State.Severity
	for _, p := range problems {
		if p.Subject == n.Name && isFault(p.Severity) {
			b.Severity = cluster.Worst(b.Severity, p.Severity)
		}
	}
	return b
}
