package shutdown

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The cluster has no HA resources, and its guests stop at once. So nothing else keeps the nodes on until a pager has sent its message.
func TestAQuickShutdownLetsThePagersReportIt(t *testing.T) {
	testkit.Slow(t)
	for name, c := range map[string]struct {
		hasPager, readFails   bool
		within                time.Duration
		guestsWait, nodesWait bool
	}{
		"with a pager":            {hasPager: true, guestsWait: true, nodesWait: true},
		"with a time limit":       {hasPager: true, within: 2 * time.Minute, nodesWait: true},
		"with no time to spare":   {hasPager: true, within: 30 * time.Second},
		"the unit cannot be read": {hasPager: true, readFails: true, guestsWait: true, nodesWait: true},
		"a cluster without pager": {},
	} {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			l.removeHAAndStartupOrder()
			if c.hasPager {
				l.Fake.SetFile(3, pager.AlertmanagerUnitFile, "")
			}
			if c.readFails {
				l.Fake.Inject(pvesim.Rule{Command: pager.AlertmanagerUnitFile, Status: 1, Reason: "Input/output error"})
			}
			began := l.Fake.Now()
			var firstGuest, firstNode time.Duration
			l.OnEvent("shut down vm:", func() { firstGuest = l.Fake.Now().Sub(began) })
			l.OnEvent("power off", func() { firstNode = l.Fake.Now().Sub(began) })

			l.shutDown(Shutdown{Within: c.within, Here: "pve1"})

			if waited := firstGuest >= pager.ShutdownReportTime; waited != c.guestsWait {
				t.Errorf("the first guest stopped after %s", firstGuest)
			}
			if waited := firstNode >= pager.ShutdownReportTime; waited != c.nodesWait {
				t.Errorf("the first node went off after %s", firstNode)
			}
		})
	}
}

// The power fails again, before the start has ended.
func TestASecondShutdownGivesThePagersItsOwnTime(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.Fake.Advance(2 * time.Hour)
	l.powerOn(1, 2, 3)
	l.Fake.Advance(time.Minute)

	want := pager.ClusterOffMetric(l.Fake.Now())
	l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})

	if got, _, _ := l.Fake.FileOf(2, MetricsFile); got != string(want) {
		t.Errorf("the metric is %q, want %q", got, want)
	}
}

func (l *lab) removeHAAndStartupOrder() {
	l.T.Helper()
	for _, sid := range []string{"vm:100", "ct:110", "vm:101"} {
		if err := l.Cluster.Nodes.API("pve1").Do(l.T.Context(), "DELETE", "/cluster/ha/resources/"+sid, nil, nil); err != nil {
			l.T.Fatal(err)
		}
	}
	for _, vmid := range []int{100, 101} {
		l.Fake.SetConfig(vmid, "startup", "down=60")
	}
	l.Fake.Advance(time.Minute) // for HA
}
