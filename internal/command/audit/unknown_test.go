package audit

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestAnAcceptedFindingHidesNothingUnread(t *testing.T) {
	s := cluster.State{Quorate: new(true), HA: &pve.HA{}, Guests: []pve.Guest{}} // Ceph was not read
	s.Nodes = []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}}
	s.Votes = &pve.Votes{Expected: 2, Present: 2, Majority: 2, Of: map[string]int{"pve1": 1, "pve2": 1}}
	r := &Report{}
	r.checkState(s)
	r.markAccepted(pve.Accepted{{Risk: string(cluster.QuorumWouldBeLost)}})
	if len(r.Findings) != 2 || r.Open() != 0 || r.OK() {
		t.Errorf("got\n%s", r.Text())
	}
}
