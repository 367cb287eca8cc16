package statuspage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// isWarning reports whether a risk has an alert. The page shows it in the color of a warning, and other risks in grey.
func isWarning(risk cluster.Problem) bool { return risk.Runbook != "" && !risk.Accepted }

// A faultIndex has the problems and warnings by their subject, such as pve1 or ct:100. They color the tiles, boxes and cells of things that
// work, and whose state would be green.
type faultIndex map[string][]cluster.Problem

func newFaultIndex(found verdict.Health) faultIndex {
	all := faultIndex{}
	add := func(p cluster.Problem) {
		isForecast := p.Code == cluster.HAFailoverImpossible // its node works; the tile "Node loss" shows it
		if !isForecast && (p.Severity == cluster.Warning || p.Severity == cluster.Critical) {
			all[p.Subject] = append(all[p.Subject], p)
		}
	}

	for _, p := range found.Problems {
		add(p)
	}
	for _, p := range found.Risks {
		if !isWarning(p) {
			continue
		}
		add(p)
		if p.Code == cluster.GuestNotBackedUp { // it is one risk for all guests
			for _, g := range p.Guests {
				p.Subject = g.ID
				add(p)
			}
		}
	}
	return all
}

// severity returns the worst severity of the faults of a subject that have one of the codes, or "".
func (f faultIndex) severity(subject string, codes ...cluster.Code) (worst cluster.Severity) {
	for _, p := range f[subject] {
		if slices.Contains(codes, p.Code) {
			worst = cluster.Worst(worst, p.Severity)
		}
	}
	return worst
}

// cell names the faults of a node or guest as their alerts do. It is empty if the state shows a fault already.
func (f faultIndex) cell(subject string, state verdict.Condition) (c cell) {
	if state.Severity != cluster.OK {
		return c
	}

	var names []string
	for _, p := range f[subject] {
		c.Severity = cluster.Worst(c.Severity, p.Severity)
		names = append(names, string(p.Code))
	}
	slices.Sort(names)
	c.Text = strings.Join(slices.Compact(names), ", ")
	return c
}

// colorTiles gives each tile the color of the faults that its tab shows.
func (f faultIndex) colorTiles(tiles []verdict.Tile, s cluster.State, guests []verdict.GuestCondition) {
	var ofNodes, ofGuests []cell
	var ofHA, ofCeph cluster.Severity
	for _, n := range s.Nodes {
		ofNodes = append(ofNodes, f.cell(n.Name, verdict.NodeCondition(s, n)))
		ofHA = cluster.Worst(ofHA, f.severity(n.Name, cluster.HALRMDead))
	}
	for _, g := range guests {
		ofGuests = append(ofGuests, f.cell(g.SID(), g.Condition))
	}
	for subject := range f {
		ofCeph = cluster.Worst(ofCeph, f.severity(subject, cluster.CephPoolNearFull, cluster.CephKeysInsecure))
	}

	for i := range tiles {
		switch t := &tiles[i]; t.Kind {
		case verdict.NodesTile:
			countFaults(t, ofNodes)
		case verdict.GuestsTile:
			countFaults(t, ofGuests)
		case verdict.HATile:
			t.Severity = cluster.Worst(t.Severity, ofHA)
		case verdict.CephTile:
			t.Severity = cluster.Worst(t.Severity, ofCeph)
		}
	}
}

// countFaults adds the number of the cells with a fault to a tile.
func countFaults(t *verdict.Tile, cells []cell) {
	count := 0
	for _, c := range cells {
		if c.Text != "" {
			count++
			t.Severity = cluster.Worst(t.Severity, c.Severity)
		}
	}
	if count > 0 {
		t.Note = strings.TrimPrefix(fmt.Sprintf("%s, %d with a fault", t.Note, count), ", ")
	}
}
