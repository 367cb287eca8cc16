package status

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/drill"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStatusShowsTheLastDrills(t *testing.T) {
	l := newLab(t, pvesim.V92)
	status := func() (text, asJSON string) {
		t.Helper()
		s, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		data, err := json.Marshal(s)
		if err != nil || !s.OK() {
			t.Fatalf("%v\n%s", err, s.Text())
		}
		return s.Text(), string(data)
	}
	if text, asJSON := status(); strings.Contains(text, "Drills") || !strings.Contains(asJSON, `"drills":[]`) {
		t.Errorf("before the first drill:\n%s%s", text, asJSON)
	}
	if _, err := drill.RunStorage(t.Context(), l.Cluster, drill.Storage{Rate: 1, Time: 5 * time.Second}); err != nil {
		t.Fatal(err)
	}
	for _, budget := range []operation.Budget{nil, {"clean": time.Second}} {
		if _, err := drill.OSDDown(t.Context(), l.Cluster, 4, budget); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(10 * time.Second)
	}
	text, asJSON := status()
	_, section, _ := strings.Cut(text, "\nDrills")
	section, _, _ = strings.Cut(section, "Tasks")
	operatelab.WantInDocs(t, "../../../docs/guides/operate.md", "Drills"+section)
	operatelab.WantWords(t, section, "the last run has not passed: osd", "FAILED 2026-01-01", "; last passed 2026-01-01", "storage  passed 2026-01-01")
	operatelab.WantWords(t, asJSON, `"result":"failed","what":"osd.4 of pve3","writes":"measured"},"lastPassed":{"at":"2026-01-01T`)

	l.Fake.RunCommand(1, "tee /etc/pve/quorate-drills.json", "[{")
	if text, asJSON = status(); !strings.Contains(text, "quorate-drills.json is damaged") || strings.Contains(asJSON, `"drills"`) {
		t.Errorf("with a damaged file:\n%s%s", text, asJSON)
	}
}

func TestStatusSaysThatAPassHasNotMeasuredWrites(t *testing.T) {
	l := newLab(t, pvesim.V92)
	afterDrill := func(budget operation.Budget) *Report {
		t.Helper()
		if _, err := drill.OSDDown(t.Context(), l.Cluster, 4, budget); err != nil {
			t.Fatal(err)
		}
		s, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if s := afterDrill(nil); s.Drills[0].Last.Writes != "measured" || strings.Contains(s.Text(), "writes were") {
		t.Errorf("with a writer: %+v\n%s", s.Drills, s.Text())
	}
	l.Fake.Inject(pvesim.Rule{Command: "python3", Status: 127, Reason: "not found"})
	const note = ", but writes were NOT MEASURED (python3 on pve1 ended with exit code 127"
	operatelab.WantWords(t, afterDrill(nil).Text(), "has passed; writes were not measured in: osd", "osd.4 of pve3"+note)
	operatelab.WantWords(t, afterDrill(operation.Budget{"clean": time.Second}).Text(), "; last passed", "ago)"+note)
}
