package operate

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStatusShowsTheLastDrills(t *testing.T) {
	l := newLab(t, pvesim.V92)
	status := func() (text, asJSON string) {
		t.Helper()
		s, err := l.Status(t.Context())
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
	if _, err := l.DrillStorage(t.Context(), StorageDrill{Rate: 1, Time: 5 * time.Second}); err != nil {
		t.Fatal(err)
	}
	for _, budget := range []Budget{nil, {"clean": time.Second}} {
		if _, err := l.OSDDown(t.Context(), 4, budget); err != nil {
			t.Fatal(err)
		}
		l.fake.Advance(10 * time.Second)
	}
	text, asJSON := status()
	_, section, _ := strings.Cut(text, "\nDrills")
	section, _, _ = strings.Cut(section, "Tasks")
	operatelab.WantInDocs(t, "../docs/drills.md", "Drills"+section)
	wantWords(t, section, "the last run has not passed: osd", "FAILED 2026-01-01", "; last passed 2026-01-01", "storage  passed 2026-01-01")
	wantWords(t, asJSON, `"result":"failed","what":"osd.4 of pve3"},"lastPassed":{"at":"2026-01-01T`)

	l.fake.RunCommand(1, "tee /etc/pve/quorate-drills.json", "[{")
	if text, asJSON = status(); !strings.Contains(text, "quorate-drills.json is damaged") || strings.Contains(asJSON, `"drills"`) {
		t.Errorf("with a damaged file:\n%s%s", text, asJSON)
	}
}
