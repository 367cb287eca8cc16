package chaos

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

func isAboutScheduledJob(a coreAlert) bool {
	return a.name == "GuestBackupOld" || a.name == "ReplicationFailed"
}

// siteWithAMonthlyJob has replication, and a job whose last run is more than three weeks before the week.
func siteWithAMonthlyJob() sites.Site {
	site := sites.OldServers()
	schedule := "*-*-" + epoch().AddDate(0, 0, 7).Format("02") + " 04:00"
	site.Jobs = append(site.Jobs, sites.BackupJob{ID: "monthly", Schedule: schedule, Storage: "local", Mode: "snapshot", VMIDs: []int{102, 103}, Each: time.Hour})
	return site
}

// planPauses lets the backup server sleep by day, and shuts pve1 down for two nights. Its HA guests move to pve2 and back, so that their
// replication has no target. Its other guests miss two backups.
func (k *week) planPauses() error {
	for morning := on(time.Monday, 9); morning < wholeWeek; morning += day {
		k.after(morning, func() {
			k.hold(event{lasts: 11 * time.Hour}, &k.targetOff, "the backup server sleeps")
			k.changes++
		})
	}

	n := k.nodes[0]
	isEmpty := func() bool { return !slices.ContainsFunc(k.guestsOn(n), func(g *guest) bool { return g.ha }) }
	k.after(on(time.Monday, 18), func() {
		k.setMaintenance(n, true)
		k.when(isEmpty, func() { k.powerDown(n, func() { k.note("%s is off on purpose", n.name) }) })
	})
	k.after(on(time.Wednesday, 10), func() {
		k.bootLater(n)
		k.when(func() bool { return n.on && !n.planned }, func() { k.setMaintenance(n, false) })
	})
	return k.planBackups()
}

// wantOnlyThePauses checks that the core has reported the node and the backup server, and nothing else.
func wantOnlyThePauses(t *testing.T, k *week, fired []coreAlert) {
	t.Helper()
	for _, a := range fired {
		if !slices.Contains([]string{"NodeNotBack", "ClusterQuorumAtRisk", "QuorateDown", "StorageUnavailable"}, a.name) {
			t.Errorf("the core fires %s", a)
		}
	}

	diary := k.sequence.diary(k.now)
	for _, want := range []string{"the backup server sleeps", "pve1 is off on purpose", "pve1 has booted", "the job workdays runs on pve1"} {
		if !strings.Contains(diary, want) {
			t.Errorf("the week lacks %q:\n%s", want, diary)
		}
	}
}

// pausesLast includes the first backup after the return of the node.
func pausesLast() time.Duration { return cmp.Or(*until, on(time.Thursday, 3)) }

func TestPlannedPausesFireNoCoreAlertAboutScheduledJobs(t *testing.T) {
	testkit.ReleaseOnly(t)
	k := playWeekWith(t, options{core: true}, siteWithAMonthlyJob(), outsidePlain, pausesLast(), (*week).planPauses)
	wantOnlyThePauses(t, k, k.sequence.coreAlerts)
}

func TestPlannedPausesWithATokenFireNoAlertAboutScheduledJobs(t *testing.T) {
	testkit.ReleaseOnly(t)
	var fired []coreAlert
	k := playTokenWeekThen(t, siteWithAMonthlyJob(), pausesLast(), (*week).planPauses, func(r *tokenRun) { fired = r.coreAlerts() })
	wantOnlyThePauses(t, k, fired)
}
