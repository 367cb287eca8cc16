package cluster

import (
	"testing"
	"time"
)

func TestWhoseReportOfAnAbsenceCounts(t *testing.T) {
	early, late := time.Unix(100, 0), time.Unix(200, 0)
	for name, tt := range map[string]struct{ own, pager, want Absence }{
		"the times of the pager": {
			own:   Absence{Since: early, How: Failed},
			pager: Absence{Since: late, Start: late},
			want:  Absence{Since: late, Start: late, How: Failed},
		},
		"the own time of a departure that the pager lacks": {
			own:  Absence{Since: early, How: ShutDown},
			want: Absence{Since: early, Start: early, How: ShutDown},
		},
		"an own estimate is no start": {own: Absence{Since: early}, want: Absence{Since: early}},
		"an own failure and sign of life": {
			own:   Absence{How: Failed, Life: Alive},
			pager: Absence{How: ShutDown, Life: Dead},
			want:  Absence{How: Failed, Life: Alive},
		},
		"the pager's failure and sign of life": {
			own:   Absence{How: ShutDown, Life: Dead},
			pager: Absence{How: Failed, Life: Alive},
			want:  Absence{How: Failed, Life: Alive},
		},
	} {
		tt.own.Node, tt.pager.Node, tt.want.Node = "pve3", "pve3", "pve3"
		s := State{Absences: []Absence{tt.own}}
		s.SetAlertState(&AlertState{Absences: []Absence{tt.pager}})
		if got := s.AbsenceOf("pve3"); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestTheMergeDoesNotChangeTheFactsOfTheTracker(t *testing.T) {
	tracked := map[string]Continuity{"pve3": StayedInRing}
	s := State{Continuity: tracked}
	s.SetAlertState(&AlertState{Sight: Sight{Reset: []string{"pve3"}}})
	if s.Continuity["pve3"] != WasOff || tracked["pve3"] != StayedInRing {
		t.Errorf("the state has %v, and the tracker %v", s.Continuity, tracked)
	}
}
