package operation_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheMasterMustNotCrashWithoutAStandbyManager(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	for _, dead := range []int{2, 3} {
		l.Fake.FailService(dead, "pve-ha-crm")
		reasons, _, err := l.Cluster.CrashReasons(t.Context(), l.State(), "pve1")
		if err != nil {
			t.Fatal(err)
		}

		isRefused := slices.ContainsFunc(reasons, func(r operation.Reason) bool { return r.Code == cluster.HAWouldNotRestart })
		if isRefused != (dead == 3) {
			t.Errorf("after the manager of pve%d has failed: %v", dead, reasons)
		}
	}
}
