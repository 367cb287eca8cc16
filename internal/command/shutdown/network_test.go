package shutdown

import (
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestThePlanWarnsOfAPendingNetwork(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	active, _, _ := l.Fake.FileOf(2, nodes.InterfacesFile)
	l.Fake.SetFile(2, nodes.PendingInterfacesFile, active+"\tmtu 1400\n")

	r, err := Plan(t.Context(), l.Cluster, Shutdown{})
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, r.Text(), "pve2 has a pending network change", `vmbr0: adds "mtu 1400"`)
}
