package dashboards

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	tablepanel "github.com/grafana/grafana-foundation-sdk/go/table"
)

const clusterColumn = "Cluster"

// A property overrides one setting for some fields of a panel.
type property = dashboard.DynamicConfigValue

// The SDK has no types for the options of transformations, and none for the links of a cell.
type (
	matrixOptions struct {
		Row    string `json:"rowField"`
		Column string `json:"columnField"`
		Value  string `json:"valueField"`
	}
	organizeOptions struct {
		Order  map[string]int    `json:"indexByName"`
		Titles map[string]string `json:"renameByName"`
		Hidden map[string]bool   `json:"excludeByName"`
	}
	cellLink struct {
		Title string `json:"title"`
		URL   string `json:"url"`
	}
)

func (p Panel) renderTable() cog.Builder[dashboard.Panel] {
	b := newPanel(tablepanel.NewPanelBuilder(), p).
		Links(p.links()).
		Thresholds(p.thresholds()).
		ShowHeader(true).
		CellHeight(common.TableCellHeightSm)
	if p.order != nil {
		b.SortBy(p.sortColumns())
	}
	if p.Matrix {
		return p.renderMatrix(b)
	}

	// Merge the results of all queries into one table, with a row for each combination of values of the keys.
	b.WithTransformation(dashboard.DataTransformerConfig{Id: "merge", Options: struct{}{}})
	b.WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: p.organizeColumns()})

	for _, k := range append(slices.Clone(p.Keys), Key{Label: "cluster", Title: clusterColumn}) {
		if k.Title != "" {
			b.OverrideByName(k.Title, append(k.properties(), p.keyWidth(k)))
		}
	}
	if p.allClears != nil {
		k := p.allClearKey()
		b.OverrideByName(k.Title, append(k.properties(), p.keyWidth(k)))
	}
	for _, c := range p.Columns {
		if c.Title != "" {
			b.OverrideByName(c.Title, append(c.properties(), p.columnWidth(c)))
		}
	}
	return b
}

func (p Panel) sortColumns() []cog.Builder[common.TableSortByFieldState] {
	var all []cog.Builder[common.TableSortByFieldState]
	for _, s := range p.order {
		all = append(all, common.NewTableSortByFieldStateBuilder().DisplayName(s.column).Desc(s.isDescending))
	}
	return all
}

// renderMatrix returns a table with a row for each value of the first key, and a column for each value of the second key.
func (p Panel) renderMatrix(b *tablepanel.PanelBuilder) cog.Builder[dashboard.Panel] {
	options := matrixOptions{Row: p.Keys[0].Label, Column: p.Keys[1].Label, Value: "Value"}
	return b.Mappings(wordMap(p.Columns[0].Words)).
		WithTransformation(dashboard.DataTransformerConfig{Id: "groupingToMatrix", Options: options}).
		OverrideByFieldType("number", []property{colouredCell(), p.keyWidth(p.Keys[1])}).
		OverrideByName(options.Row+`\`+options.Column, []property{{Id: "displayName", Value: p.Keys[0].Title}, p.keyWidth(p.Keys[0])})
}

// organizeColumns orders and names the columns, and hides those without a title.
func (p Panel) organizeColumns() organizeOptions {
	o := organizeOptions{
		Order:  map[string]int{},
		Titles: map[string]string{},
		Hidden: map[string]bool{"Time": true, "__name__": true}, // VictoriaMetrics often keeps __name__ in a result
	}
	if p.allClears != nil {
		o.add(p.allClearKey().Label, p.allClearKey().Title)
	}
	addValues := func(i int) {
		o.add("Value #"+refID(i), p.Columns[i].Title)
		if len(p.Columns) == 1 {
			o.add("Value", p.Columns[i].Title) // with a single query, Grafana omits "#A" from the name
		}
	}

	// A phone shows about three columns. So a state with colours follows the first two keys.
	leading := slices.DeleteFunc(slices.Clone(p.Keys), func(k Key) bool { return k.isLast })
	first := len(leading)
	if state := p.Columns[0]; state.Words != nil && !state.Plain {
		first = min(first, 2)
	}
	for _, k := range leading[:first] {
		o.add(k.Label, k.Title)
	}
	addValues(0)
	for _, k := range leading[first:] {
		o.add(k.Label, k.Title)
	}
	for i := 1; i < len(p.Columns); i++ {
		addValues(i)
	}
	for _, k := range p.Keys {
		if k.isLast {
			o.add(k.Label, k.Title)
		}
	}
	o.add("cluster", clusterColumn)
	return o
}

// add appends a column that shows a field of the result. If the title is empty, it hides the field.
func (o organizeOptions) add(field, title string) {
	if title == "" {
		o.Hidden[field] = true
		return
	}
	position := len(o.Order)
	o.Order[field] = position
	o.Titles[field] = title
}

func (k Key) properties() []property {
	all := []property{emptyCell()}
	if !k.isClosed() {
		// A label can be longer than its column. With the option inspect, a click on the cell shows the whole text.
		showsLabel := k.Texts == nil
		all = append(all, property{Id: "custom.inspect", Value: showsLabel})
	}

	if k.Runbook {
		all = append(all, onClick("Runbook of ${__value.raw}", runbookURL+"${__value.raw}.md"))
	}
	if k.Link != "" {
		all = append(all, onClick("More about ${__value.raw}", fmt.Sprintf("/d/%s?var-%s=${__value.raw}&%s", k.Link, k.Label, keepContext)))
	}

	results := map[string]dashboard.ValueMappingResult{}
	if k.Texts != nil {
		for value, text := range k.Texts() {
			results[value] = dashboard.ValueMappingResult{Text: new(text)}
		}
	}
	for value, colour := range k.Colours {
		results[value] = dashboard.ValueMappingResult{Text: cmp.Or(results[value].Text, new(value)), Color: new(colour)}
	}
	if k.Colours != nil {
		all = append(all, colouredCell(), noColour())
	}
	if len(results) > 0 {
		all = append(all, property{Id: "mappings", Value: valueMap(results)})
	}

	if k.words != nil {
		all = append(all, property{Id: "mappings", Value: wordMap(k.words)}, colouredText())
	}
	if k.guest {
		all = append(all, property{Id: "mappings", Value: k.guestMappings()})
	}
	return all
}

// guestMappings show the ID of a guest as vm:100 or ct:101, like all other output of Quorate. The label vmid contains only the number of a
// VM; other labels contain qemu/100 or lxc/101.
func (k Key) guestMappings() []dashboard.ValueMapping {
	if k.Label == "vmid" {
		return []dashboard.ValueMapping{regexMap(`(\d+)`, "vm:$1")}
	}
	return []dashboard.ValueMapping{regexMap(`qemu/(\d+)`, "vm:$1"), regexMap(`lxc/(\d+)`, "ct:$1")}
}

func regexMap(pattern, text string) dashboard.ValueMapping {
	options := dashboard.DashboardRegexMapOptions{Pattern: pattern, Result: dashboard.ValueMappingResult{Text: new(text)}}
	return dashboard.ValueMapping{RegexMap: &dashboard.RegexMap{Type: dashboard.MappingTypeRegexToText, Options: options}}
}

func (c Column) properties() []property {
	all := []property{{Id: "unit", Value: cmp.Or(c.Unit, "none")}, emptyCell()}
	if len(c.Words) > 0 {
		cell := colouredCell()
		if c.Plain {
			cell = colouredText()
		} else {
			all = append(all, noColour())
		}
		all = append(all, property{Id: "mappings", Value: wordMap(c.Words)}, cell)
	}

	// A bar is green only below the threshold of an alert. Without one, its colour is no judgement.
	switch {
	case c.Bar && len(c.Steps) > 0:
		notGreen := []dashboard.ValueMapping{noValueMapping("-")} // an empty cell would get the colour of the lowest values
		all = append(all, cellThresholds(green, c.Steps), property{Id: "mappings", Value: append(wordMap(c.Words), notGreen...)})
	case c.Bar:
		all = append(all, fixedColour(cmp.Or(c.colour, cpu)))
	case len(c.Steps) > 0:
		all = append(all, cellThresholds(grey, c.Steps), colouredText())
	}

	if c.whole || c.Bar {
		all = append(all, property{Id: "decimals", Value: 0})
	}
	if c.Bar {
		all = append(all, property{Id: "min", Value: 0}, property{Id: "max", Value: 1}, barCell())
	}
	return all
}

func cellThresholds(base string, steps []Step) property {
	return property{Id: "thresholds", Value: dashboard.ThresholdsConfig{Mode: dashboard.ThresholdsModeAbsolute, Steps: thresholdSteps(base, steps)}}
}

// emptyCell shows "-" in a cell without a value. Otherwise Grafana would fill the cell with Panel.None, the text that is meant for an empty
// table.
func emptyCell() property { return property{Id: "noValue", Value: "-"} }

func onClick(title, url string) property {
	return property{Id: "links", Value: []cellLink{{Title: title, URL: url}}}
}

func colouredCell() property {
	return property{Id: "custom.cellOptions", Value: common.TableColoredBackgroundCellOptions{
		Type: common.TableCellDisplayModeColorBackground,
		Mode: new(common.TableCellBackgroundDisplayModeBasic),
	}}
}

func colouredText() property {
	return property{Id: "custom.cellOptions", Value: common.NewTableColorTextCellOptions()}
}

// barCell uses the mode gradient, which fills a bar of one colour fully. The mode basic draws it pale.
func barCell() property {
	return property{Id: "custom.cellOptions", Value: common.TableBarGaugeCellOptions{
		Type:             common.TableCellDisplayModeGauge,
		Mode:             new(common.BarGaugeDisplayModeGradient),
		ValueDisplayMode: new(common.BarGaugeValueModeText),
	}}
}

// noColour leaves the background of a value without a mapping as it is.
func noColour() property { return fixedColour(transparent) }

func fixedColour(colour string) property {
	return property{Id: "color", Value: dashboard.FieldColor{Mode: dashboard.FieldColorModeIdFixed, FixedColor: new(colour)}}
}
