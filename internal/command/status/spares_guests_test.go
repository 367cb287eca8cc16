package status

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestASpareExcusesNoGuestThatStartsAtBoot(t *testing.T) {
	const spare = "spareNodes: [pve5]\n"
	for _, tt := range []struct {
		name, file string
		onBoot     bool
		isHealthy  bool
	}{
		{name: "start at boot", file: spare, onBoot: true},
		{name: "no start at boot", file: spare, isHealthy: true},
		{name: "an exception", file: spare + "alerts: {GuestDown: {except: {guests: [900]}}}", onBoot: true, isHealthy: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := &lab{operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, 5) })}
			if err := l.Fake.AddVM(pvesim.Guest{VMID: 900, Node: 5, Name: "web", OnBoot: tt.onBoot}); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
			l.Fake.RunCommand(5, "systemctl poweroff", "")
			l.Fake.Advance(20 * time.Minute)
			l.Cluster.AlertsFile = &operation.AlertsFile{Path: "alerts.yaml", Text: []byte(tt.file)}

			r, text := statusOf(t, l)
			if r.OK() != tt.isHealthy || !tt.isHealthy && !strings.Contains(text, "vm:900 (web)") {
				t.Errorf("want healthy %t, or else the guest:\n%s", tt.isHealthy, text)
			}
		})
	}
}
