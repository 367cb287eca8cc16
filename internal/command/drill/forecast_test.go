package drill

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestADrillComparesTheForecast(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name  string
		fails bool // the start of vm:111
		want  string
	}{
		{"right", true, "ok   forecast              vm:111 (b) stays off: its local disk"},
		{"wrong", false, "is not replicated; it started on pve"}, // the simulator does not look at the disk
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := newDrillLab(t, pvesim.V93, time.Minute)
			w.Fake.SetConfig(111, "scsi1", "local:111/vm-111-disk-1.raw")
			w.Fake.FailStart("vm:111", tt.fails)
			d := drillPve3(NodeDown{Way: WayPowerOff})
			if _, err := RunNodeDown(t.Context(), w.Cluster, d); err == nil || !strings.Contains(err.Error(), "--accept failover") {
				t.Fatalf("got %v, want a refusal", err)
			}
			d.Accept = []string{cluster.AcceptFailover}
			shown := false
			w.OnEvent("power off the node", func() { shown = w.Reported("forecast: vm:111 (b) stays off") })
			r, err := RunNodeDown(t.Context(), w.Cluster, d)
			if err != nil {
				t.Fatal(err)
			}
			text := r.Text()
			if !shown || !r.OK() || !strings.Contains(text, tt.want) || !strings.Contains(text, "ok   forecast              vm:110 (a) starts on") ||
				strings.Contains(text, "diff forecast") == tt.fails {
				t.Errorf("shown before: %t\n%s", shown, text)
			}
		})
	}
}
