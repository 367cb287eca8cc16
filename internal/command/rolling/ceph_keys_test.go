package rolling

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestChecksAboutKeyTypesDoNotStopARollingUpdate(t *testing.T) {
	testkit.Slow(t)
	for _, when := range []string{"before", "during"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			l := newRollingLab(t, pvesim.V93)
			w := l.watch()
			raise := func() {
				if err := l.Fake.UpdateCephMonitors(); err != nil {
					t.Error(err)
				}
			}
			if when == "before" {
				raise()
			} else {
				l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", raise)
			}
			if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
				t.Fatal(err)
			}
			l.updated(w)
			if _, out, _ := l.Fake.RunCommand(1, "ceph health detail", ""); !strings.HasPrefix(out, "HEALTH_ERR") {
				t.Errorf("the checks were not raised: %s", out)
			}
		})
	}
}
