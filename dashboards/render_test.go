package dashboards

import (
	"strings"
	"testing"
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
