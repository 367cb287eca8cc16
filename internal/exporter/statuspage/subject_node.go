package statuspage

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

func (j judged) nodeView(name string) *subjectView {
	isAbout := func(p cluster.Problem) bool { return p.Subject == name || p.Cause.Subject == name }
	n, isListed := j.state.Node(name)
	if !isListed {
		s := absentView(name, "nodes", len(j.state.Nodes) > 0)
		s.isAbout = isAbout
		return s
	}

	state := verdict.NodeCondition(j.state, n)
	s := &subjectView{Title: name, About: "node", Tab: "nodes", State: state, Place: placeOfNode(j.state, name, anyTab), isAbout: isAbout}
	if fault := j.faulty.cell(name, state); fault.Text != "" {
		s.State = verdict.Condition{Severity: fault.Severity, Text: state.Text + ", " + fault.Text}
	}
	if isMaster(j.state, n) {
		s.About += ", HA master"
	}
	if mayHavePage(j.state, n) && name != j.state.SourceNode {
		s.OwnPage = name
	}

	cpu, memory := j.load.ofNode(name, state, j.faulty)
	s.addFigure("CPU", cpu)
	s.addFigure("Memory", memory)
	if n.Online {
		root := rootCell(j.state, n)
		root.Severity = j.found.RootSeverity(name)
		s.addFigure("Root disk", root)

		swap := func(metric string) float64 { return j.facts.By(metric, "node")[name] }
		s.addFigure("Swap", fullnessCell(swap(metricname.NodeSwapUsedBytes), swap(metricname.NodeSwapSizeBytes)))
		s.addFigure("Up for", durationCell(float64(n.Uptime)))
	}

	s.addAlerts(j, func(a cluster.Alert) bool { return a.Node == name })
	s.addPanel(j.nodeStoragesPanel(name))
	s.addPanel(j.nodeLossPanel(name))

	guests := slices.DeleteFunc(slices.Clone(j.guests), func(g verdict.GuestCondition) bool { return g.Node != name })
	if len(guests) > 0 {
		t := guestTable(j.state, guests, j.facts.States(metricname.PVEHAState), j.load, j.faulty, j.latest)
		t.Columns = append(t.Columns, "Last backup")
		for i, g := range guests {
			t.Rows[i][slices.Index(t.Columns, "Node")] = cell{}
			t.Rows[i] = append(t.Rows[i], j.saved.lastGood(g))
		}
		t.IsPart = true
		s.Table = &shownTables(t)[0]
	}
	return s
}

func (j judged) nodeStoragesPanel(node string) panel {
	p := panel{Title: "Local storages"}
	for _, v := range verdict.StorageConditions(j.state) {
		if v.Node != node {
			continue
		}
		used := storageUsedCell(v)
		if seconds := storageFullIn(j.state, v, j.latest); seconds > 0 {
			used.Note += ", " + fullInText(seconds)
		}
		if used.Text == "" {
			used = condition(v.Condition)
		}
		p.add(storageCell(v), used)
	}
	return p
}

func (j judged) nodeLossPanel(node string) panel {
	answer, isKnown := j.answerFor(node)
	if !isKnown {
		return panel{}
	}

	p := lossPanel(node, answer)
	if answer.Ceph != nil {
		p.add(plain("Ceph"), plain(answer.Ceph.Availability()))
	}

	var results []string
	guests := map[string][]string{} // by result
	for _, g := range worstOutcomeFirst(answer.Guests) {
		result := answer.ResultOf(g)
		if guests[result] == nil {
			results = append(results, result)
		}
		guests[result] = append(guests[result], g.Guest.String())
	}
	for _, result := range results {
		list := plain(result)
		list.Folded = &folded{ID: "loss-" + strconv.Itoa(len(p.Facts)), Lines: []string{strings.Join(guests[result], ", ")}, IsOpen: len(answer.Guests) <= maxAffectedNames}
		n := len(guests[result])
		p.add(plain(human.Plural(n, "", "Each of ")+human.Count(n, "guest")), list) // the result is in the singular
	}
	return p
}
