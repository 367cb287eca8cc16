package maintenance

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheEndOfAMaintenanceSurvivesARestartOfPmxcfs(t *testing.T) {
	testkit.Slow(t)
	for _, command := range []string{"cat ", "rm -f "} {
		l := newLab(t, pvesim.V93)
		if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", Leave: []int{200}}); err != nil {
			t.Fatal(err)
		}
		l.Fake.RunCommand(2, "systemctl reboot", "")
		l.Fake.Advance(5 * time.Minute)
		l.WantRunning(200, false)
		l.Restart()
		l.Fake.Inject(pvesim.Rule{Command: command + shutdown.MaintenanceFile("pve2"), Nth: 1, Unmounted: true})
		if r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil || !r.OK() {
			t.Errorf("restart during %s: %v, %+v", command, err, r)
		}
		l.WantRunning(200, true)
		l.WantNoSavedState()
	}
}
