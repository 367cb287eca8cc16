package chaos

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// One of the three delays puts a scrape between the stop and the lock.
func TestAGuestThatATaskStopsBeforeItsLockHasNotCrashed(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const workTime = 6 * time.Minute
	migrate := func(w *world, g *guest) {
		g.copyTime = workTime
		w.migrate(g, w.nodes[2], func(bool) {})
	}
	rollBack := func(w *world, g *guest) {
		n, index := g.node, len(g.node.tasks)
		n.tasks = append(n.tasks, task{kind: "qmrollback", vmid: g.vmid, start: w.now})
		g.busy = true
		w.stopAndLock(g, "rollback")
		w.after(workTime, func() {
			n.tasks[index].status = "OK"
			n.tasks[index].end = w.now
			n.taskChanges++
			g.lock = ""
			w.start(g)
		})
	}

	b := testBundle(t)
	for _, work := range []singleFault{
		rowGuest{cluster: rowCluster{containers: true}}.row("migrates", migrate),
		rowGuest{}.row("is rolled back", rollBack),
	} {
		for _, delay := range []time.Duration{tick, 2 * tick, 3 * tick} {
			t.Run(fmt.Sprint(work.name(), " after ", delay), func(t *testing.T) {
				row := work.gives(keepsRunning, startsAgain)
				row.begin = func(w *world) { w.after(delay, func() { work.begin(w) }) }

				r := playRow(t, b, row, outsideWithRelay)
				r.check(t)
				wantCoreAlerts(t, r.sequence)
				for _, p := range r.earlier {
					t.Errorf("status has %s: %s", p.Code, p.Sentence())
				}
			})
		}
	}
}
