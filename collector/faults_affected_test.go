package collector

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestANodeWithoutQuorumReportsItsGuestsThatHang(t *testing.T) {
	const storage = `pve_storage_info{id="storage/pve1/rbd",node="pve1",storage="rbd",plugintype="rbd",content="images"} 1` + "\n"
	parser := expfmt.NewTextParser(model.LegacyValidation)
	facts, err := parser.TextToMetricFamilies(strings.NewReader(storage))
	if err != nil {
		t.Fatal(err)
	}

	inCeph := pve.Guest{Kind: "qemu", VMID: 100, Node: "pve1", Status: "running"}
	local := pve.Guest{Kind: "qemu", VMID: 101, Node: "pve1", Status: "running"}
	state := cluster.State{SourceNode: "pve1", Quorate: new(true), Guests: []pve.Guest{inCeph, local}, Failover: &pve.Failover{}}
	state.Failover.DisksOn = map[pve.GuestID][]string{inCeph.ID(): {"rbd"}, local.ID(): {"local"}}
	scrape := &Scrape{exporter: &Exporter{}}
	assembled, _ := scrape.assembleState(facts, time.Time{}, forMetrics)
	state.Storages = assembled.Storages
	scrape.addAffectedGuests(&Metrics{}, state)

	state.Quorate = new(false)
	state.Failover = nil
	state.Ceph = &cluster.Ceph{Health: "HEALTH_WARN", Flags: []string{"pauserd", "pausewr"}}
	var m Metrics
	scrape.addAffectedGuests(&m, state)

	if got := m.families.By(guestAffected.Name, "id"); !maps.Equal(got, map[string]float64{"qemu/100": 1}) {
		t.Errorf("got %v, want only qemu/100", got)
	}
}
