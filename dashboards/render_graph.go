package dashboards

import (
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

func (p Panel) renderGraph() cog.Builder[dashboard.Panel] {
	// Use the palette that assigns colours by the position of a series. The palette that assigns them by name gives all lines the same
	// colour before Grafana 11.2.
	b := newPanel(timeseries.NewPanelBuilder(), p).
		Links(p.links()).
		Thresholds(p.thresholds()).
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdPaletteClassic)).
		AxisSoftMax(softMax(p.Unit)).
		LineWidth(2).
		FillOpacity(0). // no fill, because overlapping areas would mix their colours
		ShowPoints(common.VisibilityModeNever).
		Legend(p.legend()).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeMulti).Sort(common.SortOrderDescending))

	if p.signed {
		b.AxisSoftMin(0)
	} else {
		b.Min(0)
	}
	if len(p.Steps) > 0 {
		b.ThresholdsStyle(common.NewGraphThresholdsStyleConfigBuilder().Mode(common.GraphThresholdsStyleModeDashed))
	}
	if p.Stacked {
		b.Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal).Group("A")).FillOpacity(40)
	}
	if p.Points {
		b.DrawStyle(common.GraphDrawStylePoints).ShowPoints(common.VisibilityModeAlways).PointSize(7)
	}
	if p.Bars {
		b.DrawStyle(common.GraphDrawStyleBars).FillOpacity(80).Decimals(0)
	}

	for i, q := range p.Queries {
		var own []property
		if q.Colour != "" {
			own = append(own, fixedColour(q.Colour))
		}
		if p.hidesZeros && i > 0 {
			own = append(own, property{Id: "custom.lineWidth", Value: 0}, property{Id: "custom.fillOpacity", Value: 100})
		}

		if own != nil {
			b.OverrideByQuery(refID(i), own)
		}
	}
	return b
}

// softMax returns the value that the Y axis reaches at least, for a unit. Without it, Grafana would draw a line of zeros on an axis up to
// 100, which is 10,000 % for a ratio.
func softMax(unit string) float64 {
	switch unit {
	case "percentunit":
		return 0.05
	case "s":
		return 0.001
	case "bytes", "Bps":
		return 1000
	}
	return 1
}

// legend returns the legend of a graph. If each query has a fixed colour, there are few series, and they are listed below the graph.
// Otherwise the legend is a table beside the graph, with the highest maximum first. The tooltip shows all series.
func (p Panel) legend() cog.Builder[common.VizLegendOptions] {
	mayHaveManySeries := slices.ContainsFunc(p.Queries, func(q Query) bool { return q.Colour == "" })
	if !mayHaveManySeries {
		return legendBelow()
	}
	return common.NewVizLegendOptionsBuilder().
		ShowLegend(true).
		DisplayMode(common.LegendDisplayModeTable).
		Placement(common.LegendPlacementRight).
		Width(225).
		Calcs([]string{"max"}).
		SortBy("Max").
		SortDesc(true)
}
