package opchaos

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// These moments last only seconds, so a seed misses them after a small change of the product.
func TestAContainerRunsAgainAfterACrashDuringItsMove(t *testing.T) {
	testkit.Slow(t)
	for name, isTime := range map[string]func(*guest) bool{
		"it shuts down":  func(g *guest) bool { return g.askedAt != 0 },
		"it is locked":   func(g *guest) bool { return g.lock != "" },
		"it has arrived": func(g *guest) bool { return g.node.id != g.home },
		"it starts":      func(g *guest) bool { return g.node.id != g.home && g.lock == "" },
	} {
		for _, operation := range []string{opMaintenance, opRolling} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(plan{
					work: work{operation: operation, from: 1, node: 2},
					shape: shape{
						nodes: 3, version: version9, policy: "conditional", upsNode: 1,
						bootTimes: []time.Duration{time.Minute, time.Minute, time.Minute},
						guests:    []guestShape{{home: 2, container: true, storage: nfsStorage, stopTime: 5 * time.Second, migrationTime: 5 * time.Second}},
					},
				}, false)
				g := w.guests[0]
				w.spawn(nil, func(a *activity) {
					a.until(func() bool { return isTime(g) })
					nodeCrashes(w, a, event{action: "node-crashes", lasts: 3 * time.Minute, pick: g.node.id - 1})
				})
				w.playAll()
				if w.crashes != 1 || !g.running || len(w.violations) > 0 {
					t.Errorf("%s, crash when %s:\n%s", operation, name, w.story(len(w.diary)))
				}
			})
		}
	}
}
