package rolling

import (
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) updateAllWithReboots() {
	l.T.Helper()
	for node := 1; node <= 3; node++ {
		l.Fake.SetUpdates(node, kernelUpdate())
	}
	r, err := Run(l.T.Context(), l.Cluster, Update{})
	if err != nil || !r.OK() || l.count("systemctl reboot") != 3 {
		l.T.Fatalf("%v, %+v", err, r)
	}
	l.WantNoSavedState()
}

func TestAnUpdateMovesAnHAGuestAwayFromItsPreferredNodeAndBack(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Fake.AddNodeAffinity("home", map[string]int{"pve1": 1, "pve2": 2, "pve3": 1}, false, "vm:101")
	l.updateAllWithReboots()
	l.WantGuestOn(101, "pve2")
}

func TestAClusterThatNeverHadHAIsUpdated(t *testing.T) {
	testkit.Slow(t)
	l := &lab{operatelab.NewWithoutHA(t, pvesim.V93)}
	l.updateAllWithReboots()
	l.WantRunning(200, true)
	l.WantRunning(201, true)
}
