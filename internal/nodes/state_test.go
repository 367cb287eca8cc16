package nodes

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStateOfACluster(t *testing.T) {
	c, fleet := lockedWorld(t, pvesim.Options{Seed: 1, Guests: []pvesim.Guest{{VMID: 100, Name: "dns"}, {VMID: 101, Node: 3, Name: "web"}}})
	if err := c.AddHAResource(pvesim.HAResource{SID: "vm:101"}); err != nil {
		t.Fatal(err)
	}
	c.Advance(40 * time.Second)
	f := fleet()
	r := StateReader{Nodes: f, Names: lockNames, Now: time.Now, Limit: time.Minute}
	members, err := pve.ReadMembers(t.Context(), f.API("pve1"))
	if err != nil {
		t.Fatal(err)
	}
	s := r.Read(t.Context(), members)
	if len(s.Unread) != 0 || len(s.Nodes) != 3 || !s.Nodes[2].Online || s.Nodes[2].HA != "online" || s.Nodes[2].Memory == 0 {
		t.Errorf("nodes: %+v, errors: %v", s.Nodes, s.Unread)
	}
	if s.Votes == nil || s.Votes.Present != 3 || s.HA == nil || s.Ceph == nil || !s.Ceph.Absent {
		t.Errorf("votes %+v, HA %+v, Ceph %+v", s.Votes, s.HA, s.Ceph)
	}

	if err := c.SpreadCeph(2); err != nil {
		t.Fatal(err)
	}
	if err := c.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	c.Advance(10 * time.Second)
	if members, err = pve.ReadMembers(t.Context(), f.API("pve1")); err != nil {
		t.Fatal(err)
	}
	s = r.Read(t.Context(), members)
	if s.Nodes[2].Online || s.Votes.Present != 2 || s.Ceph.Num != 6 || s.Ceph.Up != 4 || s.Ceph.Health != "HEALTH_WARN" {
		t.Errorf("with one node off: nodes %+v, votes %+v, Ceph %+v, errors %v", s.Nodes, s.Votes, s.Ceph, s.Unread)
	}
}
