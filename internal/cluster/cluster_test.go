package cluster

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// healthy is a cluster of three nodes with Ceph. vm:100 is under HA on pve1.
func healthy() State {
	yes := true
	s := State{Name: "lab", Reader: "pve1", Quorate: &yes, Votes: votesOf("pve1", "pve2", "pve3")}
	s.HA = &pve.HA{Master: "pve1", Arming: pve.HAArmed, Services: []pve.HAService{{SID: "vm:100", Known: true, State: "started", Node: "pve1", Running: true, Requested: "started"}}}
	s.Ceph = &Ceph{Node: "pve1", Health: "HEALTH_OK", Monitors: 3, PGs: 32, Needed: map[string]bool{}}
	s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
	for i, name := range []string{"pve1", "pve2", "pve3"} {
		s.Nodes = append(s.Nodes, Node{Name: name, Online: true, HA: pve.HANodeOnline, Memory: 32 << 30})
		s.Ceph.Quorum, s.Ceph.MonNodes = append(s.Ceph.Quorum, name), append(s.Ceph.MonNodes, name)
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: i, Node: name, Up: true, In: true})
		s.Ceph.Needed[name] = false
	}
	s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Node: "pve1", Status: "running", Memory: 1 << 30}})
	s.Failover = &pve.Failover{FailoverConfig: pve.FailoverConfig{Guests: map[int]pve.GuestNeeds{100: {}, 101: {}, 102: {}}}}
	return s
}

// votesOf returns the votes of a cluster in which all nodes are online.
func votesOf(names ...string) *pve.Votes {
	var nodes []votequorum.Node
	for _, name := range names {
		nodes = append(nodes, votequorum.Node{Name: name, Votes: 1, Online: true})
	}
	v := &pve.Votes{Expected: len(names), Majority: len(names)/2 + 1}
	v.SetNodes(nodes)
	return v
}

func TestProblems(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *State)
		want []string // unknown values begin with ?, effects with >
	}{
		{"healthy", func(*State) {}, nil},
		{"nothing was read", func(s *State) { *s = State{} }, []string{"?quorum", "?Ceph"}},
		{"the HA manager cannot be read", func(s *State) { s.HA, s.Unread = nil, map[Part]error{PartHA: errors.New("no answer")} }, []string{"?the HA manager: no answer"}},
		{"the guests cannot be read", func(s *State) { s.Guests, s.Unread = nil, map[Part]error{PartNodes: errors.New("no answer")} },
			[]string{"?nodes and guests: no answer"}},
		{"Ceph does not know whether OSDs can stop", func(s *State) { delete(s.Ceph.Needed, "pve2"); s.Ceph.Unsure = "EAGAIN" },
			[]string{"?whether the cluster survives the loss of pve2: EAGAIN"}},
		{"the nodes of the OSDs are unknown", func(s *State) {
			s.Ceph.Needed = nil
			for i := range s.Ceph.OSDs {
				s.Ceph.OSDs[i].Node = ""
			}
		}, []string{"?whether the cluster survives the loss of pve1, pve2 or pve3: Ceph was not asked whether its OSDs can stop"}},
		{"pvestatd hangs on a node", func(s *State) {
			s.Nodes[2].Silent, s.Nodes[2].Memory = true, 0
			s.Guests[0].Memory = 40 << 30
		}, []string{"pvestatd on pve3 reports nothing, so the state of its guests and storages is unknown; check `systemctl status pvestatd` and the storages there",
			"?whether the cluster survives the loss of pve1, pve2 or pve3: pvestatd on pve3 reports nothing, so the state of its guests and storages is unknown"}},
		{"an HA guest migrates", func(s *State) { s.HA.Services[0].State = "migrate" }, nil},
		{"an HA guest starts after its migration", func(s *State) { s.HA.Services[0].Running = false }, nil},
		{"an HA guest is in state error", func(s *State) { s.HA.Services[0].State = "error" },
			[]string{"HA guest vm:100 is in state error on pve1; HA has given up, and ignores it until you disable it and start it again"}},
		{"an HA guest is stopped as requested", func(s *State) { s.HA.Services[0].State, s.HA.Services[0].Requested = "stopped", "stopped" }, nil},
		{"HA is disarmed", func(s *State) { s.HA.Arming = pve.HADisarmed }, []string{"HA is disarmed: no guest fails over", ">the cluster does not survive the loss of pve1"}},
		{"the quorum device does not vote", func(s *State) { s.Votes.Expected, s.Votes.Majority, s.Votes.QDevice = 5, 3, true },
			[]string{"the quorum device does not vote", ">the cluster does not survive the loss of pve1, pve2 or pve3"}},
		{"the quorum device does not vote for another node than the reader", func(s *State) {
			s.Votes.Expected, s.Votes.Majority, s.Votes.QDevice, s.Votes.Device = 5, 3, true, 2
			s.Votes.Members = map[string]int{"pve1": 2, "pve2": 0, "pve3": 2}
		}, []string{
			"the quorum device does not vote for pve2; it votes for another node, so check `systemctl status corosync-qdevice` on pve2",
			">the cluster does not survive the loss of pve1 or pve3",
		}},
		{"a node was removed from the cluster", func(s *State) { s.Answers = []Answer{{Node: "pve4"}} },
			[]string{"pve4 is not a member of the cluster, and does not answer; remove it from the cluster file"}},
		{"the API is on the same network as a link that is down", func(s *State) { s.Answers, s.Links = []Answer{{Node: "pve3"}}, []Link{{"pve3", "0"}} },
			[]string{"corosync link 0 to pve3 is down", ">pve3 does not answer, neither its API nor SSH"}},
		{"a node belongs to no cluster", func(s *State) { s.Answers = []Answer{{Node: "pve4", API: true, Quorate: s.Quorate}} }, []string{"pve4 belongs to no cluster"}},
		{"a flag stops the recovery, and its health check is accepted", func(s *State) {
			s.Ceph.Health, s.Ceph.Flags, s.Ceph.Checks = "HEALTH_WARN", []string{"noout", "norecover"}, []Check{{Code: FlagsCheck}}
			*s = s.Accept([]string{FlagsCheck})
		}, []string{"the OSD flag norecover is set"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := healthy()
			tt.do(&s)
			var got []string
			for _, p := range s.Problems() {
				mark := ""
				if p.IsEffect() {
					mark = ">"
				}
				if p.Severity == Unknown {
					mark = "?"
				}
				got = append(got, mark+p.Sentence())
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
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
			s := State{Votes: &pve.Votes{Expected: tt.expected, Present: tt.device, Majority: tt.expected/2 + 1, Of: map[string]int{}, Members: map[string]int{}}}
			for i, n := range tt.votes {
				name := string(rune('a' + i))
				s.Nodes, s.Votes.Of[name] = append(s.Nodes, Node{Name: name, Online: true}), n
				s.Votes.Present += n
				s.Votes.Members[name] = tt.device
			}
			if got := s.Loss(tt.node).Reasons; (len(got) > 0) != tt.lost {
				t.Errorf("got %v", got)
			}
		})
	}
}

func TestLossOfHAGuestsWithoutMemoryElsewhere(t *testing.T) {
	s := healthy()
	s.Guests[0].Memory = 40 << 30
	if l := s.Loss("pve1"); len(l.Reasons) != 1 || l.Reasons[0].Text != "no other node has enough memory for vm:100 with 40.0 GiB" || l.Reasons[0].Accept != AcceptMemory {
		t.Errorf("got %+v", l)
	}
	if l := s.Loss("pve2"); len(l.Reasons) != 0 || l.Unknown != "" {
		t.Errorf("got %+v", l)
	}
}

func TestRecoveryOfCeph(t *testing.T) {
	const missing = "1200 object copies are missing or misplaced"
	for _, tt := range []struct {
		name string
		do   func(c *Ceph)
		want string
	}{
		{"nothing to do", func(c *Ceph) { c.ToRecover = 0 }, ""},
		{"recovery runs", func(c *Ceph) { c.RecoveryRate = 10 }, missing + ", done in about 2m 0s"},
		{"recovery stands", func(*Ceph) {}, missing},
		{"the only OSD of a host is down", func(c *Ceph) { c.OSDs[0].Up = false },
			missing + ". Ceph has no place for a third copy until OSDs are back"},
		{"one of two OSDs of a host is down", func(c *Ceph) { c.OSDs = append(c.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true}) },
			missing + ". Ceph makes new copies when an OSD has been down for 10 minutes (the default)"},
		{"the same with noout", func(c *Ceph) {
			c.OSDs = append(c.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true})
			c.Flags = []string{"noout"}
		}, missing + ". Ceph makes no new copies while the OSD flag noout is set"},
		{"the pools are unknown", func(c *Ceph) {
			c.OSDs[0].Up = false
			c.Pools = nil
		}, missing},
	} {
		s := healthy()
		s.Ceph.ToRecover = 1200
		tt.do(s.Ceph)
		line, _ := find(s.cephSection().Lines, func(l Line) bool { return l.Name == "recovery" })
		if line.Text != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, line.Text, tt.want)
		}
	}
}
