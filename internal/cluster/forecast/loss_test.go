package forecast

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// Half of the monitors are no majority.
func TestLossOfAMonitor(t *testing.T) {
	for _, tt := range []struct {
		monitors, inQuorum int
		lost               bool
	}{
		{1, 1, true},
		{2, 2, true},
		{3, 3, false},
		{3, 2, true},
		{4, 4, false},
		{4, 3, true},
		{5, 4, false},
		{5, 3, true},
	} {
		s := clustertest.Healthy()
		s.Ceph.Monitors = tt.monitors
		s.Ceph.Quorum = []string{"pve1", "pve2", "pve3", "pve4"}[:tt.inQuorum]
		s.Ceph.MonNodes = s.Ceph.Quorum
		got := NodeLoss(s, "pve1").Reasons
		if lost := slices.ContainsFunc(got, func(p cluster.Problem) bool { return p.Code == cluster.MonitorQuorumWouldBeLost }); lost != tt.lost {
			t.Errorf("%d of %d monitors in quorum: got %+v, want lost: %t", tt.inQuorum, tt.monitors, got, tt.lost)
		}
	}
}

// The HA manager starts no guest on such a node.
func TestTheMemoryOfANodeInMaintenanceIsNoReserve(t *testing.T) {
	s := clustertest.Healthy()
	s.Guests[0].Memory = 40 << 30
	s.Nodes[2].Memory = 128 << 30
	s.Failover.Scheduler = "static" // the default scheduler takes pve2, whatever its memory
	if got := NodeLoss(s, "pve1").Reasons; len(got) != 0 {
		t.Errorf("pve3 is online: got %+v", got)
	}
	s.Nodes[2].HA = pve.HANodeMaintenance
	if got := NodeLoss(s, "pve1").Reasons; len(got) != 1 || got[0].Code != cluster.NotEnoughMemory {
		t.Errorf("pve3 is in maintenance mode: got %+v, want %s", got, cluster.NotEnoughMemory)
	}
}

// A quorum device gives one vote to an even number of nodes, and as many as all nodes but one to an odd number.
func TestLossOfVotes(t *testing.T) {
	for _, tt := range []struct {
		name             string
		votes            []int // of a, b, c, …
		expected, device int
		node             string
		lost             bool
	}{
		{"2 nodes", []int{1, 1}, 2, 0, "a", true},
		{"2 nodes and a device", []int{1, 1}, 3, 1, "a", false},
		{"2 nodes and a device that does not vote", []int{1, 1}, 3, 0, "a", true},
		{"4 nodes", []int{1, 1, 1, 1}, 4, 0, "a", false},
		{"the node with most votes", []int{3, 1, 1}, 5, 0, "a", true},
		{"another node than that with most votes", []int{3, 1, 1}, 5, 0, "b", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := cluster.State{Votes: &pve.Votes{Expected: tt.expected, Present: tt.device, Majority: tt.expected/2 + 1, Of: map[string]int{}, Members: map[string]int{}}}
			for i, n := range tt.votes {
				name := string(rune('a' + i))
				s.Nodes, s.Votes.Of[name] = append(s.Nodes, cluster.Node{Name: name, Online: true}), n
				s.Votes.Present += n
				s.Votes.Members[name] = tt.device
			}
			if got := NodeLoss(s, tt.node).Reasons; (len(got) > 0) != tt.lost {
				t.Errorf("got %v", got)
			}
		})
	}
}

func TestLossOfHAGuestsWithoutMemoryElsewhere(t *testing.T) {
	s := clustertest.Healthy()
	s.Guests[0].Memory = 40 << 30
	if l := NodeLoss(s, "pve1"); len(l.Reasons) != 1 || l.Reasons[0].Text != "no other node has enough memory for vm:100 with 40.0 GiB" || l.Reasons[0].Accept != cluster.AcceptMemory {
		t.Errorf("got %+v", l)
	}
	if l := NodeLoss(s, "pve2"); len(l.Reasons) != 0 || l.Unknown != "" {
		t.Errorf("got %+v", l)
	}
}

func TestTheRepairOfQuorumNamesOfflineNodesOnlyIfThereAreSome(t *testing.T) {
	for want, nodes := range map[string][]votequorum.Node{
		"give each node one vote (quorum_votes in corosync.conf)": {
			{Name: "a", Votes: 3, Online: true}, {Name: "b", Votes: 1, Online: true}, {Name: "c", Votes: 1, Online: true},
		},
		"add a node or a quorum device": {{Name: "a", Votes: 1, Online: true}, {Name: "b", Votes: 1, Online: true}},
		"start the nodes that are offline, or add a node or a quorum device": {
			{Name: "a", Votes: 1, Online: true}, {Name: "b", Votes: 1, Online: true}, {Name: "c", Votes: 1},
		},
	} {
		v := &pve.Votes{}
		for _, n := range nodes {
			v.Expected += n.Votes
		}
		v.Majority = v.Expected/2 + 1
		v.SetNodes(nodes)
		if got, _ := QuorumLoss((cluster.State{Votes: v}), "a"); len(got) != 1 || got[0].Fix != want {
			t.Errorf("got %+v, want the repair %q", got, want)
		}
	}
}

func TestTheLossIsUnknownIfTheFlagsOfGroupsAre(t *testing.T) {
	s := clustertest.Healthy()
	s.Ceph.GroupFlagsUnread = true
	if got := NodeLoss(s, "pve1").Unknown; got != "Ceph reports OSD_FLAGS, and it is unknown which flags are set for which OSDs" {
		t.Errorf("got %q", got)
	}
}
