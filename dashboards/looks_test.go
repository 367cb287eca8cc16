package dashboards

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

// What Grafana makes of the JSON: each rule here was broken once, and seen only when the pages were drawn.

// smallScreen is the width in pixels of 24 columns in a window of 1200.
const smallScreen = 1168

// eachDrawn calls do for all panels of the committed pages.
func eachDrawn(t *testing.T, do func(where string, d drawn)) {
	t.Helper()
	for _, p := range pages(t) {
		for _, d := range p.all() {
			do(p.UID+": "+d.Title, d)
		}
	}
}

func (d drawn) pixels() int { return d.GridPos.W * smallScreen / 24 }

// property is what the panel overrides for the matched field or query.
func (d drawn) property(matched, id string) any {
	for _, o := range d.FieldConfig.Overrides {
		for _, p := range o.Properties {
			if o.Matcher.Options == matched && p["id"] == id {
				return p["value"]
			}
		}
	}
	return nil
}

// With merged values and the colours of thresholds Grafana ignores words and their colours: all is grey.
func TestTimelinesHaveTheColoursOfTheirWords(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		if d.Type != string(Timeline) {
			return
		}
		if mode := d.FieldConfig.Defaults.Color.Mode; mode != "fixed" || len(d.FieldConfig.Defaults.Mappings) == 0 {
			t.Errorf("%s: colour mode %s with %d mappings", where, mode, len(d.FieldConfig.Defaults.Mappings))
		}
		if d.Options["perPage"] != 0.0 { // absent is 20
			t.Errorf("%s has a pager", where)
		}
	})
}

// For an empty result, a timeline gets a frame without fields, and shows an error in place of its text for no data.
func TestTimelinesDropEmptyFrames(t *testing.T) {
	dropsEmptyFrames := func(step transformation) bool { return step.ID == "filterFieldsByName" }
	eachDrawn(t, func(where string, d drawn) {
		if d.Type == string(Timeline) && !slices.ContainsFunc(d.Transformations, dropsEmptyFrames) {
			t.Errorf("%s has the transformations %v", where, d.Transformations)
		}
	})
}

func TestNoProblemOfPGsHasALineAtZero(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		if d.Title != pgGraph().Title {
			return
		}
		for i, q := range pgGraph().Queries {
			if q.Colour != blue && d.property(refID(i), "custom.lineWidth") != 0.0 {
				t.Errorf("%s: %q has a line", where, q.Legend)
			}
		}
	})
}

// A legend is one line, or beside the graph with the worst first and five rows in sight.
func TestLegendsLeaveRoomForTheGraph(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		if d.Type != string(Graph) {
			return
		}
		legend := d.Options["legend"].(map[string]any)
		named := 0
		for _, q := range d.Targets {
			if d.property(q.RefID, "color") != nil {
				named++
			}
		}
		if named == len(d.Targets) {
			if legend["displayMode"] != "list" || legend["placement"] != "bottom" || named > 4 {
				t.Errorf("%s: %d series that have names, legend %v", where, named, legend)
			}
			return
		}
		calcs, _ := legend["calcs"].([]any)
		width, _ := legend["width"].(float64)
		if legend["placement"] != "right" || legend["sortDesc"] != true || len(calcs) != 1 || !strings.EqualFold(fmt.Sprint(calcs[0]), fmt.Sprint(legend["sortBy"])) {
			t.Errorf("%s: the worst does not come first: %v", where, legend)
		}
		if width == 0 || width > 0.4*float64(d.pixels()) {
			t.Errorf("%s: the legend takes %v of %d pixels", where, width, d.pixels())
		}
		if rows := (d.GridPos.H*38 - 80) / 24; rows < 5 {
			t.Errorf("%s: only %d rows of the legend are in sight", where, rows)
		}
	})
}

// The same word has the same colour everywhere, and one that says what it means.
func TestColoursHaveOneMeaning(t *testing.T) {
	seen := map[string]string{}
	for _, d := range All() {
		for _, p := range d.Panels() {
			for _, q := range p.Queries {
				if p.Kind != Graph {
					continue
				}
				if !strings.Contains(strings.ReplaceAll(q.Legend, "{{cluster}}", ""), "{{") && len(p.Queries) > 1 && q.Colour == "" && !slices.ContainsFunc(p.Queries, func(q Query) bool { return strings.Contains(q.Legend, "{{node}}") }) {
					t.Errorf("%s: %s: the colour of %q is chance", d.UID, p.Title, q.Legend)
				}
				if other, ok := seen[q.Legend]; ok && q.Colour != "" && other != q.Colour {
					t.Errorf("%s: %s: %q is %s, and %s elsewhere", d.UID, p.Title, q.Legend, q.Colour, other)
				}
				if q.Colour != "" {
					seen[q.Legend] = q.Colour
				}
				bad := strings.Contains(q.Legend, "failed") || strings.Contains(q.Legend, "inactive") || strings.Contains(q.Legend, "lost") || strings.Contains(q.Legend, "unfound")
				if bad && q.Colour != red && q.Colour != orange {
					t.Errorf("%s: %s: %q is %s", d.UID, p.Title, q.Legend, q.Colour)
				}
			}
		}
	}
}

func TestFewMarksLieOverTheData(t *testing.T) {
	colours := map[string]bool{}
	on := 0
	for _, a := range Annotations() {
		if a.On {
			on++
		}
		colours[a.Colour] = true
	}
	if on > 2 || len(colours) != len(Annotations()) {
		t.Errorf("%d kinds of marks are on, and %d kinds have %d colours", on, len(Annotations()), len(colours))
	}
}

// Beside a title stand the sign of the description and, of a panel with links, another one.
func TestTitlesOfPanelsAreReadOnSmallScreens(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		room := d.pixels() - 16 - 34
		if len(d.Links) > 0 {
			room -= 34
		}
		if textPixels(d.Title) > room {
			t.Errorf("%s: %d characters in %d pixels", where, len(d.Title), room)
		}
	})
}

// Purple says that something cannot be known. What does not exist worries nobody.
func TestWhatDoesNotExistIsGrey(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		if d.Type != string(Tile) {
			return
		}
		want := grey
		if d.FieldConfig.Defaults.NoValue == "unknown" {
			want = purple
		}
		found := false
		for _, m := range d.FieldConfig.Defaults.Mappings {
			if m["type"] == "special" {
				found = true
				if have := m["options"].(map[string]any)["result"].(map[string]any)["color"]; have != want {
					t.Errorf("%s: %q is %v", where, d.FieldConfig.Defaults.NoValue, have)
				}
			}
		}
		if !found {
			t.Errorf("%s has no colour for no value", where)
		}
	})
}

// Without a width Grafana takes 150 pixels a column, and the last ones are out of sight.
func TestTablesShowAllTheirColumns(t *testing.T) {
	for _, d := range All() {
		for _, p := range d.Panels() {
			if p.Kind != Table || p.Matrix {
				continue
			}
			var titles []string
			for _, k := range p.Keys {
				titles = append(titles, k.Title)
			}
			for _, c := range p.Columns {
				titles = append(titles, c.Title)
			}
			eachDrawn(t, func(where string, drawn drawn) {
				if where != d.UID+": "+p.Title || drawn.Type != string(Table) {
					return
				}
				sum := 0
				for _, title := range append(titles, clusterColumn) {
					if title == "" {
						continue
					}
					if width, ok := drawn.property(title, "custom.width").(float64); ok {
						sum += int(width)
					} else {
						sum += int(drawn.property(title, "custom.minWidth").(float64))
					}
				}
				if sum > drawn.pixels()-16 {
					t.Errorf("%s: columns take %d of %d pixels", where, sum, drawn.pixels()-16)
				}
			})
		}
	}
}

// Grafana scales a line of zeros from 0 to 100, and shares to 10,000 %.
func TestLinesOfZerosHaveASensibleScale(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		if top, _ := d.FieldConfig.Defaults.Custom["axisSoftMax"].(float64); d.Type == string(Graph) && (top <= 0 || d.FieldConfig.Defaults.Unit == "percentunit" && top > 1) {
			t.Errorf("%s: the axis goes to %v at least", where, top)
		}
	})
}

// What happened an hour ago is no state: its number does not go back when all is well again. A failed failover is the exception,
// because the next one can fail for the same reason.
func TestWhatIsOverHasNoColour(t *testing.T) {
	for _, d := range All() {
		for _, p := range d.Panels() {
			hasColour := p.hasColours()
			if p.Kind == Tile && strings.Contains(p.Queries[0].Expr, "$__range") && hasColour != (p.Title == "Failed failovers") {
				t.Errorf("%s: %s counts the past, and has a colour: %t", d.UID, p.Title, hasColour)
			}
		}
	}
}

// Two time stamps of one event may be of two events, one of which is not told yet.
func TestNoTimeIsTheDifferenceOfTwoStamps(t *testing.T) {
	for _, q := range queries() {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(plain.Replace(labelValues.ReplaceAllString(q.expr, "$1")))
		if err != nil {
			t.Fatal(err)
		}
		hasStamp := func(e parser.Expr) bool { return strings.Contains(e.String(), "_timestamp_seconds") }
		parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
			if e, ok := n.(*parser.BinaryExpr); ok && !e.Op.IsSetOperator() && hasStamp(e.LHS) && hasStamp(e.RHS) {
				t.Errorf("%s: %s", q.where, e)
			}
			return nil
		})
	}
}

// Open rows have no empty halves: what is there only sometimes is a tile, a table with an all-clear, or in a row to open. The page about
// migrations has nothing else.
func TestWhatIsRarelyThereIsOutOfTheWay(t *testing.T) {
	for _, d := range All() {
		for _, r := range d.Rows {
			for _, p := range r.Panels {
				small := p.Kind == Tile || p.Kind == Table && (p.allClears != nil || d.UID == uidCluster)
				if !r.Collapsed && p.Shows != Always && !small && d.UID != uidMigration {
					t.Errorf("%s: %s shows something only %s", d.UID, p.Title, p.Shows)
				}
			}
		}
	}
}

// With one cluster its name beside each series only takes room: $in is empty then.
func TestSeriesNameTheirClusterOnlyAmongSeveral(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		for _, q := range d.Targets {
			if strings.Contains(q.LegendFormat, "{{cluster}}") {
				t.Errorf("%s: legend %q", where, q.LegendFormat)
			}
		}
	})
}

// Ceph's module goes on telling of a health check that is over, with the value 0, and 0 bytes is no quota.
func TestZerosThatMeanNothingAreNotShownAsValues(t *testing.T) {
	for _, d := range All() {
		for _, p := range d.Panels() {
			if p.Kind == Timeline && strings.Contains(p.Queries[0].Expr, "ceph_health_detail") && !strings.HasSuffix(p.Queries[0].Expr, "> 0") {
				t.Errorf("%s: %s shows health checks that are over", d.UID, p.Title)
			}
			for _, c := range p.Columns {
				readsQuota := strings.Contains(c.Expr, "quota_bytes") || strings.Contains(c.Expr, "quota_objects")
				if readsQuota && (len(c.Words) == 0 || c.Words[0].Text != "none") {
					t.Errorf("%s: %s: 0 is shown as a quota", d.UID, p.Title)
				}
			}
		}
	}
}
