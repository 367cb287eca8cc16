package dashboards

import (
	"slices"
	"strings"
	"testing"
)

// firstScreen is the number of lines of Grafana's grid on a laptop.
const firstScreen = 20

func TestRowsThatNeedThePackageAreCollapsedAndLast(t *testing.T) {
	for _, p := range pages(t) {
		var first string // of these rows
		for _, d := range p.Panels {
			needsPackage := strings.HasSuffix(d.Title, "$"+packageSuffix)
			switch {
			case needsPackage && d.Type != "row":
				t.Errorf("%s: the title of the panel %q names the package", p.UID, d.Title)
			case needsPackage && !d.Collapsed:
				t.Errorf("%s: the row %q is open", p.UID, d.Title)
			case needsPackage && d.GridPos.Y < firstScreen:
				t.Errorf("%s: the row %q is at line %d", p.UID, d.Title, d.GridPos.Y)
			case needsPackage && first == "":
				first = d.Title
			case !needsPackage && first != "" && d.Type == "row":
				t.Errorf("%s: the row %q follows %q", p.UID, d.Title, first)
			}
		}
	}
}

// withToken returns an exporter with only a token and with quorum, which has read the tasks of these nodes.
func withToken(nodes ...string) []input {
	values := map[string]string{`up{cluster="a"}`: "1", `quorate_remote_up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1"}
	values[`quorate_guests_overview{cluster="a"}`] = "3"
	for _, node := range nodes {
		values[`quorate_remote_node_up{cluster="a",node="`+node+`"}`] = "1"
		values[`quorate_guest_tasks_running{cluster="a",kind="other",node="`+node+`"}`] = "0"
	}
	return constant(values)
}

// twoTokens returns the series of the cluster "a" once for each of the exporters "1" and "2".
func twoTokens(inputs []input) (both []input) {
	for _, in := range inputs {
		for _, instance := range []string{"1", "2"} {
			both = append(both, input{strings.Replace(in.Series, `cluster="a"`, `cluster="a",instance="`+instance+`"`, 1), in.Values})
		}
	}
	return both
}

func TestTwoExportersWithATokenCountAMigrationOnce(t *testing.T) {
	inputs := twoTokens(append(withToken("pve1"),
		input{`quorate_migration_start_timestamp_seconds{cluster="a",vmid="100",result="running"}`, "1"},
		input{`quorate_migration_converging{cluster="a",vmid="100"}`, "0"}))
	withoutRules(t, inputs, wantTile(t, uidMigration, "Migrations", "a", 1), wantTile(t, uidMigration, "Without progress", "a", 1))
}

func TestWithATokenACountIsZeroOnlyIfTheTasksOfAllNodesAreRead(t *testing.T) {
	inputs := append(withToken("pve1"), input{`quorate_remote_node_up{cluster="a",node="pve2"}`, "1"})
	withoutRules(t, inputs, wantNoValue(t, uidMigration, "Without progress"))
}

func TestATokenShowsNoMoreOfTheVotesThanItHas(t *testing.T) {
	twoNodes := append(withToken("pve1", "pve2"), input{`quorate_quorum_at_risk{cluster="a"}`, "0"}, input{`quorate_qdevice_lost{cluster="a"}`, "0"})
	withoutRules(t, twoNodes, wantTile(t, uidQuorum, "Quorum device", "a", 2))

	lostDevice := append(withToken("pve1", "pve2"), input{`quorate_quorum_at_risk{cluster="a"}`, "1"}, input{`quorate_qdevice_lost{cluster="a"}`, "1"})
	withoutRules(t, lostDevice, wantTile(t, uidQuorum, "Quorum device", "a", 0))
}

func TestATokenShowsMigrationsFromTheirLogs(t *testing.T) {
	of100 := func(metric, value string) input {
		return input{metric + `{cluster="a",id="qemu/100",vmid="100"}`, value}
	}
	inputs := append(withToken("pve1"),
		guestInfo(`cluster="a",id="qemu/100",name="mail"`, "1"),
		of100("quorate_migration_converging", "0"),
		of100("quorate_migration_sent_bytes", "6"),
		of100("quorate_migration_size_bytes", "4"),
		of100("quorate_migration_rate_bytes_per_second", "10"),
		of100("quorate_migration_dirty_bytes_per_second", "12"),
		input{`quorate_migration_downtime_seconds{cluster="a",vmid="99",result="completed"}`, "0.25"})
	for vmid, phase := range map[string]string{"100": "changes", "101": "memory", "102": "disk", "103": "unknown"} {
		labels := `cluster="a",vmid="` + vmid + `"`
		inputs = append(inputs, input{`quorate_migration_start_timestamp_seconds{` + labels + `,result="running"}`, "1"},
			input{`quorate_migration_phase{` + labels + `,phase="` + phase + `"}`, "1"})
	}

	line := func(p Panel, value float64) exprTest {
		return exprTest{of(p.Queries[0].Expr, "a"), at(5), []sample{{`{cluster="a",id="qemu/100",name="mail"}`, value}}}
	}
	withoutRules(t, inputs,
		wantTile(t, uidMigration, "Migrations", "a", 4),
		wantTile(t, uidMigration, "Without progress", "a", 1),
		exprTest{of(panelQuery(t, uidMigration, "Longest pause"), "a"), at(5), []sample{{`{cluster="a",note="at least"}`, 0.25}}},
		columnTest(runningTable(), 0, sample{`{vmid="100"}`, 0}, sample{`{vmid="101"}`, 3}, sample{`{vmid="102"}`, 4}, sample{`{vmid="103"}`, -1}),
		columnTest(runningTable(), 2, sample{`{vmid="100"}`, 1}),
		columnTest(runningTable(), 3, sample{`{vmid="100"}`, 4}),
		columnTest(runningTable(), 4, sample{`{vmid="100"}`, 6}),
		columnTest(runningTable(), 5, sample{`{vmid="100"}`, 10}),
		line(sentGraph(), 6),
		line(transferGraph(), 10),
		line(convergenceGraph(), 2))
}

// A task log shows the rate of changes only in some of its lines, so the metric is 1 now and then.
func TestAMigrationThatHadNoProgressInTheLastMinuteIsNotShownAsFine(t *testing.T) {
	inputs := append(withToken("pve1"),
		input{`quorate_migration_converging{cluster="a",vmid="100"}`, "0 0 1x5"},
		input{`quorate_migration_converging{cluster="a",vmid="101"}`, "0 0 stale"})
	withoutRules(t, inputs, wantTile(t, uidMigration, "Without progress", "a", 1), columnTest(runningTable(), 0, sample{`{vmid="100"}`, 0}))
}

func TestProgressIsUnknownIfATaskLogIsNotRead(t *testing.T) {
	withoutRules(t, withToken("pve1"), wantTile(t, uidMigration, "Without progress", "a", 0))

	inputs := append(withToken("pve1"), input{`quorate_migration_phase{cluster="a",vmid="100",phase="unknown"}`, "1"})
	withoutRules(t, inputs, wantNoValue(t, uidMigration, "Without progress"))
}

func TestMigrationsAreCountedOnlyIfTheTasksOfAllOnlineNodesAreRead(t *testing.T) {
	beside := func(online string) []input {
		return append(withToken("pve1"), input{`quorate_remote_node_up{cluster="a",node="pve2"}`, online})
	}
	withoutRules(t, beside("0"), wantTile(t, uidMigration, "Migrations", "a", 0), wantTile(t, uidMigration, "Without progress", "a", 0))
	withoutRules(t, beside("1"), wantNoValue(t, uidMigration, "Migrations"))
}

func TestWithATokenANodeCanBeLostOnlyIfEachHasAForecast(t *testing.T) {
	for _, tt := range []struct {
		tolerated map[string]string
		want      float64
	}{
		{nil, 1},
		{map[string]string{"pve1": "1", "pve2": "1"}, 1},
		{map[string]string{"pve1": "1", "pve2": "0"}, 0},
		{map[string]string{"pve1": "1", "pve2": "1", "pve3": "1"}, 2},
	} {
		inputs := withToken("pve1", "pve2", "pve3")
		for node, value := range tt.tolerated {
			inputs = append(inputs, input{`quorate_node_loss_tolerated{cluster="a",node="` + node + `"}`, value})
		}
		withoutRules(t, inputs, wantTile(t, uidQuorum, "Can lose a node", "a", tt.want))
	}
}

// The exporter gets another address in the minute 90, and then lists the tasks of the last hour again. pve2 has no list of tasks.
func TestAMigrationThatTwoTargetsListIsCountedOnce(t *testing.T) {
	v := views()[0]
	const task = `quorate_migration_start_timestamp_seconds{node="pve1",id="qemu/100",task="1",result="completed",instance=`
	const counter = `qemu_migrations_total{direction="outgoing",result="completed",instance=`
	inputs := []input{
		v.input(task+`"monitor"}`, changes{70: "1", 90: "stale"}),
		v.input(task+`"pve1"}`, changes{90: "1"}),
		v.input(counter+`"pve1"}`, changes{0: "0", 70: "1"}),
		v.input(counter+`"pve2"}`, changes{0: "0", 80: "2"}),
	}
	v.check(t, inputs, v.want(panelQuery(t, uidMigration, "Completed"), sample{"{}", 3}))
}

func TestATokenFillsTheTablesOfDisksAndPools(t *testing.T) {
	for _, row := range guestsAndNodes().Rows {
		isOfDisks := slices.ContainsFunc(row.Panels, func(p Panel) bool {
			return slices.Contains([]string{"Disks", "ZFS pools", "Thin pools"}, p.Title)
		})
		if isOfDisks && row.onlyOnNodes {
			t.Errorf("the row %q names the package", row.Title)
		}
	}

	inputs := constant(map[string]string{
		`quorate_disk_failing{cluster="a",node="pve1",device="sda"}`:                    "1",
		`quorate_disk_failing{cluster="a",node="pve2",device="sda"}`:                    "0",
		`quorate_zfs_pool_state{cluster="a",node="pve1",pool="rpool",state="degraded"}`: "1",
		`quorate_zfs_pool_state{cluster="a",node="pve2",pool="rpool",state="online"}`:   "1",
		`quorate_thin_pool_metadata_ratio{cluster="a",node="pve1",pool="pve/data"}`:     "0.5",
	})
	withoutRules(t, append(withToken("pve1", "pve2"), inputs...),
		columnTest(diskTable(), 0, sample{`{node="pve1",device="sda"}`, 5}, sample{`{node="pve2",device="sda"}`, 0}),
		columnTest(zfsPoolTable(), 0, sample{`{node="pve1",pool="rpool"}`, 2}, sample{`{node="pve2",pool="rpool"}`, 1}),
		columnTest(thinPoolTable(), 2, sample{`{node="pve1",pool="pve/data"}`, 0.5}))
}
