package dashboards

import "testing"

// daily runs tests at the third sample of inputs that have one for each day.
func daily(t *testing.T, inputs []input, tests ...exprTest) {
	t.Helper()
	for i := range tests {
		tests[i].At = "2d"
	}
	runPromtool(t, nil, "1d", inputs, tests)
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
		onNodes = append(onNodes, sample{"{" + id + "}", c.want})
		byName = append(byName, sample{`{storage="` + name + `"}`, c.want})
	}
	inputs = append(inputs,
		input{`pve_disk_usage_bytes{cluster="a",id="storage/pve1/lost"}`, "500 600 0"}, input{`pve_disk_size_bytes{cluster="a",id="storage/pve1/lost"}`, "1000 1000 0"},
		input{`pve_disk_usage_bytes{cluster="b",id="storage/pve1/other"}`, "1 2 3"}, input{`pve_disk_size_bytes{cluster="b",id="storage/pve1/other"}`, "9x2"})

	daily(t, inputs, columnTest(storageTable(), 4, onNodes...), columnTest(fullestStoragesTable(), 2, byName...))
}

func TestTheOverviewHasTheLeastFreeSpaceOfAStorage(t *testing.T) {
	inputs := constant(map[string]string{
		`pve_disk_usage_bytes{cluster="a",id="storage/pve1/local"}`: "10", `pve_disk_size_bytes{cluster="a",id="storage/pve1/local"}`: "100",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve2/local"}`: "70", `pve_disk_size_bytes{cluster="a",id="storage/pve2/local"}`: "100",
		`pve_disk_usage_bytes{cluster="a",id="storage/pve3/local"}`: "0", `pve_disk_size_bytes{cluster="a",id="storage/pve3/local"}`: "0",
	})
	withoutRules(t, inputs, columnTest(fullestStoragesTable(), 1, sample{`{storage="local"}`, 30}),
		columnTest(storageTable(), 3, sample{`{id="storage/pve1/local"}`, 90}, sample{`{id="storage/pve2/local"}`, 30}))
}

func TestCephIsFullWithItsFirstPool(t *testing.T) {
	for used, want := range map[string]float64{"0.125 0.1875 0.25": 12, "0.125 0.125 0.75": noTrend, "0.5 0.75 1": isFull} {
		daily(t, []input{
			{`up{cluster="a"}`, "1x2"},
			{`quorate_source_up{cluster="a",source="ceph"}`, "1x2"},
			{`ceph_pool_percent_used{cluster="a",pool_id="1"}`, "0.00001 0.00002 0.00003"},
			{`ceph_pool_percent_used{cluster="a",pool_id="2"}`, used},
		}, wantTile(t, uidCeph, "Full in", "a", want))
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
