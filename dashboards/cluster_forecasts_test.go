package dashboards

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/rulegen"
)

// constant returns inputs that keep their values.
func constant(values map[string]string) (inputs []input) {
	for series, value := range values {
		inputs = append(inputs, input{series, value + "+0x10"})
	}
	return inputs
}

// columnTest expects the rows of a column after 15 s. Their label cluster is left out.
func columnTest(p Panel, column int, want ...sample) exprTest {
	return exprTest{Expr: "max without (cluster) (" + of(p.Columns[column].Expr, "a") + ")", At: at(5), Samples: want}
}

func TestTheTableOfBackupsHasTheStateAndTheAgeOfEach(t *testing.T) {
	inputs := constant(map[string]string{
		`pve_guest_info{cluster="a",id="qemu/100",name="good",node="pve1",template="0"}`:   "1",
		`pve_guest_info{cluster="a",id="qemu/101",name="old",node="pve1",template="0"}`:    "1",
		`pve_guest_info{cluster="a",id="qemu/102",name="failed",node="pve1",template="0"}`: "1",
		`pve_guest_info{cluster="a",id="lxc/103",name="nojob",node="pve1",template="0"}`:   "1",
		`pve_guest_info{cluster="a",id="qemu/104",name="new",node="pve1",template="0"}`:    "1",
		`pve_guest_info{cluster="a",id="qemu/105",name="off",node="pve1",template="0"}`:    "1",
		`pve_guest_info{cluster="a",id="qemu/106",node="pve2",template="0"}`:               "1",
		`pve_guest_info{cluster="a",id="qemu/900",name="base",node="pve1",template="1"}`:   "1",

		`quorate:guest_up{cluster="a",id="qemu/100"}`: "1",
		`quorate:guest_up{cluster="a",id="qemu/101"}`: "1",
		`quorate:guest_up{cluster="a",id="qemu/102"}`: "1",
		`quorate:guest_up{cluster="a",id="lxc/103"}`:  "1",
		`quorate:guest_up{cluster="a",id="qemu/104"}`: "1",
		`quorate:guest_up{cluster="a",id="qemu/105"}`: "0",

		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/100"}`: "-3585",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/101"}`: "-863985",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/102"}`: "-7185",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/106"}`: "-3585",
		`quorate_guest_backup_failed{cluster="a",id="qemu/102"}`:            "1",
		`quorate_guest_backup_jobs{cluster="a",id="lxc/103"}`:               "0",
	})

	promtool(t, inputs, []exprTest{
		columnTest(backupTable(), 0,
			sample{`{id="qemu/102"}`, 0},
			sample{`{id="lxc/103"}`, 1},
			sample{`{id="qemu/101"}`, 2},
			sample{`{id="qemu/104"}`, 3},
			sample{`{id="qemu/106"}`, 4}, // its node is lost
			sample{`{id="qemu/100"}`, 4},
			sample{`{id="qemu/105"}`, 5}),
		columnTest(backupTable(), 1,
			sample{`{id="qemu/102"}`, 7200},
			sample{`{id="lxc/103"}`, -1},
			sample{`{id="qemu/101"}`, 864000},
			sample{`{id="qemu/104"}`, -1},
			sample{`{id="qemu/106"}`, 3600},
			sample{`{id="qemu/100"}`, 3600},
			sample{`{id="qemu/105"}`, -1}),
	})
}

func TestABackupIsRecentOnlyIfTheAlertCanJudgeIt(t *testing.T) {
	series := map[string]string{
		// The job has not run yet.
		`quorate_guest_backup_jobs{cluster="a",id="qemu/100"}`:              "1",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/100"}`: "-2000000",
		// A weekly job.
		`quorate_guest_backup_jobs{cluster="a",id="qemu/101"}`:              "1",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/101"}`: "-300000",
		// The exporter of their node is down.
		`quorate:guest_backup_jobs:gone{cluster="a",id="qemu/102"}`:         "1",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/102"}`: "-300000",
		`quorate:guest_backup_jobs:gone{cluster="a",id="qemu/103"}`:         "1",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/103"}`: "-3600",
	}
	for _, id := range []string{"qemu/100", "qemu/101", "qemu/102", "qemu/103"} {
		series[`pve_guest_info{cluster="a",id="`+id+`",node="pve1",template="0"}`] = "1"
		series[`quorate:guest_up{cluster="a",id="`+id+`"}`] = "1"
		series[`quorate:guest_exists{cluster="a",id="`+id+`"}`] = "1"
	}

	promtool(t, constant(series), []exprTest{columnTest(backupTable(), 0,
		sample{`{id="qemu/100"}`, 3},
		sample{`{id="qemu/101"}`, 4},
		sample{`{id="qemu/102"}`, 3},
		sample{`{id="qemu/103"}`, 4})})
}

func TestABackupIsRecentOnlyByItsSchedule(t *testing.T) {
	days := func(n int) string { return fmt.Sprint(n * 86400) }
	series := map[string]string{
		// Two manual backups long ago, and a new job that has not run yet.
		`quorate_guest_backup_interval_seconds{cluster="a",id="qemu/100"}`:      days(40),
		`quorate_guest_backup_due_timestamp_seconds{cluster="a",id="qemu/100"}`: "0",
		`quorate:guest_backup_timestamp_seconds:max{cluster="a",id="qemu/100"}`: days(39),
		// A monthly job. A timestamp must be above 0, so the query below runs on day 100.
		`quorate_guest_backup_due_timestamp_seconds{cluster="a",id="qemu/101"}`: days(79),
		`quorate_guest_backup_interval_seconds{cluster="a",id="qemu/101"}`:      days(31),
		`quorate:guest_backup_timestamp_seconds:max{cluster="a",id="qemu/101"}`: days(80),
		// Its last run has left out this guest.
		`quorate_guest_backup_due_timestamp_seconds{cluster="a",id="qemu/102"}`: days(79),
		`quorate:guest_backup_timestamp_seconds:max{cluster="a",id="qemu/102"}`: days(50),
		// A daily job has left out this guest for five days.
		`quorate_guest_backup_due_timestamp_seconds{cluster="a",id="qemu/103"}`: days(99),
		`quorate:guest_backup_timestamp_seconds:max{cluster="a",id="qemu/103"}`: days(95),
	}
	for _, id := range []string{"qemu/100", "qemu/101", "qemu/102", "qemu/103"} {
		series[`pve_guest_info{cluster="a",id="`+id+`"}`] = "1"
		series[`quorate:guest_up{cluster="a",id="`+id+`"}`] = "1"
	}

	onDay100 := strings.ReplaceAll(rulegen.RecentBackups, "time()", days(100))
	promtool(t, constant(series), []exprTest{
		{Expr: "group by (id) (" + onDay100 + ")", At: at(5), Samples: []sample{{`{id="qemu/101"}`, 1}}},
	})
}

func TestTheTableOfStoragesHasTheForecastsOfTheRules(t *testing.T) {
	inputs := constant(map[string]string{
		`quorate:storage_used:ratio{cluster="a",storage="nas"}`:               "0.8",
		`quorate:storage_full:seconds{cluster="a",storage="nas"}`:             "777600",
		`quorate:storage_used:ratio{cluster="a",node="pve1",storage="local"}`: "0.5",
		`quorate:storage_used:ratio{cluster="a",node="pve1",storage="/"}`:     "0.99",
		`quorate:storage_used:ratio{cluster="a",node="pve2",storage="/"}`:     "0.2",
		`quorate:storage_full:seconds{cluster="a",node="pve2",storage="/"}`:   "100",
		`quorate:storage_used:ratio{cluster="a",storage="pbs"}`:               "1",
		`quorate:storage_used:ratio{cluster="a",storage="san"}`:               "0.95",
		`quorate:storage_unmeasured{cluster="a",node="pve1",storage="usb"}`:   "1",
		`quorate:storage_unmeasured{cluster="a",storage="usb"}`:               "1",
		`quorate:node_up{cluster="a",node="pve2"}`:                            "0",
		`pool:ceph_pool_percent_used:max{cluster="a",pool_id="1",pool="vms"}`: "0.7",
		`pool:ceph_pool_percent_used:max{cluster="a",pool_id="2",pool="iso"}`: "0.1",
		`quorate:ceph_pool_grows:seen{cluster="a",pool_id="1",pool="vms"}`:    "1",
	})

	promtool(t, inputs, []exprTest{
		columnTest(fullFirstTable(), 0,
			sample{`{place="root disk of pve1"}`, 0},
			sample{`{place="Ceph pool vms"}`, poolGrowthHorizon},
			sample{`{place="pbs"}`, 0},
			sample{`{place="nas"}`, 9},
			sample{`{place="san"}`, nearlyFull},
			sample{`{place="usb on pve1"}`, notMeasured},
			sample{`{place="root disk of pve2"}`, notMeasured},
			sample{`{place="local on pve1"}`, noForecast},
			sample{`{place="Ceph pool iso"}`, noForecast}),
		columnTest(fullFirstTable(), 1,
			sample{`{place="root disk of pve1"}`, 0.99},
			sample{`{place="Ceph pool vms"}`, 0.7},
			sample{`{place="pbs"}`, 1},
			sample{`{place="nas"}`, 0.8},
			sample{`{place="san"}`, 0.95},
			sample{`{place="local on pve1"}`, 0.5},
			sample{`{place="Ceph pool iso"}`, 0.1}),
	})
}

func TestAPoolIsFullWhenItsSpaceOrItsQuotaIsUsedUp(t *testing.T) {
	inputs := []input{
		{`pool:ceph_pool_percent_used:max{cluster="a",pool_id="1",pool="steady"}`, "0x2 0.125 0.1875 0.375"},
		{`pool:ceph_pool_free_raw_bytes:min{cluster="a",pool_id="1",pool="steady"}`, "0x2 14 13 10"},
		{`pool:ceph_pool_percent_used:max{cluster="a",pool_id="2",pool="import"}`, "0x2 0.125 0.125 0.5"},
		{`pool:ceph_pool_free_raw_bytes:min{cluster="a",pool_id="2",pool="import"}`, "0x2 14 14 8"},
		{`pool:ceph_pool_percent_used:max{cluster="a",pool_id="3",pool="quota"}`, "0x2 0.125 0.1875 0.25"},
		{`pool:ceph_pool_free_raw_bytes:min{cluster="a",pool_id="3",pool="quota"}`, "0x2 14 13 12"},
		{`pool:ceph_pool_quota_used:max{cluster="a",pool_id="3",pool="quota"}`, "0x2 0.25 0.375 0.5"},
		// It keeps 2 bytes, while other pools use up its free space.
		{`pool:ceph_pool_percent_used:max{cluster="a",pool_id="4",pool="shared"}`, "0x2 0.1 0.125 0.1667"},
		{`pool:ceph_pool_free_raw_bytes:min{cluster="a",pool_id="4",pool="shared"}`, "0x2 18 14 10"},
	}
	test := columnTest(fullFirstTable(), 0,
		sample{`{place="Ceph pool steady"}`, 10},
		sample{`{place="Ceph pool import"}`, noForecast},
		sample{`{place="Ceph pool shared"}`, 2.5},
		sample{`{place="Ceph pool quota"}`, 4})

	// One step stands for a day, because promtool would evaluate all rules for two days.
	test.Expr = strings.NewReplacer("offset 1d", "offset "+at(1), "offset 2d", "offset "+at(2)).Replace(test.Expr)
	promtool(t, inputs, []exprTest{test})
}

func TestUpdatesThatWereNotReadAreUnknown(t *testing.T) {
	inputs := constant(map[string]string{
		`corosync_member_up{cluster="a",node="pve1"}`:                     "1",
		`corosync_member_up{cluster="a",node="pve2"}`:                     "1",
		`quorate_node_info{cluster="a",instance="pve1:9921",node="pve1"}`: "1",
		`quorate_updates_pending{cluster="a",instance="pve1:9921"}`:       "14",
		`quorate_reboot_pending{cluster="a",instance="pve1:9921"}`:        "1",
	})
	promtool(t, inputs, []exprTest{
		columnTest(nodeOverviewTable(), 4, sample{`{node="pve1",updates="14"}`, 1}, sample{`{node="pve2",updates="-1"}`, 1}),
		columnTest(nodeOverviewTable(), 5, sample{`{node="pve1",reboot="1"}`, 1}, sample{`{node="pve2",reboot="-1"}`, 1}),
	})
}

func TestTheUpdatesOfEachNodeWithOnlyAToken(t *testing.T) {
	inputs := constant(map[string]string{
		`quorate_updates_pending{cluster="a",instance="monitor:9921",node="pve1"}`: "14",
		`quorate_updates_pending{cluster="a",instance="monitor:9921",node="pve2"}`: "0",
	})
	promtool(t, inputs, []exprTest{
		columnTest(nodeOverviewTable(), 4, sample{`{node="pve1",updates="14"}`, 1}, sample{`{node="pve2",updates="0"}`, 1}),
	})
}

func TestALostNodeKeepsItsMovedGuestsWithTheirLastBackup(t *testing.T) {
	inputs := append(constant(map[string]string{
		`quorate:node_up{cluster="a",node="pve2"}`:                               "1",
		`quorate:node_up{cluster="a",node="pve3"}`:                               "0",
		`quorate:node_offline:since{cluster="a",node="pve3"}`:                    "-100",
		`quorate:guest_off{cluster="a",id="qemu/100",name="off",node="pve3"}`:    "1",
		`quorate:guest_up{cluster="a",id="qemu/101",name="moved",node="pve1"}`:   "1",
		`quorate:guest_up{cluster="a",id="qemu/102",name="earlier",node="pve1"}`: "1",
		`quorate:guest_up{cluster="a",id="qemu/103",name="back",node="pve1"}`:    "1",
		`quorate_guest_backup_timestamp_seconds{cluster="a",id="qemu/101"}`:      "-3585",
	}),
		input{`quorate:guest_node_lost{cluster="a",id="qemu/101",name="moved",node="pve3"}`, "-100 stale"},
		input{`quorate:guest_node_lost{cluster="a",id="qemu/102",name="earlier",node="pve3"}`, "-9000 stale"}, // in an earlier outage
		input{`quorate:guest_node_lost{cluster="a",id="qemu/103",name="back",node="pve2"}`, "-100 stale"},
	)

	const off, moved = `{id="qemu/100",name="off",node="pve3"}`, `{id="qemu/101",name="moved",node="pve3"}`
	promtool(t, inputs, []exprTest{
		columnTest(guestsOffTable(), 0, sample{off, 1}, sample{moved, 2}),
		columnTest(guestsOffTable(), 3, sample{off, -1}, sample{moved, 3600}),
	})
}
