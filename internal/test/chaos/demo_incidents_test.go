package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (d playedDemo) pass(wait time.Duration) {
	d.t.Helper()
	d.must(d.Advance(d.t.Context(), d.clock.now.Add(wait)))
}

// firing returns the names of the alerts that fire in the pager of pve1.
func (d playedDemo) firing() (names []string) {
	for _, g := range d.week.sequence.monitorOn(d.week.nodes[0]).prometheus.groups {
		for _, r := range g.rules {
			for _, a := range r.active {
				if !a.firedAt.IsZero() && a.resolvedAt.IsZero() {
					names = append(names, a.labels.Get("alertname"))
				}
			}
		}
	}
	return names
}

// playIncident checks that the alert fires in the time that the demo prints, and that the repair ends it.
func (d playedDemo) playIncident(i incidents.Incident) {
	d.t.Helper()
	d.must(d.Inject(i.Name))
	var waited time.Duration
	for ; !slices.Contains(d.firing(), i.Alert); waited += 2 * tick {
		if waited >= i.Within {
			d.t.Fatalf("%s does not fire after %s, only %v", i.Alert, waited, d.firing())
		}
		d.pass(2 * tick)
	}
	d.t.Logf("%s fires after %s", i.Alert, waited)

	d.must(d.Heal())
	d.after(6*time.Minute, "lab: healthy")
	if slices.Contains(d.firing(), i.Alert) {
		d.t.Errorf("%s fires after the repair", i.Alert)
	}
}

func TestEachIncidentOfTheDemoFiresItsAlert(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	for _, i := range incidents.All() {
		t.Run(i.Name+" in a healthy cluster", func(t *testing.T) { playDemo(t).playIncident(i) })

		for _, nodes := range []int{MinDemoNodes, 5} {
			t.Run(fmt.Sprintf("%s at the start with %d nodes", i.Name, nodes), func(t *testing.T) {
				demo, err := NewDemo(t.Context(), nodes, epoch())
				d := playedDemo{demo, t}
				d.must(err)
				d.must(d.Inject("node-down", "3"))
				d.pass(time.Minute)

				d.playIncident(i)
			})
		}
	}
}

func TestTheDemoSaysHowToFailASecondFailover(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	d := playDemo(t)
	d.must(d.Inject("node-down", "3"))
	d.pass(5 * time.Minute)

	err := d.Inject(incidents.FailoverFailed)
	if err == nil || !strings.Contains(err.Error(), "run `bin/quorate-lab heal`, wait a minute") {
		t.Fatalf("with pve3 off, the error is %v", err)
	}

	d.must(d.Heal())
	d.pass(time.Minute)
	d.playIncident(incidents.Named(incidents.FailoverFailed))
}

func TestTheDemoAnswersEachRequestOfWhatIf(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	d := playDemo(t)
	check := func(lost ...string) {
		t.Helper()
		report, err := d.WhatIf(t.Context(), "1", lost)
		d.must(err)
		if text := report.Text(); strings.Contains(text, "not in the model") || report.NotRead != nil {
			t.Errorf("what-if %v has not read %q:\n%s", lost, report.NotRead, text)
		}
	}
	check()
	check("pve2")

	d.must(d.Inject("node-down", "3"))
	d.pass(time.Minute)
	check()
}
