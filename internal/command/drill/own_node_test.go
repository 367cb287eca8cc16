package drill

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestDrillsRefuseTheirOwnNodeAndNameAnother(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	w.Cluster.OwnNode = "pve1"
	_, nodeErr := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: "pve1", LoseGuests: true})
	_, linkErr := LinkDown(t.Context(), w.Cluster, "pve1", 1, nil)
	for _, err := range []error{nodeErr, linkErr} {
		if operation.ExitCode(err, nil) != 4 || !strings.Contains(err.Error(), "runs on pve1, so it cannot observe a failure of that node; run it on pve2") {
			t.Errorf("got %v", err)
		}
	}
	if writes := w.Writes(); len(writes) > 0 {
		t.Errorf("changed %q", writes)
	}
}
