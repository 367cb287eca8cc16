package chaos

import (
	"cmp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/sites/siteaudit"
	"github.com/quorate/quorate/internal/test/testkit"
)

// playWeek plays a site until a time. plan adds the work or the faults.
func playWeek(t *testing.T, site sites.Site, monitoring setup, end time.Duration, plan func(*week) error) *week {
	t.Helper()
	return playWeekWith(t, options{}, site, monitoring, end, plan)
}

func playWeekWith(t *testing.T, o options, site sites.Site, monitoring setup, end time.Duration, plan func(*week) error) (k *week) {
	t.Helper()
	b := testBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k = newWeek(b, site, monitoring, *firstSeed, o)
		defer k.sequence.stopExporters()
		if err := plan(k); err != nil {
			t.Fatal(err)
		}
		if err := k.play(t.Context(), end); err != nil {
			t.Fatal(err)
		}
		wantWatched(t, k)
		if *show == "" {
			return
		}
		if err := k.sequence.readChanges(t, *show); err != nil {
			t.Fatal(err)
		}
		t.Log(k.sequence.diary(end))
	})
	return k
}

// wantWatched checks that silence is not the result of missing data.
func wantWatched(t *testing.T, k *week) {
	t.Helper()
	pools := min(k.shape.osdsPerNode, 1)
	for query, want := range map[string]int{
		`quorate_scrape_collector_success == 0`:                           0,
		`group by (id) (quorate_guest_failover_info{outcome!="unknown"})`: len(where(k.guests, func(g *guest) bool { return g.ha })),
		`group by (id) (quorate_guest_backup_due_timestamp_seconds)`:      len(where(k.guests, func(g *guest) bool { return g.vmid != newVMID })),
		`group by (node) (quorate_node_memory_used_ratio)`:                len(k.nodes),
		`group by (node) (quorate_node_backup_failed)`:                    len(k.nodes),
		`group by (node) (quorate:link_rtt:p95)`:                          len(k.nodes),
		`group by (node) (quorate_boot_id)`:                               len(k.nodes),
		`group by (node) (quorate_disk_errors)`:                           len(k.nodes),
		`group by (instance) (node_hwmon_temp_celsius)`:                   len(k.nodes),
		`group by (node) (quorate:port_speed)`:                            len(k.nodes),
		`group by (storage) (quorate:storage_used:ratio)`:                 len(k.site.Storages) - pools,
		`group by (id) (pve_replication_last_sync_timestamp_seconds)`:     len(k.replicas),
		`group by (pool_id) (pool:ceph_pool_percent_used:max)`:            pools,
	} {
		got, err := k.sequence.monitors[0].prometheus.instant(t.Context(), query, time.Now())
		if err != nil || len(got) != want {
			t.Errorf("%s has %d series, want %d: %.500s %v", query, len(got), want, got, err)
		}
	}
}

func wantNoMessage(t *testing.T, k *week) {
	t.Helper()
	for _, m := range k.sequence.messages {
		t.Errorf("at %s (%s):\n%s", k.clock(m.at).Format("Mon 15:04:05"), m.at, m.text)
	}
}

// wantNoCriticalCoreAlert also logs the warnings of the core. Those about scheduled jobs, and the early warnings, are errors too.
func wantNoCriticalCoreAlert(t *testing.T, k *week) {
	t.Helper()
	if k.sequence.monitors[0].coreWatch == nil {
		t.Error("the core was not evaluated")
	}

	for _, a := range k.sequence.coreAlerts {
		if a.severity == "critical" || isAboutScheduledJob(a) || isEarlyWarning(a) || a.name == "QuorateNoTargets" { // without data, silence proves nothing
			t.Errorf("the core fires %s", a)
		} else {
			t.Logf("the core fires %s", a)
		}
	}
}

// wantUpdates checks that the administrator has finished the work.
func wantUpdates(t *testing.T, k *week, rounds int) {
	t.Helper()
	if diary := k.sequence.diary(k.now); strings.Count(diary, "all nodes are updated") != rounds {
		t.Errorf("want %d complete updates:\n%s", rounds, diary)
	}
}

// monitoringOf returns how a site is monitored. The company has its own Prometheus and Alertmanager.
func monitoringOf(site sites.Site) setup {
	if site.Firewall {
		return outsidePlain
	}
	return onNodes
}

// planBusyDay has the updates of a week on its first day.
func (k *week) planBusyDay() error {
	k.after(on(time.Monday, 11), k.importData)
	k.after(on(time.Monday, 12), func() { k.move(k.someGuest()) })
	k.after(on(time.Monday, 13), func() { k.eachNode(k.updatePackages) })
	k.after(on(time.Monday, 16), func() { k.eachNode(k.updateKernel) })
	return k.planBackups()
}

func TestAnOrdinaryWeekSendsNoMessage(t *testing.T) {
	testkit.ReleaseOnly(t)
	for _, tt := range []struct {
		site  sites.Site
		lasts time.Duration
		plan  func(*week) error
	}{
		{sites.MiniPCs(), wholeWeek, (*week).planWork},
		{sites.OldServers(), wholeWeek, (*week).planWork},
		{sites.Company(), day, (*week).planBusyDay}, // a week with its 300 guests takes half an hour
	} {
		t.Run(tt.site.Name, func(t *testing.T) {
			k := playWeekWith(t, options{core: true}, tt.site, monitoringOf(tt.site), cmp.Or(*until, tt.lasts), tt.plan)
			wantNoCriticalCoreAlert(t, k)
			wantNoMessage(t, k)
			wantUpdates(t, k, 2)
			siteaudit.Check(t, k.current())
		})
	}
}

func TestAnUpdateOfAnOrdinaryClusterSendsNoMessage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, site := range []sites.Site{sites.MiniPCs(), sites.OldServers()} {
		t.Run(site.Name, func(t *testing.T) {
			k := playWeekWith(t, options{core: true}, site, monitoringOf(site), 170*time.Minute, func(k *week) error {
				for _, minute := range []time.Duration{10, 30, 50, 70} {
					k.after(minute*time.Minute, func() { k.eachNode(k.updatePackages) })
				}
				k.after(100*time.Minute, func() { k.eachNode(k.updateKernel) })
				k.schedules = false
				return k.planBackups()
			})
			wantNoCriticalCoreAlert(t, k)
			wantNoMessage(t, k)
			wantUpdates(t, k, 5)
		})
	}
}

func TestASlowFaultOfAnOrdinaryClusterGetsItsMessage(t *testing.T) {
	for _, tt := range []struct {
		name   string
		site   sites.Site
		fault  func(*week)
		within time.Duration
		want   string
	}{
		{"an update leaves the other nodes without the GPU", sites.MiniPCs(), func(k *week) {
			k.site.Nodes[0].Paths = k.site.Nodes[0].Paths[1:]
			k.site.Nodes[2].Paths = k.site.Nodes[2].Paths[1:]
		}, time.Hour, "/dev/dri/renderD128"},
		{"a replication fails", sites.OldServers(), func(k *week) { k.replicas[k.guests[2]].broken = true }, 90 * time.Minute, "ReplicationFailed"},
		{"an old disk gets new bad sectors", sites.OldServers(), func(k *week) { k.site.Nodes[1].Disks[0].Reallocated += 16 }, time.Hour, "DiskErrors"},
		{"a guest writes without end", sites.MiniPCs(), func(k *week) { k.site.Storages[2].Growth = 0.12 }, 8 * time.Hour, "CephPoolGrowth"},
		{"the scheduler starts no backup", sites.OldServers(), func(k *week) { k.schedules = false }, 40 * time.Hour, "GuestBackupOld"},
		{"a fan fails on the next day", sites.MiniPCs(), func(k *week) {
			k.after(day, func() { k.site.Nodes[1].Celsius.Idle = 90 })
		}, 26 * time.Hour, "TemperatureUnusual"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			testkit.Slow(t)
			if tt.within > day {
				testkit.ReleaseOnly(t)
			}
			const begin = 90 * time.Minute
			k := playWeek(t, tt.site, outsideWithRelay, begin+tt.within, func(k *week) error {
				k.after(begin, func() { tt.fault(k) })
				return k.planBackups()
			})
			if got := k.sequence.messages; len(got) != 1 || got[0].at < begin || !strings.Contains(got[0].text, tt.want) {
				t.Fatalf("want one message with %q, got %v", tt.want, got)
			}
			t.Log(k.sequence.messages[0].text)
		})
	}
}

func TestAFailedBackupNamesItsGuestAndEndsWithTheNextOne(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const again = time.Hour
	k := playWeek(t, sites.MiniPCs(), onNodes, again+30*time.Minute, func(k *week) error {
		run := func() { k.runJob(k.nodes[0], k.site.Jobs[0]) }
		k.unsavable = k.guests[1]
		k.after(10*time.Minute, run)
		k.after(30*time.Minute, func() { k.updatePackages(k.nodes[0], func() { k.unsavable = nil }) })
		k.after(again, run)
		return k.planBackups()
	})
	const title = "A backup on node pve1 failed for ct:101 (pihole) (lab)\n"
	const end = "Solved: node pve1 no longer reports a failed backup (lab)\n"
	got := k.sequence.messages
	if len(got) != 2 || !strings.HasPrefix(got[0].text, title) || !strings.HasPrefix(got[1].text, end) || got[1].at < again {
		t.Errorf("want %q, and its end after the second run; got %v", title, got)
	}
}
