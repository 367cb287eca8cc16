package connect

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestEachExporterRunsWithTheAddressesOfTheLastRun(t *testing.T) {
	w := newWorld(t)
	connect := func(node, name, address string) {
		r := w.newRun(node)
		r.Name = name
		r.Notify = []string{address}
		_, err := w.try(r, (*Run).Connect)
		must(t, err)
	}
	connect(w.host(1), "", "ntfy://ntfy.example.org/old-topic")
	connect(hostOf(w.addCluster(pvesim.Options{Nodes: 2}).Node(1).Addr()), "twin", "ntfy://ntfy.example.org/new-topic")

	for name, cluster := range map[string]string{"pve": "lab1", "twin": "twin"} {
		i := instance{name: name}
		wantSameFiles(t, w.loaded[i.unit()], w.files(i.dir()))
		got, err := alertpath.ParseSettings([]byte(w.read(i.file(watchName))))
		must(t, err)
		if got.Cluster != cluster || !slices.Equal(got.Stack.Addresses, []string{"ntfy://ntfy.example.org/new-topic"}) {
			t.Errorf("%s has %+v", name, got)
		}
	}
}
