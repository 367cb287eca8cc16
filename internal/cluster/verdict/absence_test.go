package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
)

func TestTheVerdictUsesWhatTheExportersRemember(t *testing.T) {
	for want, change := range map[string]func(*cluster.State){
		"pve1 is offline [for 55s since 11:59:05]": func(s *cluster.State) {
			s.Absences = []cluster.Absence{{Node: "pve1", Since: s.At.Add(-57 * time.Second), How: cluster.Failed}}
			s.SetAlertState(&cluster.AlertState{Absences: []cluster.Absence{{Node: "pve1", Start: s.At.Add(-55 * time.Second)}}})
		},
		"pve1 is offline [seen for 20s since 11:59:40]": func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{
				Absences: []cluster.Absence{{Node: "pve1", Since: s.At.Add(-time.Hour)}},
				Alerts:   []cluster.Alert{{Code: cluster.NodeDown, Node: "pve1", Since: s.At.Add(-20 * time.Second), OnlySeen: true}},
			})
		},
		"1 HA guest is on pve1: vm:100 (web); HA has frozen it": func(s *cluster.State) {
			s.Absences = []cluster.Absence{{Node: "pve1", Life: cluster.Alive}}
			s.HA.Services[0].State = "freeze"
		},
		"1 HA guest is on pve1: vm:100 (web); nothing restarts it while HA is disarmed": func(s *cluster.State) {
			s.Absences = []cluster.Absence{{Node: "pve1", Life: cluster.Alive}}
			s.HA.Arming = "disarmed"
		},
		"1 HA guest is on pve1, which resets itself if it still runs": func(s *cluster.State) {
			s.Absences = []cluster.Absence{{Node: "pve1", Life: cluster.Alive}}
		},
		"HA may not be able to restart it":      func(s *cluster.State) { s.SetAlertState(&cluster.AlertState{MayStayOff: []string{"vm:100"}}) },
		"HA restarts it in about 190 s":         func(s *cluster.State) { s.RingChanged = s.At.Add(-10 * time.Second) },
		"which fails unless Ceph works by then": func(s *cluster.State) { s.Ceph = &cluster.Ceph{Silent: true} },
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
	s.Ended = []cluster.GuestEnd{{VMID: 105, At: s.At.Add(-4 * time.Minute)}}
	v := Of(s)
	const want = "ct:105 (old) has crashed, or was shut down from inside"
	if risk, _ := lookup.First(v.Risks, func(p cluster.Problem) bool { return p.Code == cluster.GuestEnded }); !v.Healthy() || risk.Sentence() != want {
		t.Errorf("got %+v, want the risk %q", v, want)
	}
	if got := GuestConditions(s, nil)[2].Condition; got != (Condition{cluster.Warning, "crashed or shut down from inside"}) {
		t.Errorf("its row has %v", got)
	}
}

func TestAProblemHasTheTimeOfTheAlertThatItNames(t *testing.T) {
	p := cluster.Problem{Code: cluster.NodeLossNotTolerated}
	addAlert(&p, cluster.Alert{Code: cluster.CephMonQuorumAtRisk, Since: time.Unix(100, 0), OnlySeen: true, Firing: true, Inhibited: true})
	addAlert(&p, cluster.Alert{Code: cluster.ClusterQuorumAtRisk, Since: time.Unix(400, 0), OnlySeen: true, Firing: true})
	if p.Since.Unix() != 400 {
		t.Errorf("got %+v", p)
	}
}
