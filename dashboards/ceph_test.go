package dashboards

import (
	"fmt"
	"maps"
	"testing"
)

func TestCanWriteNamesWhatBlocksTheGuests(t *testing.T) {
	const (
		title     = "Can write"
		noValue   = -1
		slowOps   = `ceph_health_detail{name="SLOW_OPS",`
		poolFull  = `ceph_health_detail{name="POOL_FULL",`
		isPaused  = `quorate_ceph_paused{`
		activePGs = `ceph_pg_active{pool_id="1",`
		cutOff    = `quorate_guest_affected_info{effect="monitors",instance="pve3",`
		stalePGs  = `ceph_pg_stale{pool_id="1",`
	)
	monitors := map[string]string{`up{`: "1", `quorate_source_up{source="ceph",`: "1", isPaused: "0", slowOps: "0", poolFull: "0"}
	manager := map[string]string{`ceph_pg_total{pool_id="1",`: "32", activePGs: "32", stalePGs: "0", `ceph_pg_creating{pool_id="1",`: "0"}

	var inputs []input
	var tests []exprTest
	for cluster, tt := range map[string]struct {
		hasManager bool
		changes    map[string]string
		want       float64
	}{
		"healthy":              {true, nil, 0},
		"slow":                 {true, map[string]string{slowOps: "1"}, 1},
		"inactive":             {true, map[string]string{activePGs: "31", slowOps: "1"}, 2},
		"stale":                {true, map[string]string{stalePGs: "1"}, 2},
		"full":                 {true, map[string]string{poolFull: "1", slowOps: "1"}, 3},
		"paused":               {true, map[string]string{isPaused: "1"}, 4},
		"one node is cut off":  {true, map[string]string{cutOff: "1"}, noValue},
		"cut off and inactive": {true, map[string]string{cutOff: "1", activePGs: "31"}, 2},
		"exporter down":        {true, map[string]string{`up{`: "0"}, noValue},
		"no manager":           {false, nil, noValue},
		"paused and unmanaged": {false, map[string]string{isPaused: "1"}, 4},
	} {
		values := maps.Clone(monitors)
		if tt.hasManager {
			maps.Copy(values, manager)
		}
		maps.Copy(values, tt.changes)
		for series, value := range values {
			inputs = append(inputs, input{fmt.Sprintf("%scluster=%q}", series, cluster), value + "+0x10"})
		}

		test := wantTile(t, uidCeph, title, cluster, tt.want)
		if tt.want == noValue {
			test.Samples = nil
		}
		tests = append(tests, test)
	}
	withoutRules(t, inputs, tests...)
}

func TestAMergeOfPGsBlocksNoGuest(t *testing.T) {
	var inputs []input
	var tests []exprTest
	for cluster, tt := range map[string]struct {
		unavailable      string // the judgement of the exporter that answers
		health, canWrite float64
	}{
		"merge":        {"0", 0, 0},
		"hang":         {"2", 4, 2},
		"no judgement": {"", 4, 2},
	} {
		of := func(instance string) string { return fmt.Sprintf("cluster=%q,instance=%q}", cluster, instance) }
		series := map[string]string{`up{` + of("pve2"): "0", `quorate_ceph_pgs_unavailable{` + of("pve2"): "0"}
		for name, value := range map[string]string{
			`up{`: "1", `quorate_source_up{source="ceph",`: "1", `ceph_health_status{`: "0", `quorate_ceph_pgs_unavailable{`: tt.unavailable,
			`ceph_pg_total{`: "32", `ceph_pg_active{`: "30", `ceph_pg_stale{`: "0", `ceph_pg_creating{`: "0",
		} {
			if value != "" {
				series[name+of("pve1")] = value
			}
		}
		inputs = append(inputs, constant(series)...)
		tests = append(tests, wantTile(t, uidCeph, "Health", cluster, tt.health), wantTile(t, uidCeph, "Can write", cluster, tt.canWrite))
	}
	withoutRules(t, inputs, tests...)
}

func TestTheFirstScreenHasTheAnswers(t *testing.T) {
	const lines = 24 // on a screen of 1920 x 1080 pixels
	want := map[string]bool{
		uidCeph + ": Can write": true, uidCeph + ": OSDs": true, uidCeph + ": Health checks": true, uidCeph + ": Guest IOPS": true,
		uidCeph + ": Recovery and guest traffic": true, uidCeph + ": Write latency of the slowest OSDs": true,
		uidMigration + ": Running now": true, uidMigration + ": Finished migrations": true, uidSelf + ": Collectors": true,
	}

	for _, p := range pages(t) {
		for _, d := range p.Panels {
			if d.Type != "row" && d.GridPos.Y+d.GridPos.H <= lines {
				delete(want, p.UID+": "+d.Title)
			}
		}
	}
	for name := range want {
		t.Errorf("%s is not on the first screen", name)
	}
}
