package ups

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

var programs = &testkit.Build{Programs: []string{"quorate"}}

func TestMain(m *testing.M) { programs.Main(m) }

func TestExamplesOfTheDocs(t *testing.T) {
	testkit.ReleaseOnly(t)
	if _, err := os.Stat("/lib/nut/dummy-ups"); err != nil || os.Geteuid() != 0 {
		const why = "needs root, and the packages nut-server and nut-client"
		if os.Getenv("QUORATE_LAB") == "required" {
			t.Fatal(why)
		}
		t.Skip(why)
	}
	program := programs.Path(t, "quorate")
	primary := exampleFiles(t, "primary")
	secondary := exampleFiles(t, "secondary")
	withCard := exampleFiles(t, "primary", "snmp-primary")
	other := exampleFiles(t, "secondary", "snmp-secondary")
	for _, example := range []struct {
		name     string
		configs  [3]files
		monitors int // of the first primary
	}{
		{"cable", [3]files{primary, secondary, secondary}, 3},
		{"network card", [3]files{withCard, withCard, other}, 2},
	} {
		for name, run := range map[string]func(*site){
			"power returns half-way":      powerReturnsHalfWay,
			"second cut during the start": secondCut,
			"low battery at once":         lowBattery,
		} {
			t.Run(example.name+"/"+name, func(t *testing.T) {
				t.Parallel()
				s := newSite(t, program, example.configs)
				s.awaitMonitors(example.monitors)
				run(s)
			})
		}
	}
}

func powerReturnsHalfWay(s *site) {
	s.fake.ShutDownAfter(101, 40*time.Second)
	s.setUPS("OB")
	s.await("the first guest is off", func() bool { return !s.running[200] })
	s.setUPS("OL")
	s.awaitAsBefore()
	for _, e := range []string{"100 stops", "pve1 off", "pve2 off", "pve3 off"} {
		if slices.Contains(s.events, e) {
			s.t.Errorf("%s, although the power is back", e)
		}
	}
}

func secondCut(s *site) {
	s.setUPS("OB")
	s.await("the UPS has cut the power", func() bool { return s.cycles == 1 })
	s.wantOrder("200 stops", "101 stops", "100 stops", "pve3 off", "pve1 off")
	s.setUPS("OL")
	s.await("the first guest runs", func() bool { return s.running[100] })
	s.setUPS("OB")
	s.await("the UPS has cut the power again", func() bool { return s.cycles == 2 })
	s.events = nil
	s.setUPS("OL")
	s.awaitAsBefore()
	s.wantOrder("100 starts", "101 starts", "200 starts")
}

func lowBattery(s *site) {
	s.setUPS("OB LB")
	s.await("the first guest is off", func() bool { return !s.running[200] })
	s.setUPS("OL") // NUT cannot end this shutdown, so the UPS must start the nodes
	s.await("the UPS has cut the power", func() bool { return s.cycles == 1 })
	s.wantOrder("100 stops", "pve3 off", "pve1 off")
	s.awaitAsBefore()
}

// wantOrder checks that events have happened in this order.
func (s *site) wantOrder(events ...string) {
	s.t.Helper()
	last := -1
	for _, e := range events {
		i := slices.Index(s.events, e)
		if i <= last {
			s.t.Errorf("the events are %q, want %q in this order", s.events, events)
			return
		}
		last = i
	}
}
