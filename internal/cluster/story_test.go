package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// inCeph is named with the disks of all guests on the storage rbd.
func inCeph() State {
	s := named()
	s.Reader = "pve1"
	s.Failover = &pve.Failover{FailoverConfig: pve.FailoverConfig{DisksOn: map[pve.GuestID][]string{}}}
	for _, g := range s.Guests {
		s.Failover.DisksOn[g.ID()] = []string{"rbd"}
	}
	for _, n := range s.Nodes {
		s.Storages = append(s.Storages, Storage{Name: "rbd", Node: n.Name, Type: "rbd", Content: "images", Shared: true, Available: true})
	}
	return s
}

func blockPGs(s *State) {
	s.Ceph.Inactive = 16
	s.Ceph.Checks = append(s.Ceph.Checks, Check{Code: cephhealth.PGAvailability})
}

// loseQuorum leaves pve1 alone, whose HA agent had its lock until some time ago.
func loseQuorum(s *State, ago time.Duration) {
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

	nodeDown := Alert{Code: NodeDown, Severity: Critical, Node: "pve3"}
	quorum := Alert{Code: ClusterQuorumLost, Severity: Critical}
	oldBackup := Alert{Code: "GuestBackupOld", Severity: Warning, Guest: Guest{ID: "vm:100"}, Summary: "old backup", Firing: true}
	hot := Alert{Code: "TemperatureCritical", Severity: Critical, Node: "pve2", Summary: "pve2 is too hot", Firing: true}
	stopped := Alert{Code: GuestDown, Severity: Critical, Guest: Guest{ID: "vm:100"}, Summary: "it does not run", Firing: true}
	silenced := hot
	silenced.Silenced = true

	for _, tt := range []struct {
		name     string
		do       func(s *State)
		about    Alert
		explains bool
		want     string
	}{
		{"a lost node names the OSD before it, and the guests that hang", func(s *State) {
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
		{"a loss of quorum names the guests that the watchdog ends", func(s *State) { loseQuorum(s, 20*time.Second) }, quorum, true, noQuorum + `
- pve1 resets itself unless quorum returns, which stops 1 guest: vm:100 (web)` + notReached},
		{"no reset is announced when its time is over", func(s *State) { loseQuorum(s, 2*time.Minute) }, quorum, true, noQuorum + notReached},
		{"a warning has only its effects", func(s *State) {
			stopOSD(s, 1)
			s.Pager = &Pager{Alerts: []Alert{hot}}
		}, Alert{Code: CephOSDDown, Severity: Warning, Node: "pve2", Daemon: "osd.1"}, false, `
32 of 32 placement groups are degraded; Ceph has no place for a third copy until OSDs are back`},
		{"an alert that the state does not show keeps its description", func(s *State) { s.Pager = &Pager{Alerts: []Alert{hot}} }, hot, false, ""},
		{"and its guest is not listed again", func(s *State) { s.Pager = &Pager{Alerts: []Alert{stopped}} }, stopped, false, ""},
		{"an alert keeps its description if its fault is over", func(*State) {}, nodeDown, false, ""},
		{"an end has other critical alerts, but no old backup", func(s *State) { s.Pager = &Pager{Alerts: []Alert{oldBackup, hot}} }, Alert{}, false, `
pve2 is too hot`},
		{"and none that is silenced", func(s *State) { s.Pager = &Pager{Alerts: []Alert{silenced}} }, Alert{}, false, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := inCeph()
			tt.do(&s)

			story := s.Story(tt.about)
			if got := strings.Join(story.Lines, "\n"); got != strings.TrimPrefix(tt.want, "\n") || story.Explains != tt.explains {
				t.Errorf("explains: %t\n%s", story.Explains, got)
			}
		})
	}
}

func TestALongStoryKeepsTheProblemsWithGuests(t *testing.T) {
	var all []Problem
	for i := range 20 {
		all = append(all, Problem{Text: fmt.Sprint("fault ", i)})
	}
	all = append(all, Problem{Text: "1 guest is off", Guests: []Guest{{ID: "vm:100"}}})

	lines := newStory(all).Lines
	if d := cmp.Diff([]string{"fault 14", "1 guest is off: vm:100", "`quorate status` shows 5 more problems"}, lines[14:]); d != "" {
		t.Error(d)
	}
}

func TestAnEffectWithoutItsCauseHasNoDash(t *testing.T) {
	all := []Problem{{Code: CephOSDDown, Text: "osd.1 is down"}, {Text: "osd.2 is down", Cause: nodeDown("pve3")}}
	if d := cmp.Diff([]string{"osd.1 is down", "osd.2 is down"}, newStory(all).Lines); d != "" {
		t.Error(d)
	}
}

func TestGuestsWithoutStorageAreOnlyThoseOfTheReader(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *State)
		want string
	}{
		{"healthy", func(*State) {}, "[]"},
		{"placement groups are inactive", blockPGs, "[vm:100 (web)]"},
		{"the monitors hold an election", func(s *State) {
			powerOff(s, "pve3", 10*time.Second)
			s.Absences = []Absence{{Node: "pve3", Since: s.At.Add(-10 * time.Second)}}
			s.Ceph = &Ceph{Silent: true}
		}, "[]"},
		{"the monitors stay silent", func(s *State) { s.Ceph = &Ceph{Silent: true} }, "[]"},
	} {
		s := inCeph()
		tt.do(&s)
		if got := fmt.Sprint(s.GuestsWithoutStorage()); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestGuestsOnSilentCephAreNamedOnlyWhileTheMonitorsAreSilent(t *testing.T) {
	blocked, silent := inCeph(), inCeph()
	blockPGs(&blocked)
	silent.Ceph = &Ceph{Silent: true}

	if got := fmt.Sprint(blocked.GuestsOnSilentCeph(), silent.GuestsOnSilentCeph()); got != "[] [vm:100 (web)]" {
		t.Errorf("with blocked placement groups, and with silent monitors: %s", got)
	}
}

func TestOnlyANodeThatIsKnownToLackQuorumResetsItself(t *testing.T) {
	outage := Alert{Code: ClusterQuorumLost, Firing: true}
	for _, tt := range []struct {
		name string
		do   func(s *State)
		want string
	}{
		{"it is not reached", func(*State) {}, "[]"},
		{"it answers the pager, and can have quorum", func(s *State) { s.Pager = &Pager{Sight: Sight{Answering: []string{"pve3"}}} }, "[]"},
		{"no node that answers has quorum", func(s *State) {
			s.Pager = &Pager{Alerts: []Alert{outage}, Sight: Sight{Answering: []string{"pve3"}}}
		}, "[vm:104 (db)]"},
		{"its HA agent was in maintenance", func(s *State) {
			s.Nodes[2].Online = true
			s.Agents[1].State = pve.LRMInMaintenance
		}, "[]"},
		{"its HA agent was idle", func(s *State) {
			s.Nodes[2].Online = true
			s.Agents[1].State = pve.LRMIdle
		}, "[]"},
	} {
		s := inCeph()
		loseQuorum(&s, 20*time.Second)
		tt.do(&s)
		if got := fmt.Sprint(s.GuestsBeforeReset("pve3")); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}
