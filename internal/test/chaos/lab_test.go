package chaos

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

var noQueue = flag.Bool("all-at-once", false, "start the labs of TestLabChaos without waiting for free cores")

var programs = &testkit.Build{Programs: []string{"quorate"}}

func TestMain(m *testing.M) {
	lab.Setup()
	programs.Main(m)
}

// labActions are the events that a lab can make.
func labActions() []string {
	return []string{
		"power-loss", "master-power-loss", "blackout", "loss-in-maintenance", "cut-off", "corosync-crash", "link-down", "link-flaps",
		"qdevice-down", "osd-fails", "mon-fails", "mgr-fails", "guest-crash", "exporter-down", "exporter-restart", "prometheus-restart",
	}
}

// newLabPlan returns a plan that a lab can play in about 20 minutes.
func newLabPlan(seed uint64) plan {
	const eventsLast = 8 * time.Minute
	r := newRandom(seed, "lab")
	s := shape{nodes: oneOf(r, 2, 3, 3, 3, 4, 5), guestsPerNode: 2, links: 2, bootTime: between(r, 45*time.Second, 90*time.Second)}
	s.littleData = true
	s.qdevice = s.nodes%2 == 0
	s.ha = r.IntN(4) > 0
	if s.nodes == 3 {
		s.osdsPerNode = oneOf(r, 0, 2, 2)
	}
	var choices []action
	for _, a := range actions() {
		if a.fits(s) && slices.Contains(labActions(), a.name) {
			choices = append(choices, slices.Repeat([]action{a}, a.weight)...)
		}
	}
	p := plan{seed: seed, shape: s, aftermath: 7 * time.Minute}
	for at := warmUp; at <= warmUp+eventsLast; at += between(r, tick, 4*time.Minute) {
		lasts := between(r, 20*time.Second, 5*time.Minute)
		if r.IntN(4) == 0 {
			lasts = never
		}
		p.events = append(p.events, event{at: at, lasts: lasts, action: oneOf(r, choices...).name, pick: r.IntN(420)})
	}
	return p
}

// TestLabChaos plays random sequences in real time on real corosync, Ceph, Prometheus and Alertmanager, with the built exporter and
// the checks of TestChaos. Then it compares what the daemons reported with what the model reports.
func TestLabChaos(t *testing.T) {
	lab.Soak(t)
	lab.Need(t, true)
	program := programs.Path(t, "quorate")
	b, err := loadBundle()
	if err != nil {
		t.Fatal(err)
	}
	for _, seed := range seedsFrom(*firstSeed, cmp.Or(*runs, 10)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			p := newLabPlan(seed)
			modelled := readModel(t, b, p)
			t.Parallel()
			s := startLabSequence(t, b, p, program)
			if err := s.run(t.Context()); err != nil {
				t.Errorf("at %s: %v", s.world.now, err)
			}
			differences, err := s.compare(t.Context(), modelled)
			if err != nil {
				t.Error(err)
			}
			if differences != nil {
				t.Errorf("the model and the lab differ:\n%s", strings.Join(differences, "\n"))
			}
			for _, v := range s.violations {
				report := t.Errorf
				if v.effect == allowedRepeat {
					report = t.Logf
				}
				report("%s, at %s: %s", v.sort(), v.at, v.text)
			}
			t.Logf("%d messages\n%s", len(s.messages), s.diary(s.world.now))
		})
	}
}
