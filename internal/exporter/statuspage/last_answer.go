package statuspage

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A lastAnswer is what the header shows of the past while no node answers. It has only faults: that something worked says nothing now.
type lastAnswer struct {
	cluster.LastAnswer
	When string

	isExportersFault bool // nothing suggests that a guest has stopped
}

// newLastAnswer returns nil while a node answers.
func newLastAnswer(s cluster.State) *lastAnswer {
	if s.LastAnswer == nil {
		return nil
	}
	at := s.LastAnswer.At
	return &lastAnswer{*s.LastAnswer, human.ExactClock(at, s.At) + ", " + ago(float64(at.Unix()), s.At).Text, s.AccessFault != ""}
}

// RunbookOf returns the path of the runbook of a problem.
func (lastAnswer) RunbookOf(p cluster.PastProblem) string {
	return runbookOf(cluster.Problem{Code: p.Code})
}

// pastCondition is the state of a guest while no node is read.
func (l lastAnswer) pastCondition(g cluster.LastSeen) verdict.Condition {
	switch {
	case !g.Ran:
		return verdict.Condition{Text: "was off"}
	case l.isExportersFault:
		return verdict.Condition{Severity: cluster.Unknown, Text: "was running"}
	}
	return verdict.Condition{Severity: cluster.Unknown, Text: "may be off"}
}

// guestTable lists the guests of the last answer.
func (l lastAnswer) guestTable(guests []cluster.LastSeen) table {
	t := table{Title: "Guests", Columns: []string{"Guest", "Node", "State"}, Filters: []string{"Node", "State"}, Unknown: true}
	t.Note = "Unknown: the exporter reads no node. These are the guests and their nodes at " + l.When + "."
	for _, g := range guests {
		name := number(g.Guest().String(), float64(g.VMID))
		name.Link = lastSeenLink(g)
		t.Rows = append(t.Rows, []cell{name, nodeCell(g.Node), condition(l.pastCondition(g))})
	}
	return t
}

func lastSeenLink(g cluster.LastSeen) string {
	return guestLink(pve.GuestID{Kind: g.Kind, VMID: g.VMID})
}

// diagram has the nodes of the last answer, and their guests.
func (l lastAnswer) diagram(guests []cluster.LastSeen) diagram {
	names := slices.Clone(l.Nodes)
	onNode := map[string]marks{}
	for _, g := range guests {
		if !slices.Contains(names, g.Node) {
			names = append(names, g.Node)
		}
		onNode[g.Node] = append(onNode[g.Node], mark{Name: g.Guest().String(), Condition: l.pastCondition(g), link: lastSeenLink(g)})
	}

	d := diagram{Dense: len(guests) > maxNamedGuests || len(names) > maxNamedNodes}
	state := verdict.Condition{Severity: cluster.Unknown, Text: "unknown"}
	for _, name := range slices.SortedFunc(slices.Values(names), human.CompareNames) {
		d.Boxes = append(d.Boxes, &box{Name: name, State: state, Severity: state.Severity, IsNode: true, Guests: onNode[name]})
	}
	return d
}
