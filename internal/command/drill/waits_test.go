package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestNodeDrillShowsWhatItWaitsFor(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 4*time.Minute)
	if _, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{})); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"waiting for HA to restart guests: ", `has the HA state "fence" on pve3`, "waiting for recovery: pve3 is offline"} {
		if !w.Reported(want) {
			t.Errorf("%q is not shown", want)
		}
	}
}
