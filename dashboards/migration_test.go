package dashboards

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// A move is a migration that began and ended between two scrapes, in the minute end.
type move struct {
	task, vmid, from, to, result string
	end                          int
	downtime                     string
}

// inputs returns what the source reports. Its exporter restarts in the minute 112. The clock of pve2 is 90 s behind.
func (m move) inputs(v view) []input {
	labels := fmt.Sprintf(`{instance=%q,node=%[1]q,target=%q,vmid=%q,id="qemu/%[3]s",task=%q,result=%q}`, m.from, m.to, m.vmid, m.task, m.result)
	report := func(metric, value string) input {
		c := changes{m.end: value, m.end + 60: "stale"}
		if m.end+60 > 114 {
			c[112] = "stale"
			c[114] = value
		}
		return v.input(metric+labels, c)
	}

	start := 60*m.end - 10
	if m.from == "pve2" {
		start -= 90
	}
	all := []input{report("quorate_migration_start_timestamp_seconds", fmt.Sprint(start))}
	if m.downtime != "" {
		all = append(all, report("quorate_migration_downtime_seconds", m.downtime))
	}
	return all
}

func TestEachMigrationIsListedOnceWithItsWholePause(t *testing.T) {
	moves := []move{
		{"earlier", "103", "pve1", "pve2", "completed", 30, ""},
		{"there", "100", "pve1", "pve2", "completed", 65, "15"},
		{"back", "100", "pve2", "pve1", "completed", 75, "0.25"},
		{"again", "100", "pve1", "pve2", "completed", 85, "0.5"},
		{"unmeasured", "101", "pve1", "pve2", "completed", 85, "0.5"},
		{"refused", "102", "pve1", "", "failed", 90, ""},
		{"broken", "102", "pve1", "pve2", "failed", 90, ""},
		{"stopped", "102", "pve1", "pve2", "cancelled", 95, ""},
	}

	for _, v := range views() {
		v.step = min(v.step, 10*time.Minute) // a week in pausePoints steps
		inputs := []input{
			v.input(`quorate_node_info{instance="pve1",node="pve1"}`, changes{0: "1"}),
			v.input(`quorate_node_info{instance="pve2",node="pve2"}`, changes{0: "1"}),
			v.input(`qemu_migration_resume_wait_seconds{instance="pve2",vmid="100"}`, changes{65: "5", 75: "stale", 84: "9", 112: "stale"}),
			v.input(`qemu_migration_resume_wait_seconds{instance="pve1",vmid="100"}`, changes{75: "0.5", 85: "stale"}),
			v.input(`qemu_migration_longest_pause_seconds{instance="pve1",vmid="100"}`, changes{65: "15", 75: "stale"}),
		}
		var rows []sample
		for _, m := range moves {
			inputs = append(inputs, m.inputs(v)...)
			if time.Duration(viewEnd-m.end)*time.Minute < v.span {
				rows = append(rows, sample{fmt.Sprintf(`{task=%q,result=%q}`, m.task, m.result), 1})
			}
		}

		columns := finishedTable().Columns
		v.check(t, inputs,
			v.want("count by (task, result) ("+columns[0].Expr+")", rows...),
			v.want("sum by (task) ("+columns[2].Expr+")", sample{`{task="there"}`, 20}, sample{`{task="back"}`, 0.75}, sample{`{task="again"}`, 9.5},
				sample{`{task="unmeasured"}`, 0.5}),
			v.want(panelQuery(t, uidMigration, "Longest pause"), sample{"{}", 20}),
			v.want(panelQuery(t, uidMigration, "Completed"), sample{"{}", float64(len(rows) - 3)}),
			v.want(panelQuery(t, uidMigration, "Failed"), sample{"{}", 2}),
			v.want(panelQuery(t, uidMigration, "Cancelled"), sample{"{}", 1}))
	}
}

func TestAPartOfAPauseIsNamedAsAPart(t *testing.T) {
	v := views()[0]
	inputs := []input{
		v.input(`qemu_migration_longest_pause_seconds{vmid="100"}`, changes{55: "40", 65: "stale"}), // before the time range
		v.input(`qemu_migration_longest_pause_seconds{vmid="101"}`, changes{70: "20", 80: "stale"}),
	}
	v.check(t, inputs, v.want(panelQuery(t, uidMigration, "Longest pause"), sample{`{note="at least"}`, 20}))
}

func TestALongWaitForTheResumeIsAPauseUnlessTheVMWasPausedBefore(t *testing.T) {
	for _, v := range []view{views()[0], views()[3]} {
		inputs := slices.Concat(
			move{"not resumed", "100", "pve1", "pve2", "failed", 71, "0.5"}.inputs(v),
			move{"was paused", "101", "pve1", "pve2", "completed", 70, "0.5"}.inputs(v),
			[]input{
				v.input(`quorate_node_info{instance="pve2",node="pve2"}`, changes{0: "1"}),
				v.input(`qemu_migration_resume_wait_seconds{instance="pve2",vmid="100"}`, changes{76: "300", 79: "stale"}),
				v.input(`qemu_migration_resume_wait_seconds{instance="pve2",vmid="101"}`, changes{100: "1800"}),
				v.input(`qemu_migration_source_paused_timestamp_seconds{instance="pve1",vmid="101"}`, changes{70: "1", 80: "stale"}),
			})

		want := sample{"{}", 300.5}
		if v.span > time.Hour { // no step has both parts
			want = sample{`{note="at least"}`, 300}
		}
		v.check(t, inputs, v.want(panelQuery(t, uidMigration, "Longest pause"), want))
	}
}

func TestRunningMigrationsIncludeTheCopyOfDisks(t *testing.T) {
	inputs := []input{
		{`quorate_migration_start_timestamp_seconds{cluster="a",vmid="100",result="running"}`, "1"},
		{`quorate_migration_start_timestamp_seconds{cluster="a",vmid="101",result="running"}`, "1"},
		{`qemu_migration_active{cluster="a",vmid="101"}`, "1"},
		{`qemu_migration_iterations{cluster="a",vmid="101"}`, "1"},
		{`qemu_migration_expected_downtime_seconds{cluster="a",vmid="101"}`, "0.1"},
		{`qemu_migration_active{cluster="a",vmid="102"}`, "1"},
		{`qemu_migration_iterations{cluster="a",vmid="102"}`, "9"},
		{`qemu_migration_expected_downtime_seconds{cluster="a",vmid="102"}`, "25"},
		{`qemu_migration_converging{cluster="a",vmid="102"}`, "0 0 1"},
	}
	withoutRules(t, inputs,
		wantTile(t, uidMigration, "Migrations", "a", 3),
		wantTile(t, uidMigration, "Without progress", "a", 1),
		columnTest(runningTable(), 0, sample{`{vmid="100"}`, 4}, sample{`{vmid="101"}`, 3}, sample{`{vmid="102"}`, 0}),
		columnTest(qemuTable(), 3, sample{`{vmid="102"}`, 25}))
}

// Only QEMU has the rate of changes at all times. A task log without a warning proves less.
func TestOnlyQEMUShowsThatAMigrationConverges(t *testing.T) {
	inputs := constant(map[string]string{
		`qemu_migration_active{cluster="a",vmid="100"}`:                   "1",
		`qemu_migration_converging{cluster="a",vmid="100"}`:               "1",
		`quorate_migration_phase{cluster="a",vmid="101",phase="changes"}`: "1",
		`quorate_migration_converging{cluster="a",vmid="101"}`:            "1",
	})
	withoutRules(t, inputs, columnTest(runningTable(), 0, sample{`{vmid="100"}`, 1}, sample{`{vmid="101"}`, 2}))
}

func TestNoMigrationsIsOnlyAboutTheNodesThatAnswer(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a",instance="pve1"}`:                    "1",
		`up{cluster="a",instance="pve2"}`:                    "0",
		`qemu_migrations_total{cluster="a",instance="pve1"}`: "0",
	})
	want := sample{`{cluster="a",note="nodes that answer have"}`, 0}
	withoutRules(t, inputs, exprTest{of(panelQuery(t, uidMigration, "Migrations"), "a"), at(5), []sample{want}})
}
