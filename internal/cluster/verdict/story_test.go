package verdict

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// InCeph is named with the disks of all guests on the storage rbd.
func inCeph() cluster.State {
	s := named()
	s.SourceNode = "pve1"
	s.Failover = &pve.Failover{FailoverConfig: pve.FailoverConfig{DisksOn: map[pve.GuestID][]string{}}}
	for _, g := range s.Guests {
		s.Failover.DisksOn[g.ID()] = []string{"rbd"}
	}
	for _, n := range s.Nodes {
		s.Storages = append(s.Storages, cluster.Storage{Name: "rbd", Node: n.Name, Type: "rbd", Content: "images", Shared: true, Available: true})
	}
	return s
}

func blockPGs(s *cluster.State) {
	s.Ceph.Inactive = 16
	s.Ceph.Checks = append(s.Ceph.Checks, cluster.Check{Code: cephhealth.PGAvailability})
}

// loseQuorum leaves pve1 alone, whose HA agent had its lock until some time ago.
func loseQuorum(s *cluster.State, ago time.Duration) {
	s.Quorate = new(false)
	s.HA = nil
	s.Votes.Present = 1
	s.Nodes[1].Online = false
	s.Nodes[2].Online = false
	s.Agents = []pve.HALRM{{Node: "pve1", State: pve.LRMActive, Updated: s.At.Add(-ago)}, {Node: "pve3", State: pve.LRMActive, Updated: s.At.Add(-ago)}}
}

func TestStory(t *testing.T) {
	const noQuorum = "pve1 has no quorum: no guest can start, and nothing can be changed; " +
		"nodes with HA guests reset themselves 60 s after the loss, and quorum returns only with 1 more vote"
	const notReached = `
- 2 nodes are not reached, but answer on another network: pve2, pve3
- 1 guest there may still run: vm:104 (db)`

	nodeDown := cluster.Alert{Code: cluster.NodeDown, Severity: cluster.Critical, Node: "pve3"}
	quorum := cluster.Alert{Code: cluster.ClusterQuorumLost, Severity: cluster.Critical}
	oldBackup := cluster.Alert{Code: "GuestBackupOld", Severity: cluster.Warning, Guest: cluster.Guest{ID: "vm:100"}, Summary: "old backup", Firing: true}
	hot := cluster.Alert{Code: "TemperatureCritical", Severity: cluster.Critical, Node: "pve2", Summary: "pve2 is too hot", Firing: true}
	stopped := cluster.Alert{Code: cluster.GuestDown, Severity: cluster.Critical, Guest: cluster.Guest{ID: "vm:100"}, Summary: "it does not run", Firing: true}
	silenced := hot
	silenced.Silenced = true

	for _, tt := range []struct {
		name     string
		do       func(s *cluster.State)
		about    cluster.Alert
		explains bool
		want     string
	}{
		{"a lost node names the OSD before it, and the guests that hang", func(s *cluster.State) {
			stopOSD(s, 1)
			powerOff(s, "pve3", time.Minute)
			blockPGs(s)
		}, nodeDown, true, `
Affected (storage rbd: I/O is blocked): 1 guest: vm:100 (web)
guests cannot read or write: 16 of 32 placement groups in Ceph are inactive; guests hang until enough OSDs are back
pve3 is offline
- 1 guest without HA is off; nothing starts it before pve3 is back, and then only with "Start at boot": vm:104 (db)
- Ceph monitor mon.pve3 is not in quorum
- osd.2 on pve3 is down
osd.1 on pve2 is down
32 of 32 placement groups are degraded; Ceph has no place for a second copy until OSDs are back
the cluster does not survive the loss of pve1 or pve2`},
		{"a loss of quorum names the guests that the watchdog ends", func(s *cluster.State) { loseQuorum(s, 20*time.Second) }, quorum, true, noQuorum + `
- pve1 resets itself unless quorum returns, which stops 1 guest: vm:100 (web)` + notReached},
		{"no reset is announced when its time is over", func(s *cluster.State) { loseQuorum(s, 2*time.Minute) }, quorum, true, noQuorum + notReached},
		{"after the reset, the message says that the guests are off", func(s *cluster.State) {
			loseQuorum(s, 2*time.Minute)
			s.Guests[0].Status = "stopped"
			s.NotJoined = true
		}, quorum, true, `pve1 has no quorum: no guest can start, and nothing can be changed; quorum returns only with 1 more vote
- pve1 has booted, and no guest has started there since` + notReached},
		{"a warning has only its effects", func(s *cluster.State) {
			stopOSD(s, 1)
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{hot}})
		}, cluster.Alert{Code: cluster.CephOSDDown, Severity: cluster.Warning, Node: "pve2", Daemon: "osd.1"}, false, `
32 of 32 placement groups are degraded; Ceph has no place for a third copy until OSDs are back`},
		{"an alert that the state does not show keeps its description", func(s *cluster.State) { s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{hot}}) }, hot, false, ""},
		{"and its guest is not listed again", func(s *cluster.State) { s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{stopped}}) }, stopped, false, ""},
		{"an alert keeps its description if its fault is over", func(*cluster.State) {}, nodeDown, false, ""},
		{"an end has other critical alerts, but no old backup", func(s *cluster.State) { s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{oldBackup, hot}}) }, cluster.Alert{}, false, `
pve2 is too hot`},
		{"and none that is silenced", func(s *cluster.State) { s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{silenced}}) }, cluster.Alert{}, false, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := inCeph()
			tt.do(&s)

			story := StoryOf(s, tt.about)
			if got := strings.Join(story.Lines, "\n"); got != strings.TrimPrefix(tt.want, "\n") || story.Explains != tt.explains {
				t.Errorf("explains: %t\n%s", story.Explains, got)
			}
		})
	}
}

func TestALongStoryKeepsTheProblemsWithGuests(t *testing.T) {
	var all []cluster.Problem
	for i := range 20 {
		all = append(all, cluster.Problem{Text: fmt.Sprint("fault ", i)})
	}
	all = append(all, cluster.Problem{Text: "1 guest is off", Guests: []cluster.Guest{{ID: "vm:100"}}})

	lines := newStory(all).Lines
	if d := cmp.Diff([]string{"fault 14", "1 guest is off: vm:100", "`quorate status` shows 5 more problems"}, lines[14:]); d != "" {
		t.Error(d)
	}
}

func TestAnEffectWithoutItsCauseHasNoDash(t *testing.T) {
	all := []cluster.Problem{{Code: cluster.CephOSDDown, Text: "osd.1 is down"}, {Text: "osd.2 is down", Cause: nodeDown("pve3")}}
	if d := cmp.Diff([]string{"osd.1 is down", "osd.2 is down"}, newStory(all).Lines); d != "" {
		t.Error(d)
	}
}

func TestGuestsWithoutStorageAreOnlyThoseOfTheReader(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *cluster.State)
		want string
	}{
		{"healthy", func(*cluster.State) {}, "[]"},
		{"placement groups are inactive", blockPGs, "[vm:100 (web)]"},
		{"the monitors hold an election", func(s *cluster.State) {
			powerOff(s, "pve3", 10*time.Second)
			s.Absences = []cluster.Absence{{Node: "pve3", Since: s.At.Add(-10 * time.Second)}}
			s.Ceph = &cluster.Ceph{Silent: true}
		}, "[]"},
		{"the monitors stay silent", func(s *cluster.State) { s.Ceph = &cluster.Ceph{Silent: true} }, "[]"},
	} {
		s := inCeph()
		tt.do(&s)
		if got := fmt.Sprint(GuestsWithoutStorage(s)); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestGuestsOnSilentCephAreNamedOnlyWhileTheMonitorsAreSilent(t *testing.T) {
	blocked, silent := inCeph(), inCeph()
	blockPGs(&blocked)
	silent.Ceph = &cluster.Ceph{Silent: true}

	if got := fmt.Sprint(GuestsOnSilentCeph(blocked), GuestsOnSilentCeph(silent)); got != "[] [vm:100 (web)]" {
		t.Errorf("with blocked placement groups, and with silent monitors: %s", got)
	}
}

func TestOnlyANodeThatIsKnownToLackQuorumResetsItself(t *testing.T) {
	outage := cluster.Alert{Code: cluster.ClusterQuorumLost, Firing: true}
	for _, tt := range []struct {
		name string
		do   func(s *cluster.State)
		want string
	}{
		{"it is not reached", func(*cluster.State) {}, "[]"},
		{"it answers the pager, and can have quorum", func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}}})
		}, "[]"},
		{"no node that answers has quorum", func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{outage}, Sight: cluster.Sight{Answering: []string{"pve3"}}})
		}, "[vm:104 (db)]"},
		{"its HA agent was in maintenance", func(s *cluster.State) {
			s.Nodes[2].Online = true
			s.Agents[1].State = pve.LRMInMaintenance
		}, "[]"},
		{"its HA agent was idle", func(s *cluster.State) {
			s.Nodes[2].Online = true
			s.Agents[1].State = pve.LRMIdle
		}, "[]"},
	} {
		s := inCeph()
		loseQuorum(&s, 20*time.Second)
		tt.do(&s)
		if got := fmt.Sprint(GuestsBeforeReset(s, "pve3")); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}
