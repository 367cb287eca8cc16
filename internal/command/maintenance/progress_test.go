package maintenance

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
)

func TestEachMigrationHasItsProgressAndOneEnd(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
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

func TestTheExporterOfTheSourceShowsThatAMigrationConverges(t *testing.T) {
	l := newLab(t, pvesim.V93)
	const metrics = `
qemu_migration_active{vmid="101"} 1
qemu_migration_iterations{vmid="101"} 2
qemu_migration_converging{vmid="101"} 1
qemu_migration_ram_transferred_bytes{vmid="101"} 9e9
qemu_migration_ram_total_bytes{vmid="101"} 8e9
qemu_migration_ram_remaining_bytes{vmid="101"} 6e8
qemu_migration_throughput_bytes_per_second{vmid="101"} 1e8
qemu_migration_dirty_bytes_per_second{vmid="101"} 4e7
`
	l.StartExporter(2)
	l.Fake.ServeLocal(2, func(string) (string, error) { return metrics, nil })
	converging := map[int]bool{}
	l.Cluster.OnEvent = func(e ui.Event) {
		if strings.Contains(e.Text, "converging, about 10 s left") {
			converging[e.Migration.Guest.VMID] = true
		}
	}
	if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
		t.Fatal(err)
	}
	if len(converging) != 1 || !converging[101] {
		t.Errorf("got %v, want only 101", converging)
	}
}
