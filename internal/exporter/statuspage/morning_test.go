package statuspage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
)

// The positions of the cards.
const (
	ofBackups = iota
	ofSpace
	ofUpdates
	ofEvents
)

// textOfCard returns the answer, the lines and the note of a card. Severities other than Info are in brackets.
func textOfCard(c card) string {
	lines := []string{fmt.Sprintf("[%s] %s", c.Severity, c.Answer)}
	for _, l := range c.Lines() {
		lines = append(lines, fmt.Sprintf("[%s] %s: %s", l.Severity, l.Name, l.Text))
	}
	if c.More() > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", c.More()))
	}
	return strings.ReplaceAll(strings.TrimSpace(strings.Join(append(lines, c.Note), "\n")), "[info] ", "")
}

// A cardCase is a healthy cluster of 3 nodes and 12 guests at 07:00, with some changes.
type cardCase struct {
	metrics []string
	change  func(*remembered)
	want    string
}

func sevenOClock() time.Time { return time.Date(2026, 3, 4, 7, 0, 0, 0, time.Local) }

func checkCard(t *testing.T, position int, cases map[string]cardCase) {
	t.Helper()
	for name, c := range cases {
		metrics, known := sample{nodes: 3, guests: 12}.full(sevenOClock())
		if c.change != nil {
			c.change(&known)
		}
		v := viewOf(told(t, with(metrics, c.metrics...)), sevenOClock(), known)
		if d := cmp.Diff(strings.TrimSpace(c.want), textOfCard(v.Cards[position])); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func withoutPager(known *remembered) { *known = remembered{historyErr: history.ErrNoPrometheus} }

func withAlert(a cluster.Alert) func(*remembered) {
	a.Severity = cluster.Warning
	a.Firing = true
	return func(known *remembered) { known.pager.Alerts = append(known.pager.Alerts, a) }
}

func TestTheCardOfBackupsNamesTheGuestsWithoutARecentOne(t *testing.T) {
	checkCard(t, ofBackups, map[string]cardCase{
		"all are recent, and a stopped guest needs none": {metrics: []string{`pve_not_backed_up_info{id="qemu/110"} 1`}, want: `
[ok] none
Recent backups: 11 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"each kind of fault": {
			metrics: []string{`pve_not_backed_up_info{id="qemu/102"} 1`},
			change: func(known *remembered) {
				delete(known.latest.Backup, "qemu/102")
				known.latest.Backup["qemu/105"] -= 3 * 86400
				known.latest.BackupOld["qemu/105"] = 1
				known.latest.BackupFailed["qemu/101"] = 1
				known.latest.NoBackupJob["qemu/103"] = 1
				known.latest.NoBackupJob["qemu/106"] = 1
			},
			want: `
[warning] 5 guests
[warning] vm:101 (web1): failed; last backup: task OK, 8h 59m ago
[warning] vm:105 (wiki1): too old; last backup: task OK, 3d 8h ago
[warning] vm:102 (db1): no backup job
[warning] vm:103 (mail1): no backup job; last backup: task OK, 8h 57m ago
and 1 more
No backup job: 3 running guests. Recent backups: 6 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"no backup of a guest is known": {change: func(known *remembered) { delete(known.latest.Backup, "qemu/101") }, want: `
[warning] 1 guest
[warning] vm:101 (web1): no backup known
Recent backups: 10 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"the rules cannot judge an old backup": {
			change: func(known *remembered) {
				known.latest.Backup["qemu/101"] -= 20 * 86400
				delete(known.latest.BackupRecent, "qemu/101")
			},
			want: `
[unknown] unknown for 1 guest
[unknown] vm:101 (web1): task OK, 20d 8h ago; unknown if a newer one is due
Recent backups: 10 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"a stopped guest has no backup": {change: func(known *remembered) { delete(known.latest.Backup, "qemu/110") }, want: `
1 guest
vm:110 (mail2): stopped, and no backup known
Recent backups: 11 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"the guests of a lost node have recent backups": {metrics: []string{`corosync_member_up{node="pve2"} 0`}, want: `
[ok] none
Recent backups: 11 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"a guest of a lost node has an older backup": {
			metrics: []string{`corosync_member_up{node="pve2"} 0`},
			change: func(known *remembered) {
				known.latest.Backup["qemu/101"] -= 3 * 86400
				delete(known.latest.BackupRecent, "qemu/101")
				known.latest.BackupFailed["qemu/103"] = 1
			},
			want: `
[warning] at least 1 guest
[warning] vm:103 (mail1): failed; last backup: task OK, 8h 57m ago
[unknown] vm:101 (web1): task OK, 3d 8h ago; unknown if a newer one is due
Recent backups: 9 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"a failed task names no guest": {change: withAlert(cluster.Alert{Code: cluster.BackupFailed, Node: "pve2"}), want: `
[warning] unknown
[warning] pve2: a backup task failed
Recent backups: 11 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"a failed task names no guest, and a guest has no job": {
			metrics: []string{`pve_not_backed_up_info{id="qemu/102"} 1`},
			change:  withAlert(cluster.Alert{Code: cluster.BackupFailed, Node: "pve2"}),
			want: `
[warning] at least 1 guest
[warning] pve2: a backup task failed
[warning] vm:102 (db1): no backup job; last backup: task OK, 8h 58m ago
Recent backups: 10 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`},
		"no pager": {change: withoutPager, want: `
[unknown] unknown
Old backups, and those of other nodes, need a working Prometheus: ` + wantAdvice},
		"the pager is on another node": {
			change: func(known *remembered) {
				*known = remembered{pager: &cluster.AlertState{Node: "pve2"}}
				withAlert(cluster.Alert{Code: cluster.GuestBackupOld, Guest: cluster.Guest{ID: "vm:101"}})(known)
			},
			want: `
[warning] at least 1 guest
[warning] vm:101 (web1): too old
Old backups, and those of other nodes, need a working pager on this node. Open the page of pve2.`},
		"no quorum": {metrics: []string{`pve_cluster_quorum 0`}, want: `
[unknown] unknown
This needs quorum and the list of guests.`},
	})
}

func TestTheCardOfStoragesBeginsWithTheOneThatIsFullFirst(t *testing.T) {
	const roots = `
root disk of pve1: 20 % used
root disk of pve2: 20 % used
`
	const steady = "no forecast; the fullest is rbd\nrbd: 38 % used" + roots
	checkCard(t, ofSpace, map[string]cardCase{
		"nothing grows": {want: steady + "From the growth of the last two days."},
		"a new pager":   {change: func(known *remembered) { clear(known.latest.WithTrend) }, want: steady + "Forecasts need two days of data."},
		"no pager":      {change: withoutPager, want: steady + "Forecasts need a working Prometheus: " + wantAdvice},
		"no quorum":     {metrics: []string{`pve_cluster_quorum 0`}, want: "[unknown] unknown"},
		"the query for pools fails": {
			change: func(known *remembered) { known.latest.GrowingPools = nil },
			want:   steady + "Forecasts need a working Prometheus: " + wantAdvice,
		},
		"no quorum, and a pool grows": {
			metrics: []string{`pve_cluster_quorum 0`},
			change:  func(known *remembered) { known.latest.GrowingPools["rbd"] = 1 },
			want:    "[unknown] unknown",
		},
		"a lost node": {
			metrics: []string{`corosync_member_up{node="pve3"} 0`},
			want:    steady + "From the growth of the last two days. Unknown: storages of pve3.",
		},
		"a pool with another name than its storage is full first": {
			change: func(known *remembered) {
				known.failover.Storages["rbd"] = pve.Storage{Type: "rbd", Pool: "vms"}
				known.latest.PoolUsed = map[string]float64{"vms": 0.4, ".mgr": 0}
				known.latest.PoolFull["vms"] = 10 * 86400
				known.latest.Full["pve2//"] = 300 * 86400
			},
			want: `
Ceph pool vms: full in 10 days
Ceph pool vms: 40 % used, full in 10 days
root disk of pve2: 20 % used, full in 300 days
root disk of pve1: 20 % used
From the growth of the last two days.`},
		"a pool has used up its quota": {
			change: func(known *remembered) {
				known.latest.PoolUsed["rbd"] = 1
				known.latest.GrowingPools["rbd"] = 1
			},
			want: `
[critical] Ceph pool rbd: full now
[critical] Ceph pool rbd: 100 % used, full now` + roots + "From the growth of the last two days."},
		"one of two containers is nearly full": {
			metrics: []string{`pve_disk_usage_bytes{id="lxc/104"} 1.3e11`, `pve_disk_usage_bytes{id="lxc/109"} 1.2e11`},
			want: `
[warning] 1 container low on space
rbd: 38 % used` + roots + `[warning] ct:104 (dns1): root disk 95 % used
From the growth of the last two days.`},
		"root disks count as in df, and this node's own value is newer": {
			metrics: []string{`quorate_root_used_ratio{node="pve1"} 0.21`, `pve_disk_usage_bytes{id="node/pve2"} 0.95e11`},
			change:  func(known *remembered) { known.latest.RootUse = map[string]float64{"pve1": 0.9, "pve2": 1} },
			want: `
[critical] root disk of pve2: full now
[critical] root disk of pve2: 100 % used, full now
rbd: 38 % used
root disk of pve1: 21 % used
From the growth of the last two days.`},
		"a full container is stopped": {
			metrics: []string{`pve_disk_usage_bytes{id="lxc/104"} 1.3e11`, `pve_up{id="lxc/104"} 0`},
			want:    steady + "From the growth of the last two days.",
		},
		"several grow": {
			change: func(known *remembered) {
				known.latest.Full = map[string]float64{"pve2//": 3 * 86400, "pve3//": 40 * 86400}
				known.latest.GrowingPools["rbd"] = 1
				known.latest.PoolUsed["rbd"] = 0.7
				withAlert(cluster.Alert{Code: cluster.StorageGrowth, Node: "pve2", Detail: "/"})(known)
			},
			want: `
[warning] root disk of pve2: full in 3 days
[warning] root disk of pve2: 20 % used, full in 3 days
[warning] Ceph pool rbd: 70 % used, may be full in 5 days
root disk of pve3: 20 % used, full in 40 days
From the growth of the last two days.`},
		"one is full, one has no values, and two do not count": {
			metrics: []string{
				`pve_disk_usage_bytes{id="node/pve3"} 0.99e11`,
				`pve_storage_info{id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs",content="backup"} 1`,
				`pve_storage_info{id="storage/pve1/san",node="pve1",storage="san",plugintype="lvm",content="images"} 1`,
				`pve_storage_info{id="storage/pve1/iso",node="pve1",storage="iso",plugintype="nfs",content="iso"} 1`,
			},
			want: `
[critical] root disk of pve3: full now
[critical] root disk of pve3: 99 % used, full now
rbd: 38 % used
root disk of pve1: 20 % used
From the growth of the last two days. Unknown: nas on pve1.`},
	})
}

func TestTheCardOfUpdatesNamesTheNodes(t *testing.T) {
	updates := func(byNode map[string]float64) func(*remembered) {
		return func(known *remembered) { known.latest.Updates = byNode }
	}
	checkCard(t, ofUpdates, map[string]cardCase{
		"none":     {want: "[ok] none"},
		"a reboot": {metrics: []string{`quorate_reboot_pending 1`}, want: "1 node\npve1: reboot pending"},
		"a reboot and updates of one node": {
			change: func(known *remembered) {
				known.latest.Reboot["pve2"] = 1
				known.latest.Updates["pve2"] = 3
			},
			want: "1 node\npve2: reboot pending\npve2: 3 updates",
		},
		"an older exporter": {change: func(known *remembered) { delete(known.latest.Reboot, "pve2") }, want: `
[unknown] unknown
[unknown] pve2: unknown if a reboot is pending`},
		"all nodes": {change: updates(map[string]float64{"pve1": 1, "pve2": 14, "pve3": 14}), want: `
3 nodes
pve2, pve3: 14 updates
pve1: 1 update`},
		"a node has not checked": {change: updates(map[string]float64{"pve1": 0, "pve2": 0}), want: `
[unknown] unknown
[unknown] pve3: updates unknown
To get a current list, click Updates > Refresh for the node in Proxmox VE.`},
		"no pager": {metrics: []string{`quorate_updates_pending 3`, `quorate_reboot_pending 0`}, change: withoutPager, want: `
at least 1 node
[unknown] pve2, pve3: unknown
pve1: 3 updates
The values of other nodes need a working Prometheus: ` + wantAdvice},
	})
}

func TestTheCardOfEventsHasTheWorstFirstAndCountsMigrations(t *testing.T) {
	checkCard(t, ofEvents, map[string]cardCase{
		"a quiet night":   {change: func(known *remembered) { known.events = nil }, want: "no events"},
		"only migrations": {change: func(known *remembered) { known.events = known.events[3:] }, want: "only 20 migrations"},
		"a batch of migrations": {
			change: func(known *remembered) {
				known.events = []history.Event{{Kind: "migration", Text: "vm:100, vm:103, vm:106 moved from pve1 to pve2", Migrations: 3}}
			},
			want: "only 3 migrations",
		},
		"a fault is not over, and one began before the 24 hours": {
			change: func(known *remembered) {
				known.events = []history.Event{
					{Start: sevenOClock().Add(-24 * time.Hour), Before: true, End: new(sevenOClock().Add(-23 * time.Hour)), Text: "osd.1 was down"},
					{Start: sevenOClock().Add(-time.Hour), Lasts: true, Text: "osd.2 is down"},
				}
			},
			want: `
2 events
today 06:00: osd.2 is down (not over)
earlier: osd.1 was down (until yesterday 08:00)`},
		"a lost node and two tasks": {
			change: func(known *remembered) {
				known.events = append(known.events,
					history.Event{Start: sevenOClock().Add(-5 * time.Hour), Kind: "task", Text: "a backup failed on pve1"},
					history.Event{Start: sevenOClock().Add(-4 * time.Hour), Kind: "task", Text: "a backup failed on pve2"})
			},
			want: `
3 events and 20 migrations
[critical] yesterday 09:00: pve2 lost contact with the cluster (lasted 11m 0s)
today 03:00: a backup failed on pve2
today 02:00: a backup failed on pve1`},
		"outages without an alert come before newer alerts": {
			change: func(known *remembered) {
				known.events = []history.Event{
					{Start: sevenOClock().Add(-5 * time.Hour), Kind: "quorum", Text: "no node had quorum"},
					{Start: sevenOClock().Add(-4 * time.Hour), Kind: "node", IsCrash: true, Text: "pve1 was reset"},
					{Start: sevenOClock().Add(-3 * time.Hour), Kind: "alert", Severity: "critical", Text: "alert GuestDown"},
					{Start: sevenOClock().Add(-2 * time.Hour), Kind: "node", Text: "pve2 was off for maintenance"},
				}
			},
			want: `
4 events
[critical] today 02:00: no node had quorum
[critical] today 03:00: pve1 was reset
[critical] today 04:00: alert GuestDown
today 05:00: pve2 was off for maintenance`},
		"a new pager": {
			change: func(known *remembered) {
				known.events = []history.Event{
					{Start: sevenOClock().Add(-24 * time.Hour), End: new(sevenOClock().Add(-time.Hour)), Kind: "data"},
				}
			},
			want: `
[unknown] unknown
Events can be missing: no data from yesterday 07:00 to today 06:00.`},
		"an event between two gaps in the data": {
			change: func(known *remembered) {
				known.events = []history.Event{
					{Start: sevenOClock().Add(-4 * time.Hour), End: new(sevenOClock().Add(-3 * time.Hour)), Kind: "data"},
					{Start: sevenOClock().Add(-2 * time.Hour), Kind: "boot", Text: "pve2 booted"},
					{Start: sevenOClock().Add(-time.Hour), Lasts: true, Kind: "data"},
				}
			},
			want: `
1 event
today 05:00: pve2 booted
Events can be missing: no data since today 06:00, from today 03:00 to today 04:00.`},
		"the pager hangs": {change: func(known *remembered) { *known = remembered{historyErr: errors.New("timeout")} }, want: `
[unknown] unknown
Prometheus cannot be read, so events can be missing.`},
		"no pager": {
			metrics: []string{`pve_uptime_seconds{id="node/pve2"} 14400`, `pve_ha_fence_total{node="pve2"} 1`, `pve_task_failed_total{type="vzdump"} 2`},
			change:  withoutPager,
			want: `
[unknown] unknown
today 03:00: pve2 booted
pve2: 1 fence since the exporter started
pve1: 2 failed tasks since the exporter started
Most events need a working Prometheus: ` + wantAdvice},
	})
}

func TestTheCardsAreLoadingUntilPrometheusAnswers(t *testing.T) {
	loading := func(known *remembered) {
		*known = remembered{latest: history.Latest{Loading: true}, historyErr: history.ErrLoading}
	}
	withoutJob := []string{`pve_not_backed_up_info{id="qemu/102"} 1`}
	for position, want := range map[int]string{
		ofBackups: "[warning] loading\n[warning] vm:102 (db1): no backup job",
		ofSpace:   "loading\nrbd: 38 % used\nroot disk of pve1: 20 % used\nroot disk of pve2: 20 % used",
		ofUpdates: "loading",
		ofEvents:  "loading",
	} {
		checkCard(t, position, map[string]cardCase{"the first request": {metrics: withoutJob, change: loading, want: want}})
	}
}

func TestANightIsNotQuietIfAPagerWasNotRead(t *testing.T) {
	day := history.Day{Note: "No pager could be read on pve2, so events can be missing."}
	got := textOfCard(eventsCard(collector.MetricSet{}, cluster.State{}, day, nil))
	if want := "[unknown] unknown\nEvents can be missing: the tab History has the reason."; got != want {
		t.Errorf("the card is %q, want %q", got, want)
	}
}

const wantAdvice = "your own (`quorate setup --prometheus URL`), or a pager on this node."
