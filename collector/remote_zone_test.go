package collector

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

func TestTheDueDateOfASubscriptionIsInTheZoneOfItsNode(t *testing.T) {
	zone := time.FixedZone("", 13*3600+7*60) // no machine that runs this test has it
	node := watch.NodeView{Zone: zone, Subscription: pve.Subscription{Status: "active", NextDueDate: "2027-03-01"}}
	members := pve.Members{Nodes: []pve.Member{{Name: "pve1", Online: pve.Bool{V: true, Known: true}}}}

	var m Metrics
	m.addSlowFacts(watch.ClusterView{Nodes: map[string]watch.NodeView{"pve1": node}}, members, nil)
	want := time.Date(2027, time.March, 1, 0, 0, 0, 0, zone)
	if got, _ := m.families.One(pveSubscriptionDue.Name); int64(got) != want.Unix() {
		t.Errorf("it is due at %s, want %s", time.Unix(int64(got), 0), want)
	}
}
