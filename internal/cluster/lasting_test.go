package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

func TestAnEndListsOnlyProblemsThatHaveLasted(t *testing.T) {
	for age, isListed := range map[time.Duration]bool{0: false, 10 * time.Second: false, 40 * time.Second: true} {
		s := inCeph()
		blockPGs(&s)
		s.Ceph.Peering = s.Ceph.Inactive // only an alert has the age of this state
		s.SetPager(&Pager{})
		if age > 0 {
			s.Pager.Alerts = []Alert{{Code: CephPGsInactive, Severity: Critical, Since: s.At.Add(-age)}}
		}

		text := strings.Join(s.Story(Alert{}).Lines, "\n")
		if strings.Contains(text, "inactive") != isListed || strings.Contains(text, "vm:") != isListed {
			t.Errorf("after %s, the end has %q", age, text)
		}
	}
}

func TestAnEndListsANodeThatWasJustLost(t *testing.T) {
	s := inCeph()
	powerOff(&s, "pve2", 5*time.Second)
	s.SetPager(&Pager{})

	if text := strings.Join(s.Story(Alert{}).Lines, "\n"); !strings.Contains(text, "pve2 is offline") {
		t.Errorf("the end has %q", text)
	}
}

func TestStalePGsBlockOnlyIfCephReportsIt(t *testing.T) {
	c := Ceph{PGs: 33}
	c.CountPGs("stale+active+clean", 4)
	c.CountPGs("stale+undersized+peered", 1)
	if got := c.BlockedPGs(); got != 1 {
		t.Errorf("without the health check, %d are blocked, want 1", got)
	}

	c.Checks = []Check{{Code: cephhealth.PGAvailability}}
	if got := c.BlockedPGs(); got != 5 {
		t.Errorf("with the health check, %d are blocked, want 5", got)
	}
}

func TestAnElectionWithoutALostNodeIsNoOutage(t *testing.T) {
	for silence, want := range map[time.Duration]Severity{20 * time.Second: Unknown, 40 * time.Second: Critical} {
		s := inCeph()
		s.Ceph = &Ceph{Silent: true, LastAnswer: s.Ceph, AnsweredAt: s.At.Add(-silence)}

		p, _ := find(s.Problems(), func(p Problem) bool { return p.Code == CephMonitorsUnreachable })
		if section := s.cephSection(); p.Severity != want || section.Severity != want {
			t.Errorf("after %s, the problem is %q and the section %q, want %q", silence, p.Severity, section.Severity, want)
		}
	}
}

// The alerts about Ceph wait during a loss of quorum, so at its end none of them has the age of the fault.
func TestAnEndListsAnOutageOfCephWithoutItsAlert(t *testing.T) {
	stuck := func(state string) func(*State) {
		return func(s *State) {
			s.Ceph.CountPGs(state, 4)
			s.Ceph.Checks = []Check{{Code: cephhealth.PGAvailability}}
		}
	}
	silent := func(age time.Duration) func(*State) {
		return func(s *State) { s.Ceph = &Ceph{Silent: true, LastAnswer: s.Ceph, AnsweredAt: s.At.Add(-age)} }
	}

	for _, tt := range []struct {
		name     string
		do       func(*State)
		isListed bool
	}{
		{"too few OSDs are back", stuck("undersized+peered"), true},
		{"placement groups stay stale", stuck("stale+active+clean"), true},
		{"placement groups peer", stuck("peering"), false},
		{"two hosts and the manager are not back", func(s *State) {
			s.Ceph.NoPGs = true
			s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
			s.Ceph.OSDs[1].Up = false
			s.Ceph.OSDs[2].Up = false
		}, true},
		{"the monitors elect a leader", silent(10 * time.Second), false},
		{"the monitors stay silent", silent(100 * time.Second), true},
		{"their last answer is too old to be kept", func(s *State) { s.Ceph = &Ceph{Silent: true} }, true},
	} {
		s := withDisks()
		tt.do(&s)
		s.SetPager(&Pager{})

		text := strings.Join(s.Story(Alert{}).Lines, "\n")
		if strings.Contains(text, "Ceph") != tt.isListed || strings.Contains(text, "vm:104") != tt.isListed {
			t.Errorf("%s: the end has %q", tt.name, text)
		}
	}
}
