package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

func TestAnEndListsOnlyProblemsThatHaveLasted(t *testing.T) {
	for age, isListed := range map[time.Duration]bool{0: false, 10 * time.Second: false, 40 * time.Second: true} {
		s := inCeph()
		blockPGs(&s)
		s.Ceph.Peering = s.Ceph.Inactive // only an alert has the age of this state
		s.SetAlertState(&cluster.AlertState{})
		if age > 0 {
			s.AlertState.Alerts = []cluster.Alert{{Code: cluster.CephPGsInactive, Severity: cluster.Critical, Since: s.At.Add(-age)}}
		}

		text := strings.Join(StoryOf(s, cluster.Alert{}).Lines, "\n")
		if strings.Contains(text, "inactive") != isListed || strings.Contains(text, "vm:") != isListed {
			t.Errorf("after %s, the end has %q", age, text)
		}
	}
}

func TestAnEndListsANodeThatWasJustLost(t *testing.T) {
	s := inCeph()
	powerOff(&s, "pve2", 5*time.Second)
	s.SetAlertState(&cluster.AlertState{})

	if text := strings.Join(StoryOf(s, cluster.Alert{}).Lines, "\n"); !strings.Contains(text, "pve2 is offline") {
		t.Errorf("the end has %q", text)
	}
}

func TestAnElectionWithoutALostNodeIsNoOutage(t *testing.T) {
	for silence, want := range map[time.Duration]cluster.Severity{20 * time.Second: cluster.Unknown, 40 * time.Second: cluster.Critical} {
		s := inCeph()
		s.Ceph = &cluster.Ceph{Silent: true, LastAnswer: s.Ceph, AnsweredAt: s.At.Add(-silence)}

		p, _ := lookup.First(Problems(s), func(p cluster.Problem) bool { return p.Code == cluster.CephMonitorsUnreachable })
		if section := cephSection(s); p.Severity != want || section.Severity != want {
			t.Errorf("after %s, the problem is %q and the section %q, want %q", silence, p.Severity, section.Severity, want)
		}
	}
}

// The alerts about Ceph wait during a loss of quorum, so at its end none of them has the age of the fault.
func TestAnEndListsAnOutageOfCephWithoutItsAlert(t *testing.T) {
	stuck := func(state string) func(*cluster.State) {
		return func(s *cluster.State) {
			s.Ceph.CountPGs(state, 4)
			s.Ceph.Checks = []cluster.Check{{Code: cephhealth.PGAvailability}}
		}
	}
	silent := func(age time.Duration) func(*cluster.State) {
		return func(s *cluster.State) {
			s.Ceph = &cluster.Ceph{Silent: true, LastAnswer: s.Ceph, AnsweredAt: s.At.Add(-age)}
		}
	}

	for _, tt := range []struct {
		name     string
		do       func(*cluster.State)
		isListed bool
	}{
		{"too few OSDs are back", stuck("undersized+peered"), true},
		{"placement groups stay stale", stuck("stale+active+clean"), true},
		{"placement groups peer", stuck("peering"), false},
		{"two hosts and the manager are not back", func(s *cluster.State) {
			s.Ceph.NoPGs = true
			s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
			s.Ceph.OSDs[1].Up = false
			s.Ceph.OSDs[2].Up = false
		}, true},
		{"the monitors elect a leader", silent(10 * time.Second), false},
		{"the monitors stay silent", silent(100 * time.Second), true},
		{"their last answer is too old to be kept", func(s *cluster.State) { s.Ceph = &cluster.Ceph{Silent: true} }, true},
	} {
		s := withDisks()
		tt.do(&s)
		s.SetAlertState(&cluster.AlertState{})

		text := strings.Join(StoryOf(s, cluster.Alert{}).Lines, "\n")
		if strings.Contains(text, "Ceph") != tt.isListed || strings.Contains(text, "vm:104") != tt.isListed {
			t.Errorf("%s: the end has %q", tt.name, text)
		}
	}
}
