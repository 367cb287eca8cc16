package maintenance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
)

func TestEachMigrationHasItsProgressAndOneEnd(t *testing.T) {
	l := newLab(t, pvesim.V92)
	rates := map[string]bool{}
	ends := map[string]int{}
	l.Cluster.OnEvent = func(e ui.Event) {
		switch m := e.Migration; {
		case m == nil:
		case m.Ended():
			ends[m.Guest.String()+" to "+m.Target]++
		case m.Rate > 0:
			rates[m.Guest.String()] = true
		}
	}
	away, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil {
		t.Fatal(err)
	}
	back, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range append(away.Moved, back.Moved...) {
		if ends[g.Guest+" to "+g.Node] != 1 {
			t.Errorf("%+v must have one end: %v", g, ends)
		}
	}
	if !rates["vm:101"] || !rates["vm:200"] {
		t.Errorf("want a rate with HA and without: %v", rates)
	}
}
