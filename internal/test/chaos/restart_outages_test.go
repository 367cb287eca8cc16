package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/testkit"
)

// onFaultyNode returns a function that begins conditions on pve2.
func onFaultyNode(kinds ...kind) func(*restartRun) {
	return func(r *restartRun) {
		for _, k := range kinds {
			r.beginCondition(subject{kind: k, node: r.faultyNode()})
		}
	}
}

func readHardware(r *restartRun) { r.shape.readsHardware = true }

func pauseCeph(r *restartRun) { r.beginCondition(subject{kind: cephPaused}) }

func outageRestartCases() []restartCase {
	ceph := rowCluster{ceph: true}
	return []restartCase{
		{name: "Ceph is paused", cluster: ceph, alerts: []string{"CephIOPaused"}, begin: pauseCeph},
		{name: "a firewall cuts a node off from Ceph", cluster: ceph, onlyPackage: []string{"CephNodeCutOff pve2"}, begin: onFaultyNode(firewalled)},
		{
			name: "the hardware of a node fails", onlyPackage: []string{"RootFileSystemFailed", "RAIDArrayFailed", "LocalPoolFull", "TemperatureCritical"},
			before: readHardware, begin: onFaultyNode(rootFailed, arrayFailed, poolNoSpace, overheated),
		},
	}
}

func recurringOutageCases() []shapeCase {
	return []shapeCase{
		{restartCase: restartCaseNamed("Ceph is paused")},
		{restartCase: restartCaseNamed("a firewall cuts a node off from Ceph"), present: 2 * time.Minute}, // the storage has a status for a while
		{restartCase: restartCase{name: "a pool has no space", onlyPackage: []string{"LocalPoolFull"}, begin: onFaultyNode(poolNoSpace)}},
		{restartCase: restartCase{name: "an array fails", onlyPackage: []string{"RAIDArrayFailed"}, begin: onFaultyNode(arrayFailed)}},
	}
}

func worseningOutageCases() []shapeCase {
	hardware := restartCaseNamed("the hardware of a node fails")
	osdsAreDown := restartCase{
		name: "the OSDs of a node stop", cluster: rowCluster{ceph: true}, onlyPackage: []string{"CephOSDDown"},
		begin: func(r *restartRun) { r.failOSDsOf(r.faultyNode(), true) },
	}
	return []shapeCase{
		restartCaseNamed("an OSD flaps").leadsTo("Ceph is paused", pauseCeph, "CephIOPaused"),
		osdsAreDown.leadsTo("it is cut off from Ceph", onFaultyNode(firewalled), "CephNodeCutOff"),
		restartCase{
			name: "a pool is degraded", onlyPackage: []string{"ZFSPoolDegraded pve2"}, before: readHardware,
			begin: func(r *restartRun) { r.headroom.hasDegradedPools = true },
		}.leadsTo("the hardware fails", hardware.begin, hardware.onlyPackage...),
	}
}

// With the package, each critical problem that stays on a page for problemLasts needs a critical alert of the core.
func TestTheCoreHasACriticalAlertForEachOutageOnThePages(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()

	// These are critical because the next failure is an outage.
	risks := []cluster.Code{cluster.CephMonQuorumAtRisk, cluster.CephNextHostLossInactive}
	all := conditions()
	for _, k := range []kind{rootFailed, arrayFailed, poolNoSpace} {
		all = append(all, condition{kind: k, fits: always, pick: aNode(anyNode)})
	}

	b := coreAloneBundle(t)
	for _, c := range all {
		one := restartCase{cluster: rowCluster{ceph: true}}
		if !c.fits(one.cluster.shape(outsidePlain)) {
			one.cluster.ceph = false
		}
		if c.needs != nil {
			one.before = func(r *restartRun) { c.needs(&r.shape) }
		}

		t.Run(string(c.kind), func(t *testing.T) {
			one.play(t, b, packageWay, func(r *restartRun) {
				outages := func() []cluster.Problem {
					return where(r.findingsOfPages(map[normal.Kind][]string{}), func(p cluster.Problem) bool {
						return p.Severity == cluster.Critical && !slices.Contains(risks, p.Code)
					})
				}
				r.alerts.core.rules = where(r.rules, func(rule *coreRule) bool { return rule.Labels["severity"] == "critical" })
				r.playFor(warmUp)
				r.shape.guestsPerNode = 1 // an event selects its guest with this number
				r.after(tick, func() { c.begin(r.world, event{lasts: time.Hour, pick: 1}) })
				r.playFor(3 * time.Minute)
				earlier := outages()
				r.playFor(problemLasts)

				if now := outages(); earlier != nil && now != nil && r.alerts.firing() == nil {
					t.Errorf("no critical alert fires, but a page says: %s", now[0].Sentence())
				}
			})
		})
	}
}
