package collector

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestALockOfALaterReleaseIsExportedAlsoWithFullStateSets(t *testing.T) {
	for _, allLocks := range []bool{false, true} {
		var m Metrics
		guest := pve.Resource{ID: "qemu/100", Type: pve.KindVM, Node: "pve1", Status: "running", Lock: "from-a-later-release"}
		m.addPVE(pveData{allLocks: allLocks, resources: []pve.Resource{guest}})
		if got := m.families.By(pveLockState.Name, "state"); got[guest.Lock] != 1 {
			t.Errorf("full state sets %t: got %v", allLocks, got)
		}
	}
}
