package dashboards

import (
	"fmt"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

func TestSettingsOfOwnPagesReachTheJSON(t *testing.T) {
	stacked := graph("Traffic", "Bytes.", "Bps", line("up", "up"))
	stacked.Stacked = true
	text, err := Dashboard{
		UID:       "own",
		Variables: []Variable{{Name: "node", Query: "label_values(node)", Regex: "/pve.*/"}},
		Rows:      []Row{{Title: "Row", Panels: []Panel{stacked, {Kind: "heatmap", Width: 12, Height: 8}}}},
	}.JSON()
	if err != nil {
		t.Fatal(err)
	}
	compact := strings.Join(strings.Fields(string(text)), "")
	for _, want := range []string{`"regex":"/pve.*/"`, `"stacking":{"group":"A","mode":"normal"}`, `"type":"heatmap"`} {
		if !strings.Contains(compact, want) {
			t.Errorf("the JSON lacks %s", want)
		}
	}
}

func TestAPanelWithoutASizeGetsGrafanasDefault(t *testing.T) {
	text, err := Dashboard{Rows: []Row{{Title: "Row", Panels: []Panel{{Kind: Graph}}}}}.JSON()
	if compact := strings.Join(strings.Fields(string(text)), ""); err != nil || !strings.Contains(compact, `"h":9,"w":12`) {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestBarsHaveAColourAndShareTheFreeSpace(t *testing.T) {
	eachDrawn(t, func(where string, d drawn) {
		for _, o := range d.FieldConfig.Overrides {
			column := o.Matcher.Options
			if cell, _ := d.property(column, "custom.cellOptions").(map[string]any); cell["type"] != "gauge" {
				continue
			}

			colours := fmt.Sprint(d.property(column, "color"), d.property(column, "thresholds"))
			if !strings.Contains(colours, "fixedColor") && !strings.Contains(colours, green) {
				t.Errorf("%s: the bar %s is grey", where, column)
			}
			if d.property(column, "custom.width") != nil {
				t.Errorf("%s: the bar %s has a fixed width", where, column)
			}
		}
	})
}

func TestLowPanelsAreStackedBesideAHighOne(t *testing.T) {
	var g grid
	for _, want := range []dashboard.GridPos{{W: 14, H: 9}, {X: 14, W: 10, H: 4}, {X: 14, Y: 4, W: 10, H: 5}, {Y: 9, W: 12, H: 1}} {
		have := dashboard.GridPos{W: want.W, H: want.H}
		if g.place(&have); have != want {
			t.Errorf("a panel is at %+v, want %+v", have, want)
		}
	}
}
