package server

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
)

// A diagram is the picture of the cluster: a box for each node, and a line for each corosync link.
type diagram struct {
	Boxes         []*box
	Dense         bool // guests and OSDs are squares without names
	HasLinks      bool
	CephUnknown   bool
	GuestsUnknown bool
}

// Limits of a diagram with names.
const (
	namedGuests = 60
	namedNodes  = 6
)

// A box is a node, or a machine with daemons of Ceph that is no node.
type box struct {
	Name        string
	State       cluster.Condition
	Severity    cluster.Severity // of the frame: the worst of the state and of the node's problems
	Problems    []cluster.Problem
	IsNode      bool
	IsReader    bool
	IsMaster    bool // of HA
	Links       []link
	CPU, Memory cell
	Guests      marks
	Ceph        marks
}

// urgency is that of the worst fault in the box.
func (b *box) urgency() int {
	worst := urgency(b.Severity)
	for _, m := range slices.Concat(b.Guests, b.Ceph) {
		worst = min(worst, urgency(m.Severity))
	}
	return worst
}

// A link is the end of a corosync link at a node.
type link struct {
	Number string
	cluster.Condition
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

// Faults describes the marks with a fault, one line for each state.
func (all marks) Faults() (lines []cluster.Line) {
	const few = 3
	names := map[cluster.Condition][]string{}
	for _, m := range all {
		if isFault(m.Severity) {
			names[m.Condition] = append(names[m.Condition], m.Name)
		}
	}
	for c, of := range names {
		line := cluster.Line{Severity: c.Severity, Name: strings.Join(of[:min(len(of), few)], ", "), Text: c.Text}
		if len(of) > few {
			line.Name += fmt.Sprintf(" and %d more", len(of)-few)
		}
		lines = append(lines, line)
	}
	slices.SortFunc(lines, func(a, b cluster.Line) int {
		return cmp.Or(urgency(a.Severity)-urgency(b.Severity), cmp.Compare(a.Text, b.Text))
	})
	return lines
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
	d := diagram{Dense: len(guests) > namedGuests || len(boxes) > namedNodes, CephUnknown: cephIsUnknown(s), GuestsUnknown: s.Guests == nil}
	for _, name := range slices.SortedFunc(maps.Keys(boxes), compareNames) {
		d.Boxes = append(d.Boxes, boxes[name])
	}
	if d.Dense { // not all boxes fit on a screen
		slices.SortStableFunc(d.Boxes, func(a, b *box) int { return a.urgency() - b.urgency() })
	}
	d.addLinks(f, s)
	return d
}

func nodeBox(s cluster.State, n cluster.Node, problems []cluster.Problem, load loads) *box {
	b := &box{Name: n.Name, State: s.NodeCondition(n), IsNode: true, IsReader: n.Name == s.Reader}
	b.IsMaster = n.Online && s.HasQuorum() && s.HA != nil && s.HA.Master == n.Name
	b.CPU, b.Memory = load.ofNode(n.Name, b.State)
	b.Severity = b.State.Severity
	for _, p := range problems {
		if p.Subject != n.Name || !isFault(p.Severity) {
			continue
		}
		b.Severity = cluster.Worst(b.Severity, p.Severity)
		if !isFault(b.State.Severity) { // else the state is the explanation
			b.Problems = append(b.Problems, p)
		}
	}
	return b
}

// addLinks gives each node an end of each link. Corosync reports only the links from this node to its peers.
func (d *diagram) addLinks(f collector.Facts, s cluster.State) {
	read := map[cluster.Link]bool{}
	numbers := map[string]bool{}
	for l := range f.Each("corosync_link_connected") {
		read[cluster.Link{Peer: l.Label("peer"), Number: l.Label("link")}] = true
		numbers[l.Label("link")] = true
	}
	d.HasLinks = len(numbers) > 0
	for _, number := range slices.Sorted(maps.Keys(numbers)) {
		for _, b := range d.Boxes {
			end := link{Number: number}
			switch l := (cluster.Link{Peer: b.Name, Number: number}); {
			case read[l]:
				end.Condition = s.LinkCondition(l)
			case b.IsNode && !b.IsReader:
				end.Condition = cluster.Condition{Severity: cluster.Unknown, Text: "unknown"}
			}
			b.Links = append(b.Links, end)
		}
	}
}
