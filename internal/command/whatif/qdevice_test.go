package whatif

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestQuorumDeviceFailsWithItsNode(t *testing.T) {
	const lost = "quorum would be lost: 1 of 3 votes would remain, and 2 are needed; the quorum device runs "
	for _, tt := range []struct {
		name, host  string
		want        string // about pve2
		maintenance bool   // is allowed
	}{
		{"outside", "10.9.0.5", "If pve2 fails: the cluster survives", true},
		{"node", "10.0.20.2", lost + "on pve2", false},
		{"guest", "10.9.0.200", lost + "in guest 200 on pve2", false},
		{"HA guest", "10.9.0.101", lost + "in guest 101 on pve2", true},
		{"unknown", "witness", "cannot read where the quorum device witness runs", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := operatelab.NewWithoutCeph(t, pvesim.V92, func(o *pvesim.Options) { o.Machines = o.Machines[:2] })
			api := l.Cluster.Nodes.API("pve2")
			bridge := pve.Params{"iface": "vmbr9", "type": "bridge", "cidr": "10.0.20.2/24", "autostart": true}
			if err := errors.Join(
				api.Do(t.Context(), "POST", "/nodes/pve2/network", bridge, nil),
				api.Do(t.Context(), "PUT", "/nodes/pve2/network", nil, nil),
				l.Fake.AddVM(pvesim.Guest{VMID: 200, Node: 2}),
				l.Fake.AddVM(pvesim.Guest{VMID: 101, Node: 2}),
				l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:101"}),
			); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
			l.Fake.SetConfig(200, "ipconfig0", "ip=10.9.0.200/24")
			l.Fake.SetConfig(101, "ipconfig0", "ip=10.9.0.101/24")
			l.Fake.SetQDevice(tt.host)
			l.Fake.Inject(pvesim.Rule{Command: "getent", Status: 2})
			operatelab.WantWords(t, run(t, l, "pve2").Text(), tt.want)
			if text := run(t, l, "pve1").Text(); strings.Contains(text, "quorum would be lost") {
				t.Error(text)
			}
			reasons, err := l.Cluster.LossReasons(t.Context(), l.State(), "pve2")
			if err != nil || (len(reasons) == 0) != tt.maintenance {
				t.Errorf("reasons against maintenance: %q, %v", reasons, err)
			}
		})
	}
}
