package operate

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheEndOfAMaintenanceSurvivesARestartOfPmxcfs(t *testing.T) {
	for _, command := range []string{"cat ", "rm -f "} {
		l := newLab(t, pvesim.V92)
		if _, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2", Leave: []int{200}}); err != nil {
			t.Fatal(err)
		}
		l.fake.RunCommand(2, "systemctl reboot", "")
		l.fake.Advance(5 * time.Minute)
		l.wantRunning(200, false)
		l.start()
		l.fake.Inject(pvesim.Rule{Command: command + maintenanceFile("pve2"), Nth: 1, Unmounted: true})
		if r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err != nil || !r.OK() {
			t.Errorf("restart during %s: %v, %+v", command, err, r)
		}
		l.wantRunning(200, true)
		l.wantNoSavedState()
	}
}
