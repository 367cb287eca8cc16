package shutdown

import (
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestDocsShowThePlan(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93, operatelab.Homelab)
	l.Cluster.Name = "homelab"
	r, err := Plan(t.Context(), l.Cluster, Shutdown{Here: "pve1"})
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantInDocs(t, "../../../docs/guides/power-off.md", r.Text())
}
