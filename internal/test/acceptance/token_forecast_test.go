package acceptance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithOnlyATokenTheForecastNamesAGuestWithALocalDisk(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, version := range []pvesim.Version{pvesim.V84, pvesim.V92} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			s := newTokenSite(t, pvesim.Options{Nodes: 3, Version: version}, 3).withCeph(t)
			if err := s.AddVM(pvesim.Guest{VMID: 200, Node: 2, Name: "wiki", DiskBytes: 1 << 30}); err != nil {
				t.Fatal(err)
			}
			if err := s.AddHAResource(pvesim.HAResource{SID: "vm:200"}); err != nil {
				t.Fatal(err)
			}
			s.startExporter(t)

			s.exporter.awaitScrape(t, "/metrics", seriesSums{
				`quorate_guest_failover_info{id="qemu/100",node="pve1",outcome="starts"`: 1,
				`quorate_guest_failover_issue{id="qemu/200",reason="LocalDisk"`:          1,
				`quorate_node_loss_tolerated{node="pve2"}`:                               0,
				`quorate_node_loss_tolerated{`:                                           2,
			})
			s.wantOnPage(t, "healthy, but with 1 warning", "if pve2 fails, HA cannot start these guests on another node")
		})
	}
}
