package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// noAnswer makes the nodes fail the first request of an observation.
func noAnswer(times int) pvesim.Rule {
	return pvesim.Rule{Path: "/cluster/status", Status: 403, Times: times}
}

func TestNodeDrillFailsIfNoNodeAnswersAfterTheFirstHealthyView(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 20*time.Second)
	w.OnEvent("must stay healthy", func() { w.Fake.Inject(noAnswer(0)) })

	r := w.runDrill(t, NodeDown{})
	if r.OK() {
		t.Error("the drill has passed")
	}
	wantTexts(t, r.Text(), "the recovery is not confirmed", "no node answered for")
}

func TestAGapInTheAnswersOnlyDelaysTheEndOfANodeDrill(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 20*time.Second)
	var healthyAt time.Time
	w.OnEvent("must stay healthy", func() {
		healthyAt = w.Fake.Now()
		w.Fake.Inject(noAnswer(40))
	})

	r := w.runDrill(t, NodeDown{})
	if !r.OK() || r.Blind == nil {
		t.Fatalf("want a drill that passes with a gap:\n%s", r.Text())
	}
	if got, want := r.At.Add(r.end.Duration()).Sub(healthyAt), settleTime+r.Blind.Duration(); got != want {
		t.Errorf("the drill has ended %s after the first healthy view, want %s", got, want)
	}
}
