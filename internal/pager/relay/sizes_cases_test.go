package relay

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// clusterOfSize returns a healthy cluster whose guests have their disks in Ceph. Half of the guests of each node are under HA.
func clusterOfSize(nodes, guests int) cluster.State {
	s := cluster.State{Name: "lab", SourceNode: "pve1", Quorate: new(true), At: endNow()}
	s.HA = &pve.HA{Master: "pve1", Arming: pve.HAArmed, Updated: s.At}
	s.Ceph = &cluster.Ceph{Node: "pve1", Health: "HEALTH_OK", PGs: 512, Pools: []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}}
	s.Failover = &pve.Failover{FailoverConfig: pve.FailoverConfig{DisksOn: map[pve.GuestID][]string{}, Guests: map[int]pve.GuestNeeds{}}}
	for i := range nodes {
		name := fmt.Sprint("pve", i+1)
		s.Nodes = append(s.Nodes, cluster.Node{Name: name, Online: true, HA: pve.HANodeOnline, Memory: 512 << 30})
		s.Agents = append(s.Agents, pve.HALRM{Node: name, State: pve.LRMActive, Updated: s.At.Add(-20 * time.Second)})
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: i, Node: name, Up: true, In: true})
		s.Storages = append(s.Storages, cluster.Storage{Name: "rbd", Node: name, Type: "rbd", Content: "images", Shared: true, Available: true})
	}
	s.HA.LRMs = s.Agents
	s.Ceph.Num = nodes
	s.Ceph.Up = nodes

	var all []pve.Guest
	for i := range guests {
		g := pve.Guest{VMID: 100 + i, Kind: "qemu", Name: fmt.Sprintf("k8s-worker-%03d", i), Node: s.Nodes[i%nodes].Name, Status: "running"}
		all = append(all, g)
		s.Failover.DisksOn[g.ID()] = []string{"rbd"}
		s.Failover.Guests[g.VMID] = pve.GuestNeeds{}
		if i/nodes%2 == 0 {
			s.HA.Services = append(s.HA.Services, pve.HAService{SID: g.SID(), Known: true, State: "started", Node: g.Node, Running: true, Requested: "started"})
		}
	}
	s.SetGuests(all)
	return s
}

// loseNodes switches off some nodes, from pve3 on.
func loseNodes(s *cluster.State, count int) {
	for i := 2; i < 2+count; i++ {
		s.Nodes[i].Online = false
		s.Ceph.OSDs[i].Up = false
		s.Ceph.Up--
	}
}

// A sizeCase is a fault, its alert, and the words that its message must have, in this order.
type sizeCase struct {
	name    string
	cause   func(s *cluster.State)
	alert   cluster.Alert
	summary string
	others  int // further alerts of the group
	want    []string
}

func casesOfSize(nodes, guests int) []sizeCase {
	nodeDown := cluster.Alert{Code: cluster.NodeDown, Severity: cluster.Critical, Node: "pve3"}
	quorum := cluster.Alert{Code: cluster.ClusterQuorumLost, Severity: cluster.Critical}
	inError := cluster.Alert{Code: cluster.HAServiceError, Severity: cluster.Critical, Guest: cluster.Guest{ID: "vm:101"}}
	lostNode := []string{"pve3 is offline", "HA guests are off; HA ", "without HA are off; nothing starts them"}
	minority := (nodes - 1) / 2

	return []sizeCase{
		{"a node is down", func(s *cluster.State) { loseNodes(s, 1) }, nodeDown, "Node pve3 is down", 0, lostNode},
		{"almost half of the nodes are down", func(s *cluster.State) { loseNodes(s, minority) }, nodeDown, "Node pve3 is down", minority - 1, lostNode},
		{"a node and an OSD are down", func(s *cluster.State) {
			loseNodes(s, 1)
			s.Ceph.OSDs[1].Up = false
			s.Ceph.Inactive = 100
			s.Ceph.Checks = []cluster.Check{{Code: cephhealth.PGAvailability}}
		}, nodeDown, "Node pve3 is down", 0, slices.Concat(
			[]string{"Guests hang: Node pve3 is down", fmt.Sprint(guests-guests/nodes, " guests: vm:100")}, lostNode, []string{"osd.1 on pve2 is down"},
		)},
		{"corosync is cut between all nodes", func(s *cluster.State) {
			s.Quorate = new(false)
			s.HA = nil
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: quorum.Code, Firing: true}}, Sight: cluster.Sight{Answering: s.NodeNames()}})
			for i := 1; i < nodes; i++ {
				s.Nodes[i].Online = false
			}
		}, quorum, "The cluster has no quorum", 0, []string{"no guest can start", fmt.Sprint(nodes, " nodes reset"), fmt.Sprint("stops ", guests, " guests: vm:100")}},
		{"all other nodes are dead", func(s *cluster.State) {
			s.Quorate = new(false)
			s.HA = nil
			s.Ceph = &cluster.Ceph{Silent: true}
			for i := 1; i < nodes; i++ {
				s.Nodes[i].Online = false
			}
		}, quorum, "No quorum on pve1", 0, []string{
			"pve1 resets itself", fmt.Sprint(nodes-1, " nodes are not reached: pve2"), fmt.Sprint(guests-guests/nodes, " guests there may be off"),
		}},
		{"all HA guests are in state error", func(s *cluster.State) {
			for i := range s.HA.Services {
				s.HA.Services[i].State = pve.HAServiceError
			}
		}, inError, "HA guest vm:101 is in state error", guests/2 - 1, []string{"error on pve2; HA has given up", "more guests have a problem of this kind: vm:100"}},
	}
}

// message returns the message about the fault in a cluster.
func (in sizeCase) message(s cluster.State) Message {
	in.cause(&s)
	a := Alert{
		Status:   "firing",
		StartsAt: s.At,
		Labels:   map[string]string{"alertname": string(in.alert.Code), "severity": "critical"},
		Annotations: map[string]string{
			"summary":         in.summary,
			"first_step":      runbooks.FirstStep(string(in.alert.Code)),
			runbookAnnotation: "https://192.0.2.11:9921" + in.alert.Code.Runbook(),
		},
		page: "https://192.0.2.11:9921/",
	}
	return Message{Alerts: slices.Repeat([]Alert{a}, 1+in.others), story: verdict.StoryOf(s, in.alert)}
}
