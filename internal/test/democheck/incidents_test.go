package democheck

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/lab"
)

// demoForIncidents returns the demo in QUORATE_DEMO_DIR, or starts one.
func demoForIncidents(t *testing.T) *Demo {
	dir := os.Getenv("QUORATE_DEMO_DIR")
	if dir == "" {
		d, _ := Start(t, t, build(t))
		return d
	}

	bin, err := filepath.Abs("../../../bin")
	if err != nil {
		t.Fatal(err)
	}
	return Open(t, bin, dir)
}

// TestLabIncidents makes and repairs each incident, and waits for its alert in the pager.
func TestLabIncidents(t *testing.T) {
	lab.Soak(t)
	d := demoForIncidents(t)
	for _, i := range incidents.All() {
		t.Run(i.Name, func(t *testing.T) {
			began := time.Now()
			d.Tool(t, "fault", i.Name).Want(t, 0, "Expect the alert "+i.Alert)
			t.Cleanup(func() { d.Tool(t, "heal").Want(t, 0) })

			state := "firing"
			if i.Within > waitLimit { // the test of the simulated demo waits until it fires
				state = "pending"
			}
			query := fmt.Sprintf("ALERTS{alertname=%q, alertstate=%q}", i.Alert, state)
			WaitPage(t, d.Pages(t).Prometheus+"/api/v1/query?query="+url.QueryEscape(query), i.Alert)
			t.Logf("%s is %s after %.0f s", i.Alert, state, time.Since(began).Seconds())
		})
		d.WaitHealthy(t)
	}
}

func TestTheManualHasTheIncidents(t *testing.T) {
	text, err := os.ReadFile("../../../docs/guides/demo.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range incidents.All() {
		Contains(t, string(text),
			fmt.Sprintf("| `bin/quorate-lab fault %s` | [%s](../runbooks/%[2]s.md) | %.0f minutes |", i.Name, i.Alert, i.Within.Minutes()))
	}
}
