package status

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestRisks(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		l := newLab(t, v, func(o *pvesim.Options) {
			o.Machines[1].Disks = []pvesim.Disk{{Dev: "/dev/nvme0n1", Bytes: 1 << 40, Type: "nvme", Model: "OLD", Health: "PASSED", Wearout: 8}, {Dev: "/dev/sda", Bytes: 1 << 40, Type: "hdd", Model: "TIRED", Health: "FAILED!"}}
		})
		if err := l.Fake.AddVM(pvesim.Guest{VMID: 300, Node: 3, Name: "stuck", MemoryBytes: 1 << 30, DiskBytes: 1 << 30, Storage: "local"}); err != nil {
			t.Fatal(err)
		}
		if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:300"}); err != nil {
			t.Fatal(err)
		}
		for _, c := range append([]nodes.Command{
			nodes.WriteFile("/usr/local/bin/quorate", "0755", []byte("program")),
			nodes.WriteFile("/etc/systemd/system/quorate.service", "0644", []byte("ExecStart=/usr/local/bin/quorate serve\n")),
		}, nodes.StartService("quorate")...) {
			if _, err := l.Cluster.Nodes.Shell("pve2").Run(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		l.Fake.GrowStorage("vm-storage", 20<<30)
		l.Fake.Advance(time.Minute)
		s, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(s.Next, "\n")
		t.Logf("\n%s", s.Text())
		for _, want := range []string{
			"if pve2 fails, guests without HA stay off until it is back: vm:200",
			"if pve3 fails, HA cannot start these guests on another node: vm:300",
			"/dev/nvme0 on pve2 (OLD) is nearly worn out: 8 % of its life is left",
			"/dev/sda on pve2 (TIRED) is failing",
			"storage vm-storage on Ceph will be 85 % full in ",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("%q is missing in\n%s", want, got)
			}
		}
		if strings.Contains(got, "cannot read") {
			t.Errorf("%s", got)
		}
	}
}
