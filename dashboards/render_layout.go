package dashboards

import (
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const gridColumns = 24

// A grid has the first free line of each column.
type grid [gridColumns]uint32

// place moves a panel to the highest free position, and there to the left.
func (g *grid) place(pos *dashboard.GridPos) {
	top := func(x uint32) uint32 { return slices.Max(g[x : x+pos.W]) }

	pos.X = 0
	for x := range gridColumns - pos.W + 1 {
		if top(x) < top(pos.X) {
			pos.X = x
		}
	}
	pos.Y = top(pos.X)

	for x := range pos.W {
		g[pos.X+x] = pos.Y + pos.H
	}
}

// layOut sets the positions of all rows and panels. The SDK's own layout cannot stack low panels beside a high one.
func layOut(panels []dashboard.PanelOrRowPanel) {
	var g grid
	for _, p := range panels {
		if p.RowPanel == nil {
			g.place(p.Panel.GridPos)
			continue
		}

		g.place(p.RowPanel.GridPos)
		opened := g
		for _, inner := range p.RowPanel.Panels {
			opened.place(inner.GridPos)
		}
	}
}
