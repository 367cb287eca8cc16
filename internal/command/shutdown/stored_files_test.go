package shutdown

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredStateOfAShutdownOpensWhole(t *testing.T) {
	text := stored.Read(t, "687bd9d4/quorate-shutdown.json")
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.SetFile(1, "/etc/pve/priv/quorate-shutdown.json", string(text))

	state, err := readStateFile(t.Context(), l.Cluster, "pve1", stateFile)
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, state)
}
