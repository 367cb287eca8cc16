package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// expectLines checks that a verdict has one text, and lacks another.
func expectLines(t *testing.T, s cluster.State, has, lacks string) {
	t.Helper()
	if got := lines(s); !strings.Contains(got, has) || strings.Contains(got, lacks) {
		t.Errorf("want %q and not %q:%s", has, lacks, got)
	}
}

func TestAForcedQuorumDoesNotMakeTheOtherNodesOffline(t *testing.T) {
	s := named()
	powerOff(&s, "pve2", time.Minute)
	powerOff(&s, "pve3", time.Minute)
	expectLines(t, s, "pve3 is not reached, and 1 guest there may be off: vm:104 (db); pve1 has quorum without a majority", "is offline")
}

func TestANodeWithoutItsClusterFileSystemStillCountsForTheMajority(t *testing.T) {
	s := named()
	s.Nodes[1].Online = false
	s.Nodes[2].Online = false
	expectLines(t, s, "pve3 is offline", "without a majority")
}

func TestACutOffNodeWithoutHAGuestsDoesNotResetItself(t *testing.T) {
	s := named()
	s.Nodes[2].Online = false
	s.Absences = []cluster.Absence{{Node: "pve3", Since: s.At.Add(-time.Minute), Life: cluster.Alive}}
	expectLines(t, s, "1 guest without HA may still run, but cannot be managed: vm:104 (db)", "the reset of pve3")
}

func TestTwoQuorumsAreAProblemWithoutAPager(t *testing.T) {
	s := named()
	s.Nodes[1].Online = false
	s.Answers = []cluster.Answer{{Node: "pve2", Cluster: s.Name, API: true, Quorate: new(true), Reaches: []string{"pve2"}}}
	expectLines(t, s, "critical ClusterSplitView: pve2 does not reach pve1, and both have quorum", "has no quorum")
}

func TestAGuestThatNoExporterSawRunningIsNotCountedAsLost(t *testing.T) {
	s := named()
	powerOff(&s, "pve3", time.Hour)
	s.Guests[1].Status = "unknown"
	s.Guests[2].Status = "unknown"
	s.SetAlertState(&cluster.AlertState{Ran: []cluster.LastSeen{{VMID: 104, Ran: true}}})
	expectLines(t, s, "1 guest without HA may have been off before the loss: ct:105 (old)", "2 guests")
}

func TestAnHAGuestIsNamedWhileItMovesAfterAFailedStart(t *testing.T) {
	s := named()
	s.Guests[0].Status = "stopped"
	s.Guests[0].Lock = "migrate"
	s.HA.Services[0].State = "relocate"
	s.HA.Services[0].FailedNodes = 1
	expectLines(t, s, "HA guest vm:100 (web) should be started, but does not run on pve1", "HA tries to start it")
}

func TestAGuestWithoutItsHAAgentIsListedOnce(t *testing.T) {
	for _, state := range []pve.HAState{pve.HAServiceStarted, pve.HAServiceFreeze} {
		s := named()
		s.Guests[0].Status = "stopped"
		s.HA.Services[0].State = state
		s.HA.Updated = s.At
		s.HA.LRMs = []pve.HALRM{{Node: "pve1", Updated: s.At.Add(-5 * time.Minute)}}
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.GuestDown, Severity: cluster.Critical, Guest: cluster.Guest{ID: "vm:100"}, Summary: "It is off", Firing: true}}})

		expectLines(t, s, "critical GuestDown: HA guest vm:100 (web) should be started", "It is off")
		expectLines(t, s, "the HA agent (pve-ha-lrm) of pve1 does not report", "HA tries")

		s.Boots = []cluster.Boot{{Node: "pve1", At: s.At.Add(-40 * time.Second)}}
		expectLines(t, s, "GuestDown: HA guest", "HA cannot start it")

		s.Boots = []cluster.Boot{{Node: "pve1", At: s.At.Add(-5 * time.Minute)}, {Node: "pve2", At: s.At}}
		expectLines(t, s, "HA cannot start it", "HA tries")
	}
}

func TestAnAlertWithoutCurrentDataIsOnlyTheLastKnownState(t *testing.T) {
	for topic, sight := range map[string]cluster.Sight{
		"hardware": {MissedNodes: []string{"pve2"}},
		"ceph":     {MissedCeph: true},
		"ha":       {MissedQuorum: true},
	} {
		s := named()
		alert := cluster.Alert{Code: "Any", Topic: topic, Node: "pve2", Severity: cluster.Critical, Summary: "It is broken", Since: s.At, Firing: true}
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{alert}, Sight: cluster.Sight{MissedNodes: []string{"pve3"}}})
		expectLines(t, s, "critical Any: It is broken", "last known")
		s.AlertState.Sight = sight
		expectLines(t, s, "critical Any: last known state: It is broken", "since")
	}
}

func TestTheStateOutweighsAnOldAlert(t *testing.T) {
	s := named()
	s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.NodeDown, Node: "pve2", Severity: cluster.Critical, Summary: "Node pve2 is down", Firing: true}}})
	expectLines(t, s, "warning NodeDown: pve2 is online, but the alert NodeDown has not ended yet", "is down")
}

func TestTheGuestsOfANodeThatAnswersThePagerAreNotCalledOff(t *testing.T) {
	s := named()
	powerOff(&s, "pve3", time.Minute)
	s.SetAlertState(&cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}}})
	expectLines(t, s, "1 guest without HA may still run", "HA is off")
	s.SetAlertState(&cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}, Reset: []string{"pve3"}}})
	expectLines(t, s, "1 guest without HA is off", "may still run")
}

func TestDuringAnElectionOfCephTheForecastUsesItsLastAnswer(t *testing.T) {
	const restarts, fails = "HA restarts it in about", "fails unless Ceph works"
	for _, change := range []func(*cluster.Ceph){
		func(c *cluster.Ceph) { c.Checks = []cluster.Check{{Code: "POOL_FULL"}} },
		func(c *cluster.Ceph) { c.Needed = map[string]bool{"pve1": true} },
		func(c *cluster.Ceph) { c.Quorum = []string{"pve1", "pve2"} },
	} {
		s := named()
		s.Failover = nil // so the guest may have disks in Ceph
		powerOff(&s, "pve1", 20*time.Second)
		s.Ceph = &cluster.Ceph{Silent: true, LastAnswer: named().Ceph}
		expectLines(t, s, restarts, fails)
		change(s.Ceph.LastAnswer)
		expectLines(t, s, fails, restarts)
	}
}

func TestAnExporterThatMissedALossDoesNotTrustItsOldStatus(t *testing.T) {
	s := named()
	powerOff(&s, "pve3", time.Hour)
	s.Guests[1].Status = "unknown"
	s.LastSeen = []cluster.LastSeen{{VMID: 104}}
	s.Absences = []cluster.Absence{{Node: "pve3"}}
	expectLines(t, s, "may have been off before the loss: vm:104 (db)", "HA is off")
}

func TestANodeWithoutQuorumDoesNotCallItselfDown(t *testing.T) {
	s := named()
	s.Quorate = new(false)
	s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.NodeDown, Node: "pve1", Summary: "Node pve1 went down"}}, Sight: cluster.Sight{MissedQuorum: true}})
	expectLines(t, s, "pve1 runs, but the alert NodeDown has not ended yet", "went down")
}

func TestOneNodeWithMostVotesIsAMajority(t *testing.T) {
	s := named()
	powerOff(&s, "pve2", time.Minute)
	powerOff(&s, "pve3", time.Minute)
	for votes, want := range map[int]bool{2: true, 3: false} {
		s.Votes.Of = map[string]int{"pve1": votes}
		if got := lacksMajority(s); got != want {
			t.Errorf("with %d votes: got %v", votes, got)
		}
	}
}

func TestASignOfLifeMustBeNewerThanTheLoss(t *testing.T) {
	for name, add := range map[string]func(*cluster.State){
		"Ceph": func(s *cluster.State) { s.Ceph.MonNodes = append(s.Ceph.MonNodes, "pve3") },
		"a scrape": func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}}})
		},
		"a rule": func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Absences: []cluster.Absence{{Node: "pve3", Life: cluster.Alive}}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := named()
			powerOff(&s, "pve3", 13*time.Second)
			add(&s)
			expectLines(t, s, "1 guest without HA is in an unknown state", "may still run")
			s.At = s.At.Add(time.Minute)
			expectLines(t, s, "1 guest without HA may still run", "unknown state")
		})
	}
}

func TestTheCephLinkOfALostNodeIsUpOnlyAfterANewAnswer(t *testing.T) {
	s := named()
	powerOff(&s, "pve3", 13*time.Second)
	s.Absences = []cluster.Absence{{Node: "pve3", Since: s.At.Add(-13 * time.Second)}}
	for ago, want := range map[time.Duration]string{time.Second: "up", 12 * time.Second: "unknown"} {
		own := cluster.Network{Node: "pve1", Name: cluster.CephPublicNetwork, Peers: []cluster.NetworkPeer{{Node: "pve3", Answered: s.At.Add(-ago)}}}
		if got := CephNetworkCondition(s, own, "pve3", nil).Text; got != want {
			t.Errorf("with an answer %s ago: got %q, want %q", ago, got, want)
		}
	}
}

func TestTheCephLinkOfALostNodeIsUnknownWithoutBothTimes(t *testing.T) {
	s := named()
	powerOff(&s, "pve3", 13*time.Second)
	for name, tt := range map[string]struct{ answer, loss time.Time }{
		"the answer": {loss: s.At.Add(-13 * time.Second)},
		"the loss":   {answer: s.At.Add(-14 * time.Second)},
	} {
		s.Absences = []cluster.Absence{{Node: "pve3", Since: tt.loss}}
		own := cluster.Network{Node: "pve1", Name: cluster.CephPublicNetwork, Peers: []cluster.NetworkPeer{{Node: "pve3", Answered: tt.answer}}}
		if got := CephNetworkCondition(s, own, "pve3", nil).Text; got != "unknown" {
			t.Errorf("without the time of %s: got %q", name, got)
		}
	}
}

func TestOnlyAKnownLossOfQuorumExplainsUnknownNodes(t *testing.T) {
	for want, quorate := range map[string]*bool{"unknown": nil, "unknown without quorum": new(false)} {
		if got := Sections(cluster.State{Quorate: quorate})[1].Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
