package rolling

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// These checks say nothing about the copies of the data, and they do not end by themselves within an hour.
func TestAHarmlessWarningIsShownAndDoesNotStopARollingUpdate(t *testing.T) {
	testkit.Slow(t)
	for _, code := range []string{"BLUESTORE_SLOW_OP_ALERT", "RECENT_CRASH"} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			l := newRollingLab(t, pvesim.V93)
			w := l.watch()
			note := "note: Ceph reports " + code + ": a text; this does not stop the operation"
			raise := func() {
				if err := l.Fake.SetCephHealth("HEALTH_WARN", map[string]string{code: "a text"}); err != nil {
					t.Error(err)
				}
			}

			raise()
			plan, err := Plan(t.Context(), l.Cluster, Update{Reboot: RebootAlways})
			if err != nil || !plan.OK() || strings.Count(plan.Text(), note) != 1 {
				t.Fatalf("plan: %+v, %v", plan, err)
			}

			if err := l.Fake.SetCephHealth("", nil); err != nil {
				t.Fatal(err)
			}
			l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", raise)
			report, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
			if err != nil {
				t.Fatal(err)
			}
			l.updated(w)
			if !strings.Contains(report.Text(), note) {
				t.Errorf("the report lacks the warning:\n%s", report.Text())
			}
		})
	}
}
