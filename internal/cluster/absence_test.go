package cluster

import (
	"strings"
	"testing"
	"time"
)

func TestTheVerdictUsesWhatTheExportersRemember(t *testing.T) {
	for want, change := range map[string]func(*State){
		"pve1 is offline [for 55s since 11:59:05]": func(s *State) {
			s.Absences = []Absence{{Node: "pve1", Since: s.At.Add(-57 * time.Second), How: Failed}}
			s.Pager = &Pager{Absences: []Absence{{Node: "pve1", Start: s.At.Add(-55 * time.Second)}}}
		},
		"pve1 is offline [seen for 20s since 11:59:40]": func(s *State) {
			s.Pager = &Pager{
				Absences: []Absence{{Node: "pve1", Since: s.At.Add(-time.Hour)}},
				Alerts:   []Alert{{Code: NodeDown, Node: "pve1", Since: s.At.Add(-20 * time.Second), OnlySeen: true}},
			}
		},
		"1 HA guest is on pve1, which resets itself if it still runs": func(s *State) {
			s.Absences = []Absence{{Node: "pve1", Life: Alive}}
		},
		"HA may not be able to restart it":      func(s *State) { s.Pager = &Pager{MayStayOff: []string{"vm:100"}} },
		"HA restarts it in about 190 s":         func(s *State) { s.RingChanged = s.At.Add(-10 * time.Second) },
		"which fails unless Ceph works by then": func(s *State) { s.Ceph = &Ceph{Silent: true} },
	} {
		s := named()
		s.Failover = nil // so the guest may have disks in Ceph
		powerOff(&s, "pve1", time.Minute)
		without := lines(s)
		change(&s)
		if got := lines(s); !strings.Contains(got, want) || strings.Contains(without, want) {
			t.Errorf("want %q only after the change:%s", want, got)
		}
	}
}

func TestAGuestThatHasEndedIsShownButIsNoProblem(t *testing.T) {
	s := named()
	s.Ended = []GuestEnd{{VMID: 105, At: s.At.Add(-4 * time.Minute)}}
	v := s.Verdict()
	const want = "ct:105 (old) has crashed, or was shut down from inside"
	if risk, _ := find(v.Risks, func(p Problem) bool { return p.Code == GuestEnded }); !v.Healthy() || risk.Sentence() != want {
		t.Errorf("got %+v, want the risk %q", v, want)
	}
	if got := s.GuestConditions(nil)[2].Condition; got != (Condition{Warning, "crashed or shut down from inside"}) {
		t.Errorf("its row has %v", got)
	}
}

func TestAProblemHasTheTimeOfTheAlertThatItNames(t *testing.T) {
	p := Problem{Code: NodeLossNotTolerated}
	p.add(Alert{Code: CephMonQuorumAtRisk, Since: time.Unix(100, 0), OnlySeen: true, Firing: true, Inhibited: true})
	p.add(Alert{Code: ClusterQuorumAtRisk, Since: time.Unix(400, 0), OnlySeen: true, Firing: true})
	if p.Since.Unix() != 400 {
		t.Errorf("got %+v", p)
	}
}
