package verdict

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestProblems(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *cluster.State)
		want []string // unknown values begin with ?, effects with >
	}{
		{"healthy", func(*cluster.State) {}, nil},
		{"nothing was read", func(s *cluster.State) { *s = cluster.State{} }, []string{"?quorum", "?Ceph"}},
		{"the HA manager cannot be read", func(s *cluster.State) {
			s.HA, s.Unread = nil, map[cluster.Part]error{cluster.PartHA: errors.New("no answer")}
		}, []string{"?the HA manager: no answer"}},
		{"the guests cannot be read", func(s *cluster.State) {
			s.Guests, s.Unread = nil, map[cluster.Part]error{cluster.PartNodes: errors.New("no answer")}
		},
			[]string{"?nodes and guests: no answer"}},
		{"Ceph does not know whether OSDs can stop", func(s *cluster.State) { delete(s.Ceph.Needed, "pve2"); s.Ceph.Unsure = "EAGAIN" },
			[]string{"?whether the cluster survives the loss of pve2: EAGAIN"}},
		{"the nodes of the OSDs are unknown", func(s *cluster.State) {
			s.Ceph.Needed = nil
			for i := range s.Ceph.OSDs {
				s.Ceph.OSDs[i].Node = ""
			}
		}, []string{"?whether the cluster survives the loss of pve1, pve2 or pve3: Ceph was not asked whether its OSDs can stop"}},
		{"pvestatd hangs on a node", func(s *cluster.State) {
			s.Nodes[2].Silent, s.Nodes[2].Memory = true, 0
			s.Guests[0].Memory = 40 << 30
		}, []string{"pvestatd on pve3 reports nothing, so the state of its guests and storages is unknown; check `systemctl status pvestatd` and the storages there",
			"?whether the cluster survives the loss of pve1, pve2 or pve3: pvestatd on pve3 reports nothing, so the state of its guests and storages is unknown"}},
		{"an HA guest migrates", func(s *cluster.State) { s.HA.Services[0].State = "migrate" }, nil},
		{"an HA guest starts after its migration", func(s *cluster.State) { s.HA.Services[0].Running = false }, nil},
		{"an HA guest is in state error", func(s *cluster.State) { s.HA.Services[0].State = "error" },
			[]string{"HA guest vm:100 is in state error on pve1; HA has given up, and ignores it until you disable it and start it again"}},
		{"an HA guest is stopped as requested", func(s *cluster.State) { s.HA.Services[0].State, s.HA.Services[0].Requested = "stopped", "stopped" }, nil},
		{"HA is disarmed", func(s *cluster.State) { s.HA.Arming = pve.HADisarmed }, []string{"HA is disarmed: no guest fails over", ">the cluster does not survive the loss of pve1"}},
		{"the quorum device does not vote", func(s *cluster.State) { s.Votes.Expected, s.Votes.Majority, s.Votes.QDevice = 5, 3, true },
			[]string{"the quorum device does not vote", ">the cluster does not survive the loss of pve1, pve2 or pve3"}},
		{"the quorum device does not vote for another node than the reader", func(s *cluster.State) {
			s.Votes.Expected, s.Votes.Majority, s.Votes.QDevice, s.Votes.Device = 5, 3, true, 2
			s.Votes.Members = map[string]int{"pve1": 2, "pve2": 0, "pve3": 2}
		}, []string{
			"the quorum device does not vote for pve2; it votes for another node, so check `systemctl status corosync-qdevice` on pve2",
			">the cluster does not survive the loss of pve1 or pve3",
		}},
		{"a node was removed from the cluster", func(s *cluster.State) { s.Answers = []cluster.Answer{{Node: "pve4"}} },
			[]string{"pve4 is not a member of the cluster, and does not answer; remove it from the cluster file"}},
		{"the API is on the same network as a link that is down", func(s *cluster.State) {
			s.Answers, s.Links = []cluster.Answer{{Node: "pve3"}}, []cluster.Link{{Peer: "pve3", Number: "0"}}
		},
			[]string{"corosync link 0 to pve3 is down", ">pve3 does not answer, neither its API nor SSH"}},
		{"a node belongs to no cluster", func(s *cluster.State) { s.Answers = []cluster.Answer{{Node: "pve4", API: true, Quorate: s.Quorate}} }, []string{"pve4 belongs to no cluster"}},
		{"a flag stops the recovery, and its health check is accepted", func(s *cluster.State) {
			s.Ceph.Health, s.Ceph.Flags, s.Ceph.Checks = "HEALTH_WARN", []string{"noout", "norecover"}, []cluster.Check{{Code: cluster.FlagsCheck}}
			*s = s.Accept([]string{cluster.FlagsCheck})
		}, []string{"the OSD flag norecover is set"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := clustertest.Healthy()
			tt.do(&s)
			var got []string
			for _, p := range Problems(s) {
				mark := ""
				if p.IsEffect() {
					mark = ">"
				}
				if p.Severity == cluster.Unknown {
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

func TestRecoveryOfCeph(t *testing.T) {
	const missing = "1200 object copies are missing or misplaced"
	for _, tt := range []struct {
		name string
		do   func(c *cluster.Ceph)
		want string
	}{
		{"nothing to do", func(c *cluster.Ceph) { c.ToRecover = 0 }, ""},
		{"recovery runs", func(c *cluster.Ceph) { c.RecoveryRate = 10 }, missing + ", done in about 2m 0s"},
		{"recovery stands", func(*cluster.Ceph) {}, missing},
		{"the only OSD of a host is down", func(c *cluster.Ceph) { c.OSDs[0].Up = false },
			missing + ". Ceph has no place for a third copy until OSDs are back"},
		{"one of two OSDs of a host is down", func(c *cluster.Ceph) { c.OSDs = append(c.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true}) },
			missing + ". Ceph makes new copies when an OSD has been down for 10 minutes (the default)"},
		{"the same with noout", func(c *cluster.Ceph) {
			c.OSDs = append(c.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true})
			c.Flags = []string{"noout"}
		}, missing + ". Ceph makes no new copies while the OSD flag noout is set"},
		{"the pools are unknown", func(c *cluster.Ceph) {
			c.OSDs[0].Up = false
			c.Pools = nil
		}, missing},
	} {
		s := clustertest.Healthy()
		s.Ceph.ToRecover = 1200
		tt.do(s.Ceph)
		line, _ := lookup.First(cephSection(s).Lines, func(l Line) bool { return l.Name == "recovery" })
		if line.Text != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, line.Text, tt.want)
		}
	}
}
