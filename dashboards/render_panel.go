package dashboards

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/cog/variants"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
)

func (p Panel) render() cog.Builder[dashboard.Panel] {
	switch p.Kind {
	case Tile:
		return p.renderTile()
	case Timeline:
		return p.renderTimeline()
	case Table:
		return p.renderTable()
	case Graph:
		return p.renderGraph()
	}
	// Any other panel type of Grafana gets its default options.
	return newPanel(dashboard.NewPanelBuilder(), p).Type(string(p.Kind)).Links(p.links()).Thresholds(p.thresholds())
}

// panelBuilder has the methods that the SDK's builders of all panel types have.
type panelBuilder[B any] interface {
	Title(string) B
	Description(string) B
	Datasource(common.DataSourceRef) B
	Targets([]cog.Builder[variants.Dataquery]) B
	Span(uint32) B
	Height(uint32) B
	Unit(string) B
	NoValue(string) B
	Decimals(float64) B
	MaxDataPoints(float64) B
	WithTransformation(dashboard.DataTransformerConfig) B
}

// newPanel sets the options that all panel types have.
func newPanel[B panelBuilder[B]](b B, p Panel) B {
	// The SDK refuses a size of 0.
	const (
		defaultWidth  = 12
		defaultHeight = 9
	)
	if p.maxPoints > 0 {
		b.MaxDataPoints(float64(p.maxPoints))
	}
	if p.decimals > 0 {
		b.Decimals(float64(p.decimals))
	}
	if len(p.Queries) > 0 && p.Queries[0].Legend == guestLegend {
		for _, rename := range guestRenames() {
			b.WithTransformation(dashboard.DataTransformerConfig{Id: "renameByRegex", Options: rename})
		}
	}

	return b.Title(p.Title).
		Description(p.About).
		Datasource(dataSource()).
		Targets(p.targets()).
		Span(uint32(cmp.Or(p.Width, defaultWidth))).
		Height(uint32(cmp.Or(p.Height, defaultHeight))).
		Unit(p.Unit).
		NoValue(p.None)
}

func (p Panel) renderTile() cog.Builder[dashboard.Panel] {
	colour := common.BigValueColorModeBackground
	if !p.hasColours() {
		colour = common.BigValueColorModeNone
	}
	text := common.BigValueTextModeValue
	switch {
	case p.Name:
		text = common.BigValueTextModeName
	case len(p.Queries) > 0 && p.Queries[0].Legend == noteLegend:
		text = common.BigValueTextModeValueAndName
	}

	b := newPanel(stat.NewPanelBuilder(), p).
		DataLinks(p.links()). // Links would add an icon that takes space from the title
		Thresholds(p.thresholds()).
		Mappings(append(wordMap(p.Words), noValueMapping(p.None))).
		ColorMode(colour).
		TextMode(text).
		GraphMode(common.BigValueGraphModeNone).
		JustifyMode(common.BigValueJustifyModeCenter).
		ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"lastNotNull"}))
	if p.hasTotal {
		b.Orientation(common.VizOrientationVertical) // side by side
		b.OverrideByQuery(refID(1), []property{{Id: "unit", Value: "prefix:of "}, noColour()})
	}
	return b
}

// renderTimeline returns a timeline that gets its colours from the panel's Words. It sets no thresholds, because Grafana would then merge
// the values by threshold and ignore their texts.
func (p Panel) renderTimeline() cog.Builder[dashboard.Panel] {
	return newPanel(statetimeline.NewPanelBuilder(), p).
		WithTransformation(dropEmptyFrames()).
		Links(p.links()).
		Mappings(wordMap(p.Words)).
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdFixed).FixedColor(grey)).
		FillOpacity(80).
		LineWidth(0).
		RowHeight(0.85).
		ShowValue(common.VisibilityModeNever).
		MergeValues(true).
		PerPage(0).
		Legend(legendBelow()).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeSingle).Sort(common.SortOrderNone))
}

// fieldFilterOptions are the options of Grafana's transformation filterFieldsByName.
type fieldFilterOptions struct {
	Include fieldPattern `json:"include"`
}

type fieldPattern struct {
	Pattern string `json:"pattern"`
}

// dropEmptyFrames returns a transformation that keeps all fields. For an empty result, Grafana's data source returns a frame without
// fields. With that frame, a timeline shows "Data does not have a time field" in place of Panel.None.
func dropEmptyFrames() dashboard.DataTransformerConfig {
	return dashboard.DataTransformerConfig{Id: "filterFieldsByName", Options: fieldFilterOptions{Include: fieldPattern{"/.*/"}}}
}

// targets returns the panel's queries for Grafana. A legend that contains a label gets the cluster's name if several clusters are shown.
func (p Panel) targets() []cog.Builder[variants.Dataquery] {
	var all []cog.Builder[variants.Dataquery]
	for i, q := range p.Queries {
		legend := strings.ReplaceAll(q.Legend, "{{cluster}}", "$"+clusterSuffix)
		if strings.Contains(legend, "{{") {
			legend += " $" + clusterSuffix
		}
		b := prometheus.NewDataqueryBuilder().Datasource(dataSource()).RefId(refID(i)).Expr(Resolve(q.Expr)).LegendFormat(legend)
		switch p.Kind {
		case Tile:
			b.Instant()
		case Table:
			b.Instant().Format(prometheus.PromQueryFormatTable)
		default:
			b.Range()
		}
		all = append(all, b)
	}
	return all
}

// refID returns Grafana's name for the query with this index: A, B and so on.
func refID(index int) string { return string(rune('A' + index)) }

// links returns links to the dashboard with the details and to the runbooks.
func (p Panel) links() []cog.Builder[dashboard.DashboardLink] {
	var all []cog.Builder[dashboard.DashboardLink]
	if p.Detail != "" {
		all = append(all, linkTo("More", "/d/"+p.Detail+"?"+keepContext))
	}
	for _, alert := range p.alerts() {
		all = append(all, linkTo("Runbook: "+alert, runbookURL+alert+".md"))
	}
	return all
}

func legendBelow() *common.VizLegendOptionsBuilder {
	return common.NewVizLegendOptionsBuilder().
		ShowLegend(true).
		DisplayMode(common.LegendDisplayModeList).
		Placement(common.LegendPlacementBottom)
}

// thresholds returns the panel's steps. Values below the first step are green, and all values of a panel without steps are grey.
func (p Panel) thresholds() cog.Builder[dashboard.ThresholdsConfig] {
	base := green
	if len(p.Steps) == 0 {
		base = grey
	}
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).Steps(thresholdSteps(base, p.Steps))
}

func thresholdSteps(base string, steps []Step) []dashboard.Threshold {
	all := []dashboard.Threshold{{Color: base}}
	for _, s := range steps {
		all = append(all, dashboard.Threshold{Value: new(s.From), Color: s.Colour})
	}
	return all
}

// valueMap returns a mapping that replaces each of the listed values by its text and colour.
func valueMap(results map[string]dashboard.ValueMappingResult) []dashboard.ValueMapping {
	return []dashboard.ValueMapping{{ValueMap: &dashboard.ValueMap{Type: dashboard.MappingTypeValueToText, Options: results}}}
}

func wordMap(words []Word) []dashboard.ValueMapping {
	if len(words) == 0 {
		return nil
	}
	results := map[string]dashboard.ValueMappingResult{}
	for i, w := range words {
		results[strconv.Itoa(w.Value)] = dashboard.ValueMappingResult{Text: new(w.Text), Color: new(w.Colour), Index: new(int32(i))}
	}
	return valueMap(results)
}

// noValueMapping returns the text and the colour of a tile without a value. The text "unknown" is purple. Other texts are grey, because
// they stand for something that the cluster may not use, such as Ceph.
func noValueMapping(text string) dashboard.ValueMapping {
	const afterAllWords = 99 // the position of this mapping among those of the tile
	colour := grey
	if text == "unknown" {
		colour = purple
	}
	return dashboard.ValueMapping{SpecialValueMap: &dashboard.SpecialValueMap{
		Type: dashboard.MappingTypeSpecialValue,
		Options: dashboard.DashboardSpecialValueMapOptions{
			Match:  dashboard.SpecialValueMatchNullAndNan,
			Result: dashboard.ValueMappingResult{Text: new(text), Color: new(colour), Index: new(int32(afterAllWords))},
		},
	}}
}
