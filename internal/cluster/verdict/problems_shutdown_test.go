package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// shutDown is a cluster whose node pve3 has left a minute ago. vm:104 has stopped just before, and ct:105 an hour before.
func shutDown() cluster.State {
	s := named()
	powerOff(&s, "pve3", time.Minute)
	left := s.At.Add(-time.Minute)
	s.Guests[1].Status = pve.StatusStopped
	s.Absences = []cluster.Absence{{Node: "pve3", Since: left, How: cluster.ShutDown}}
	s.LastSeen = []cluster.LastSeen{{VMID: 104, Stopped: left.Add(-20 * time.Second)}, {VMID: 105, Stopped: left.Add(-time.Hour)}}
	return s
}

func TestAShutdownIsNamedWithItsGuests(t *testing.T) {
	const want = `
critical NodeDown: pve3 was shut down or rebooted [for 1m 0s since 11:59:00]
  warning NodeDown: 1 guest without HA stopped during or shortly before the shutdown: vm:104 (db); nothing starts it before pve3 is back`
	if got := lines(shutDown()); !strings.HasPrefix(got, want) {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestAShutdownNeedsAWitnessAndNoContradiction(t *testing.T) {
	for name, change := range map[string]func(*cluster.State){
		"nobody has seen it leave": func(s *cluster.State) { s.Absences[0].How = "" },
		"another exporter saw a failure": func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Absences: []cluster.Absence{{Node: "pve3", How: cluster.Failed}}})
		},
		"the node still runs": func(s *cluster.State) { s.Absences[0].Life = cluster.Alive },
	} {
		s := shutDown()
		change(&s)
		if got := lines(s); !strings.Contains(got, "pve3 is offline") || strings.Contains(got, "shut") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestNoTaskIsBlamedOnlyForAGuestThatHasRunSinceTheBoot(t *testing.T) {
	const (
		off    = "ct:105 (old) does not run"
		noTask = off + ", although no task has stopped it"
	)
	started := func(ago time.Duration) func(*cluster.State) {
		return func(s *cluster.State) { s.AddCrashed(s.Guests[2], true, s.At.Add(-ago), time.Time{}) }
	}
	missing := func(ago time.Duration) func(*cluster.State) {
		return func(s *cluster.State) { s.Missing = []cluster.GuestEnd{{VMID: 105, At: s.At.Add(-ago)}} }
	}
	for _, tt := range []struct {
		name   string
		change func(*cluster.State)
		want   string
	}{
		{"started after the boot", started(50 * time.Minute), noTask},
		{"started before the boot", started(2 * time.Hour), off},
		{"missing since long after the boot", missing(5 * time.Minute), noTask},
		{"missing since the boot", missing(58 * time.Minute), off},
		{"off for the pager", func(s *cluster.State) {
			s.SetAlertState(&cluster.AlertState{Lost: []cluster.LastSeen{{VMID: 105, Ran: true}}})
		}, off},
	} {
		s := named()
		s.Nodes[2].Uptime = 3600
		tt.change(&s)
		if got := Problems(s); len(got) != 1 || got[0].Text != tt.want {
			t.Errorf("%s: got %s\nwant %s", tt.name, lines(s), tt.want)
		}
	}
}
