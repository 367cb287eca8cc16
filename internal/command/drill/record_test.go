package drill

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// wantRecord returns the record of a kind of drill, as pve2 has it.
func (w *guestLab) wantRecord(t *testing.T, drill, result string) pve.DrillRecord {
	t.Helper()
	text, err := nodes.ReadDrillsFile(t.Context(), w.Cluster.Nodes.Shell("pve2"))
	if err != nil {
		t.Fatal(err)
	}
	all, err := pve.ParseDrills(text)
	for _, r := range all {
		if r.Drill == drill && r.Last.Result == result {
			return r
		}
	}
	t.Fatalf("%s has not the result %q: %s (%v)", drill, result, text, err)
	return pve.DrillRecord{}
}

func TestOnlyADrillThatHasPassedIsRecordedAsPassed(t *testing.T) {
	testkit.Slow(t)
	w := newGuestLab(t, pvesim.V93)
	run := func(ctx context.Context, b operation.Budget) *DrillReport {
		r, _ := OSDDown(ctx, w.Cluster, 4, b) // the records tell the result
		w.Fake.Advance(10 * time.Second)
		return r
	}
	w.Fake.RunCommand(1, "tee /etc/pve/"+pve.DrillsFile, "damaged")
	run(t.Context(), nil)
	passed := w.wantRecord(t, "osd", pve.DrillPassed).Last
	wantOldPass := func(result string) {
		t.Helper()
		if r := w.wantRecord(t, "osd", result); r.Passed == nil || *r.Passed != passed {
			t.Errorf("the last pass is %+v, want %+v", r.Passed, passed)
		}
	}

	allow := w.Fake.Inject(pvesim.Rule{Command: "python3", Status: 127})
	run(t.Context(), operation.Budget{BudgetPause: time.Second}) // is refused
	wantOldPass(pve.DrillPassed)
	allow()

	run(t.Context(), operation.Budget{phaseUp: time.Second})
	wantOldPass(pve.DrillFailed)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.OnEvent("(down)", cancel)
	run(ctx, nil)
	wantOldPass(pve.DrillUnfinished)

	w.OnEvent("(down)", func() {
		w.Fake.Inject(pvesim.Rule{Command: "tee /etc/pve/quorate-drills", Status: 1, Reason: "Permission denied"})
	})
	wantTexts(t, run(t.Context(), nil).Text(), "NEXT STEP: `quorate status` does not show this result")
	wantOldPass(pve.DrillUnfinished)
}
