package collector

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
)

func TestTheNodeIsNamedWithoutTheCollectorTasks(t *testing.T) {
	tracker, _ := faults.New(nil, time.Now()) // only a saved memory can be wrong
	c := &changingCluster{sixNodes: sixNodes{self: 1}}
	api, _ := pveServer(t, pveReplies(6, 12))
	c.resources, _ = api.Resources(t.Context()) // without them, the test fails below
	src := Sources{Node: "pve1", Corosync: c.corosync, PVE: &PVESource{API: c}, Faults: tracker}
	e := newTestExporter(t, Options{}, src, CorosyncSpec(), PVESpec(), FaultsSpec())

	got := e.scrape(t, Filter{})
	for _, series := range []string{"quorate_node_info{pve1}", "quorate_guests_running{pve1}"} {
		if _, present := got[series]; !present {
			t.Errorf("%s is absent", series)
		}
	}
	if state, _ := e.Scrape(t.Context(), Filter{}).State(time.Now()); state.SourceNode != "pve1" {
		t.Errorf("the state is from %q", state.SourceNode)
	}
}
