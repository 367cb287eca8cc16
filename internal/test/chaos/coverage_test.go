package chaos

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// Random plans have each of these faults in some of 300 seeds. Here each is alone, so that it must send its message.
func TestEachRequiredAlertFiresAndEnds(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	cluster := shape{nodes: 3, guestsPerNode: 2, osdsPerNode: 2, links: 2, ha: true, master: 1, bootTime: time.Minute}
	withoutCeph := cluster
	withoutCeph.osdsPerNode = 0
	shapes := []shape{
		cluster, withoutCeph,
		{nodes: 3, guestsPerNode: 2, links: 2, bootTime: time.Minute},
		{nodes: 4, guestsPerNode: 1, links: 2, qdevice: true, bootTime: time.Minute},
		{nodes: 1, guestsPerNode: 1, bootTime: time.Minute, setup: outsidePlain},
	}
	plans := repeatPlans()
	add := func(s shape, events ...event) {
		for _, e := range events {
			if a := actionNamed(e.action); a.needs != nil {
				a.needs(&s)
			}
		}
		name := fmt.Sprintf("%s (events %d, pick %d, nodes %d)", events[0].action, len(events), events[0].pick, s.nodes)
		plans = append(plans, plan{name: name, seed: 2, shape: s, events: events, aftermath: 45 * time.Minute})
	}
	for _, a := range where(actions(), func(a action) bool { return !a.work && a.weight > 0 }) {
		e := event{at: warmUp, lasts: max(a.least+5*time.Minute, 25*time.Minute), action: a.name, pick: 6}
		s := where(shapes, a.fits)[0]
		add(s, e)
		if a.name == "disarm-around-loss" || a.name == "migrations-fail" || a.name == "blackout" || a.name == string(pinned) {
			e.pick = 3
			add(s, e)
		}
	}
	add(shapes[2], event{at: warmUp, lasts: 5 * time.Minute, action: "corosync-crash"})
	for pick := range 3 { // one of these guests starts at boot
		add(shapes[2], event{at: warmUp, lasts: 10 * time.Minute, action: "guest-crash", pick: pick})
	}
	twice := func(action string) []event {
		return []event{{at: warmUp, lasts: 20 * time.Minute, action: action}, {at: warmUp + 7*time.Minute, lasts: 8 * time.Minute, action: action}}
	}
	add(cluster, twice("mon-fails")...)
	add(cluster, twice("mgr-fails")...)
	add(cluster, twice("osd-fails")...)

	results := explorer{options: options{skipViews: true}}.playAll(t, plans)
	checkKnown(t, results, true)

	// Only the table of single faults breaks pmxcfs.
	b := testBundle(t)
	fired := coverageOf(results)
	fired.add(playRow(t, b, rowCluster{idle: true}.breaks(unitPmxcfs, unitDead), outsideWithRelay).coverage)
	if missing, _ := fired.missing(b); missing != nil {
		t.Errorf("these alerts did not fire and end: %v; add a fault to world_conditions.go for each new line in claims.go", missing)
	}
}
