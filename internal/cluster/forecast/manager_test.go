package forecast

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// A managerRun is a random cluster, and the nodes that the HA manager of Proxmox VE chose in its test harness after one node was
// switched off: pve-ha-manager 5.2.0 for Proxmox VE 9, and 4.0.7 for 8.
type managerRun struct {
	Seed        int
	Version     pve.Text
	Nodes       []string
	Maintenance string
	Lost        string
	Files       map[string]string // below /etc/pve
	Guests      []struct {
		SID, Node, Requested, State string
		Running                     bool
	}
	Picked map[string]string // by SID; "" if the manager found no node
}

func (r managerRun) state() cluster.State {
	s := cluster.State{Quorate: new(true), HA: &pve.HA{Arming: pve.HAArmed}, Ceph: &cluster.Ceph{Absent: true}, Votes: clustertest.VotesOf(r.Nodes...)}
	s.Votes.Majority = 1
	for _, name := range r.Nodes {
		n := cluster.Node{Name: name, Online: true, HA: pve.HANodeOnline, Memory: 64 << 30}
		if name == r.Maintenance {
			n.HA = pve.HANodeMaintenance
		}
		s.Nodes = append(s.Nodes, n)
	}
	var guests []pve.Guest
	needs := map[pve.GuestID]pve.GuestNeeds{}
	for _, g := range r.Guests {
		kind, number, _ := strings.Cut(pve.HAService{SID: g.SID}.ID(), "/")
		vmid, _ := strconv.Atoi(number)
		guest := pve.Guest{VMID: vmid, Memory: 1 << 20, Kind: kind, Node: g.Node, Status: "stopped"}
		if g.Running {
			guest.Status = "running"
		}
		guests = append(guests, guest)
		needs[pve.GuestID{Kind: kind, VMID: vmid}] = pve.GuestNeeds{}
		if g.Requested != "" {
			s.HA.Services = append(s.HA.Services, pve.HAService{SID: g.SID, Node: g.Node, State: pve.HAState(g.State), Requested: pve.HARequest(g.Requested)})
		}
	}
	s.SetGuests(guests)
	s.Failover = &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(r.Files, needs), Offers: pve.Offers{Version: pve.Version{Version: r.Version}}}
	return s
}

func TestTheForecastChoosesTheNodesOfTheHAManager(t *testing.T) {
	file, err := os.Open("testdata/ha-manager.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	var clusters, guests, withoutNode, open int
	for runs := json.NewDecoder(text); runs.More(); clusters++ {
		var r managerRun
		if err := runs.Decode(&r); err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, g := range NodeLoss(r.state(), r.Lost).Guests {
			if !g.HA {
				continue
			}
			got[g.ID] = g.Target
			guests++
			if g.Candidates != nil {
				open++
			}
			if g.Target == "" {
				withoutNode++
			}
			if (g.Outcome == Starts) != (g.Target != "") {
				t.Errorf("%s, seed %d: %s %s", r.Version, r.Seed, g.ID, g.Result())
			}
		}
		if diff := cmp.Diff(r.Picked, got); diff != "" {
			t.Errorf("%s, seed %d (-HA manager +forecast):\n%s", r.Version, r.Seed, diff)
		}
	}
	t.Logf("%d clusters, %d guests, %d of them without a node, %d with an open choice", clusters, guests, withoutNode, open)
	if clusters < 750 || withoutNode == 0 || open > guests/100 {
		t.Error("the recording is not complete, or the forecast leaves too many choices open")
	}
}
