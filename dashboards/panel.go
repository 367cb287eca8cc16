package dashboards

import "slices"

// Each constructor sets the defaults for one kind of panel. The methods of Panel return a copy with one setting changed.

// Limits for the steps of a panel.
const (
	timelinePoints = 240 // so that a single step is wide enough to be seen
	fewPoints      = 100 // for a query with many series, because a pager limits the samples of a query
	guestPoints    = 60  // for a query that reads all guests in each step
)

// Heights in lines of Grafana's grid, whose panels cannot grow with their content.
const (
	fiveRows   = 7  // of a table
	twentyBars = 10 // of a timeline with a bar for each node
)

// noteLegend makes a tile show the label note beside its value.
const noteLegend = "{{note}}"

// tileRow returns a row that is repeated for each cluster. So a healthy cluster cannot hide one that has no data.
func tileRow(title string, tiles ...Panel) Row {
	return Row{Title: title, Panels: tiles, perCluster: true}
}

// sized gives the same size to all the tiles.
func sized(width, height int, tiles ...Panel) []Panel {
	for i := range tiles {
		tiles[i] = tiles[i].size(width, height)
	}
	return tiles
}

// tile returns a panel that shows the current value of expr as a number or a word. expr must have one series for a cluster.
func tile(title, about, expr string) Panel {
	return Panel{
		Kind: Tile, Title: title, About: about, Queries: []Query{{Expr: expr}},
		Unit: "none", None: "unknown", Width: 4, Height: 4,
	}
}

// timeline returns a panel with a bar for each series of expr. The words give the bars their colours.
func timeline(title, about, expr, legend string, words ...Word) Panel {
	return Panel{
		Kind: Timeline, Title: title, About: about, Queries: []Query{{Expr: expr, Legend: legend}},
		Unit: "none", None: "no data", Width: 12, Height: 7, Words: words, maxPoints: timelinePoints,
	}
}

// graph returns a panel with a line for each series of the queries.
func graph(title, about, unit string, queries ...Query) Panel {
	return Panel{
		Kind: Graph, Title: title, About: about, Queries: queries,
		Unit: unit, None: "no data", Width: 12, Height: 8,
	}
}

// line returns a query for a graph. Grafana chooses the colours of its series.
func line(expr, legend string) Query { return Query{Expr: expr, Legend: legend} }

// coloured returns a query for a graph with a fixed colour, so that the colour means the same on every page.
func coloured(colour, expr, legend string) Query {
	return Query{Expr: expr, Legend: legend, Colour: colour}
}

// table returns a panel with a row for each combination of values of the keys. Grafana merges the results of the columns' queries by their
// labels, which are the keys and cluster.
func table(title, about string, keys []Key, columns ...Column) Panel {
	p := Panel{
		Kind: Table, Title: title, About: about, Unit: "none", None: "none reported", Width: 24, Height: 8,
		Keys: keys, Columns: columns,
	}
	for _, c := range columns {
		p.Queries = append(p.Queries, Query{Expr: c.Expr})
	}
	return p
}

func (p Panel) unit(u string) Panel             { p.Unit = u; return p }
func (p Panel) none(text string) Panel          { p.None = text; return p }
func (p Panel) size(width, height int) Panel    { p.Width, p.Height = width, height; return p }
func (p Panel) words(w ...Word) Panel           { p.Words = w; return p }
func (p Panel) steps(s ...Step) Panel           { p.Steps = s; return p }
func (p Panel) runbooks(alerts ...string) Panel { p.Runbooks = alerts; return p }
func (p Panel) detail(uid string) Panel         { p.Detail = uid; return p }
func (p Panel) shows(w When) Panel              { p.Shows = w; return p }
func (p Panel) points() Panel                   { p.Points = true; return p }
func (p Panel) atMostPoints(n int) Panel        { p.maxPoints = n; return p }
func (p Panel) withNegativeValues() Panel       { p.signed = true; return p }
func (p Panel) withDecimals(n int) Panel        { p.decimals = n; return p }
func (p Panel) withoutZeroLines() Panel         { p.hidesZeros = true; return p }
func (p Panel) matrix() Panel                   { p.Matrix = true; return p }

// bars makes a graph show numbers of events. The bars of one step are stacked, so that none covers another.
func (p Panel) bars() Panel {
	p.Bars = true
	p.Stacked = true
	return p.atMostPoints(timelinePoints)
}

// ascending sorts a table by the column with this title, the lowest value first. A further call orders the rows that are equal so far.
func (p Panel) ascending(column string) Panel {
	p.order = append(slices.Clone(p.order), sorting{column: column})
	return p
}

// descending is ascending with the highest value first.
func (p Panel) descending(column string) Panel {
	p.order = append(slices.Clone(p.order), sorting{column: column, isDescending: true})
	return p
}

func (p Panel) isSortedBy(column string) bool {
	return slices.ContainsFunc(p.order, func(s sorting) bool { return s.column == column })
}

// name makes a tile show the legend of its series instead of the value.
func (p Panel) name(legend string) Panel {
	p.Queries[0].Legend = legend
	p.Name = true
	return p
}

// of adds a total to a tile, as in "2 of 6". The total must have no value while the tile has none.
func (p Panel) of(total string) Panel {
	p.Queries = append(p.Queries, Query{Expr: total, Legend: "of"})
	p.hasTotal = true
	return p
}

// hasColours reports whether some value of a tile is good or bad.
func (p Panel) hasColours() bool {
	return len(p.Steps) > 0 || slices.ContainsFunc(p.Words, func(w Word) bool { return w.Colour != transparent })
}

// fromOne returns the threshold for a count of faults whose alert fires at the first fault.
func fromOne(colour, alert string) Step { return Step{From: 1, Colour: colour, Alert: alert} }

// from returns a threshold: value and all higher values get the colour.
func from(value float64, colour, alert string) Step {
	return Step{From: value, Colour: colour, Alert: alert}
}

// alerts returns the alerts that the panel names in its words, thresholds and runbooks, each once.
func (p Panel) alerts() []string {
	var all []string
	add := func(name string) {
		if name != "" && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for _, w := range p.Words {
		add(w.Alert)
	}
	for _, s := range p.Steps {
		add(s.Alert)
	}
	for _, name := range p.Runbooks {
		add(name)
	}
	return all
}
