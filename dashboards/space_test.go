package dashboards

import (
	"strings"
	"testing"
)

// daily runs tests at the third sample of inputs that have one for each day.
func daily(t *testing.T, inputs []input, tests ...exprTest) {
	t.Helper()
	for i := range tests {
		tests[i].At = "2d"
	}
	runPromtool(t, nil, "1d", inputs, tests)
}

// withStorageInfos adds the series pve_storage_info for each storage that has a size.
func withStorageInfos(inputs []input) []input {
	for _, in := range inputs {
		if labels, isSize := strings.CutPrefix(in.Series, "pve_disk_size_bytes{"); isSize {
			id := strings.Split(strings.TrimSuffix(labels, `"}`), "/")
			inputs = append(inputs, input{`pve_storage_info{node="` + id[1] + `",storage="` + id[2] + `",` + labels, "1x2"})
		}
	}
	return inputs
}

func storageRow(node, storage string) string {
	return `{node="` + node + `",storage="` + storage + `"}`
}

func TestAStorageHasDaysLeftOnlyWithAClearTrend(t *testing.T) {
	var inputs []input
	var onNodes, byName []sample
	for name, c := range map[string]struct {
		used string
		want float64
	}{
		"steady": {"500 510 520", 48},
		"faster": {"500 510 600", 40},
		"import": {"500 500 900", noTrend},
		"pruned": {"500 600 550", noTrend},
		"idle":   {"500 500 500", noTrend},
		"slow":   {"500 501 502", overAYear},
		"today":  {"100 500 900", 0},
		"full":   {"990 990 990", isFull},
		"new":    {"_ 100 500", tooFewDays},
	} {
		id := `id="storage/pve1/` + name + `"`
		inputs = append(inputs, input{`pve_disk_usage_bytes{cluster="a",` + id + `}`, c.used}, input{`pve_disk_size_bytes{cluster="a",` + id + `}`, "1000x2"})
		onNodes = append(onNodes, sample{storageRow("pve1", name), c.want})
		byName = append(byName, sample{`{storage="` + name + `"}`, c.want})
	}
	inputs = append(inputs,
		input{`pve_disk_usage_bytes{cluster="a",id="storage/pve1/lost"}`, "500 600 0"}, input{`pve_disk_size_bytes{cluster="a",id="storage/pve1/lost"}`, "1000 1000 0"},
		input{`pve_disk_usage_bytes{cluster="b",id="storage/pve1/other"}`, "1 2 3"}, input{`pve_disk_size_bytes{cluster="b",id="storage/pve1/other"}`, "9x2"})

	daily(t, withStorageInfos(inputs), columnTest(storageTable(), 4, onNodes...), columnTest(fullestStoragesTable(), 2, byName...))
}

func TestTheTableOfStoragesHasTheFreeSpaceOfEach(t *testing.T) {
	inputs := constant(map[string]string{
		`pve_disk_usage_bytes{cluster="a",id="storage/pve1/local"}`: "10", `pve_disk_size_bytes{cluster="a",id="storage/pve1/local"}`: "100",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve2/local"}`: "70", `pve_disk_size_bytes{cluster="a",id="storage/pve2/local"}`: "100",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve3/local"}`: "0", `pve_disk_size_bytes{cluster="a",id="storage/pve3/local"}`: "0",
	})
	withoutRules(t, withStorageInfos(inputs), columnTest(storageTable(), 3, sample{storageRow("pve1", "local"), 90}, sample{storageRow("pve2", "local"), 30}))
}

func TestTablesShowTheLimitThatTheExporterHasForEachStorage(t *testing.T) {
	series := map[string]string{}
	for storage, limit := range map[string]string{"local": "0.9", "cache": "0.97"} {
		id := `cluster="a",id="storage/pve1/` + storage + `"`
		series[`pve_disk_usage_bytes{`+id+`}`] = "92"
		series[`pve_disk_size_bytes{`+id+`}`] = "100"
		series[`pve_storage_info{`+id+`,node="pve1",storage="`+storage+`"}`] = "1"

		judged := `{cluster="a",alert="StorageNearFull",storage="` + storage + `",storage_node="pve1"}`
		series[`quorate_alert_value`+judged] = "0.92"
		series[`quorate_alert_limit`+judged] = limit
	}
	withoutRules(t, constant(series), columnTest(fullestStoragesTable(), 1, sample{`{storage="local"}`, 1}, sample{`{storage="cache"}`, 0}),
		columnTest(storageTable(), 5, sample{storageRow("pve1", "local"), 1}, sample{storageRow("pve1", "cache"), 0}))
}

// Proxmox VE gives each storage on one ZFS pool or Ceph its own used space plus the common free space as its size.
func TestStoragesThatShareTheirSpaceAreFullTogether(t *testing.T) {
	var inputs []input
	var want []sample
	for name, c := range map[string]struct{ used, size string }{
		"vms":        {"100 110 120", "640 630 620"},
		"containers": {"200 210 220", "740 730 720"},
		"idle":       {"50 50 50", "590 570 550"},
	} {
		id := `id="storage/pve1/` + name + `"`
		inputs = append(inputs, input{`pve_disk_usage_bytes{cluster="a",` + id + `}`, c.used}, input{`pve_disk_size_bytes{cluster="a",` + id + `}`, c.size})
		want = append(want, sample{storageRow("pve1", name), 25})
	}
	daily(t, withStorageInfos(inputs), columnTest(storageTable(), 4, want...))
}

func TestCephIsFullWithItsFirstPool(t *testing.T) {
	for name, c := range map[string]struct {
		used, share string
		want        float64
	}{
		"it grows":               {"125 187.5 250", "0.125 0.1875 0.25", 12},
		"another pool grows too": {"64 96 128", "0.0625 0.125 0.25", 1},
		"one import":             {"125 125 750", "0.125 0.125 0.75", noTrend},
		"it is full":             {"500 750 1000", "0.5 0.75 1", isFull},
	} {
		t.Run(name, func(t *testing.T) {
			daily(t, []input{
				{`up{cluster="a"}`, "1x2"},
				{`quorate_source_up{cluster="a",source="ceph"}`, "1x2"},
				{`ceph_pool_bytes_used{cluster="a",pool_id="1"}`, "1 2 3"}, // on disks of another class
				{`ceph_pool_percent_used{cluster="a",pool_id="1"}`, "0.00001 0.00002 0.00003"},
				{`ceph_pool_bytes_used{cluster="a",pool_id="2"}`, c.used},
				{`ceph_pool_percent_used{cluster="a",pool_id="2"}`, c.share},
				{`ceph_pool_bytes_used{cluster="a",pool_id="3"}`, "0x2"},
				{`ceph_pool_percent_used{cluster="a",pool_id="3"}`, "0x2"},
			}, wantTile(t, uidCeph, "Full in", "a", c.want))
		})
	}
}

func TestWithATokenTheFreeSpaceOfCephIsThatOfItsStorages(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a"}`: "1",
		`quorate_source_up{cluster="a",source="ceph"}`:                           "1",
		`pve_storage_info{cluster="a",id="storage/pve1/vms",plugintype="rbd"}`:   "1",
		`pve_disk_size_bytes{cluster="a",id="storage/pve1/vms"}`:                 "1000",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve1/vms"}`:                "400",
		`pve_storage_info{cluster="a",id="storage/pve1/local",plugintype="dir"}`: "1",
		`pve_disk_size_bytes{cluster="a",id="storage/pve1/local"}`:               "10",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve1/local"}`:              "4",
	})
	withoutRules(t, inputs, wantTile(t, uidCeph, "Free for guests", "a", 600))
	withoutRules(t, append(inputs, input{`ceph_pool_max_avail{cluster="a",pool_id="2"}`, "590"}), wantTile(t, uidCeph, "Free for guests", "a", 590))
}
