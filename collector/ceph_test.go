package collector

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/quorate/quorate/internal/source/ceph"

	"github.com/quorate/quorate/internal/test/testkit"
)

// cephScrape is a scrape of a Ceph with this state.
func cephScrape(t testing.TB, s ceph.Snapshot, err error) scraped {
	read := func(context.Context) (ceph.Snapshot, error) { return s, err }
	return scraped{t, built(t, CephSpec(), Sources{Ceph: read}), err}
}

func cephRecorded(t testing.TB, dir string) ceph.Snapshot {
	t.Helper()
	s, err := ceph.Read(ceph.Recording{FS: os.DirFS(dir)})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func cephHealthy(t testing.TB) ceph.Snapshot {
	return cephRecorded(t, "../internal/source/ceph/testdata/healthy")
}

func TestCephHealthyExposition(t *testing.T) {
	const golden = "testdata/ceph_healthy.prom"
	families, err := cephScrape(t, cephHealthy(t), nil).Gather()
	if err != nil {
		t.Fatal(err)
	}
	have := []byte(text(t, families))
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(golden, have, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(have, want) {
		t.Errorf("%s is not what is exported; look at the difference, then run with -update", golden)
	}
}

func TestCephDropsAllSeriesWhenMonitorsHaveNoQuorum(t *testing.T) {
	noQuorum := &ceph.Error{Kind: ceph.ErrNoQuorum, Msg: "no quorum"}
	if got, _ := cephScrape(t, ceph.Snapshot{}, noQuorum).Gather(); len(got) != 0 {
		t.Errorf("exported %v", got)
	}
}

func TestCephExportsAPause(t *testing.T) {
	var osds ceph.OSDMap
	if err := json.Unmarshal([]byte(`{"flags_set": ["pauserd", "pausewr"]}`), &osds); err != nil {
		t.Fatal(err)
	}
	families, err := cephScrape(t, ceph.Snapshot{HasMon: true, Mon: ceph.MonPart{OSDMap: &osds}}, nil).Gather()
	if err != nil {
		t.Fatal(err)
	}
	var have string
	for line := range strings.Lines(text(t, families)) {
		if strings.HasPrefix(line, "quorate_ceph_") {
			have += line
		}
	}
	const want = `quorate_ceph_paused 1
`
	if have != want {
		t.Errorf("have\n%swant\n%s", have, want)
	}
}

func TestNoCephIsNoError(t *testing.T) {
	s := cephScrape(t, ceph.Snapshot{}, ceph.ErrNotConfigured)
	s.wantErr = nil
	if got, _ := s.Gather(); len(got) != 0 {
		t.Errorf("exported %v", got)
	}
	if _, err := CephSpec().New(Sources{}); err == nil {
		t.Error("built without a source")
	}
}

func TestCephWithoutManagerKeepsWhatMonitorsKnow(t *testing.T) {
	s := cephHealthy(t)
	s.HasMgr = false
	have := cephNames(t, s)
	for _, name := range []string{
		"ceph_health_status", "ceph_mon_quorum_status", "ceph_osd_up", "ceph_osd_in", "ceph_osd_flag_noout",
		"ceph_osd_metadata", "ceph_mon_metadata", "ceph_mgr_status", "ceph_pool_metadata",
	} {
		if have[name] == 0 {
			t.Errorf("%s is absent", name)
		}
	}
	for _, name := range []string{
		"ceph_pg_total", "ceph_pg_active", "ceph_num_objects_degraded", "ceph_pool_stored", "ceph_cluster_total_bytes",
		"ceph_osd_apply_latency_ms", "ceph_osd_numpg", "quorate_ceph_osd_down_survivable", "ceph_pool_percent_used",
	} {
		if have[name] != 0 {
			t.Errorf("%s is frozen and still exported", name)
		}
	}
}

// cephNames counts the series of each family.
func cephNames(t *testing.T, s ceph.Snapshot) map[string]int {
	t.Helper()
	families, err := cephScrape(t, s, nil).Gather()
	if err != nil {
		t.Fatal(err)
	}
	n := map[string]int{}
	for _, f := range families {
		n[f.GetName()] = len(f.GetMetric())
	}
	return n
}

func TestCephSeriesFollowTheFault(t *testing.T) {
	s := cephHealthy(t)
	osds := slices.Clone(s.Mon.OSDMap.OSDs)
	osds[0].Up = false
	m := *s.Mon.OSDMap
	m.OSDs, m.Flags = osds, []string{"noout", "nodeep-scrub"}
	s.Mon.OSDMap = &m
	s.Mon.Status.Quorum = []int{0, 2}
	slow := ceph.HealthCheck{Severity: "HEALTH_WARN"}
	slow.Summary.Message = "5 slow ops, oldest one blocked for 6 sec, daemons [osd.1,mon.a] have slow ops."
	s.Mon.Status.Health = ceph.Health{Status: "HEALTH_WARN", Checks: map[string]ceph.HealthCheck{"OSD_DOWN": {Severity: "HEALTH_WARN", Muted: true}, "SLOW_OPS": slow}}
	s.Mon.Cleared = map[string]string{"MON_DOWN": "HEALTH_WARN"}
	s.Mgr.PoolPGs = map[int64]map[string]int{1: {"active+clean": 30, "undersized+peered": 1, "active+newstate": 1}}
	s.Mgr.Survivable = map[string]int{"host": -1}
	oldest := 90 * time.Second
	s.Mgr.OldestInactive = &oldest
	want := `
# HELP ceph_daemon_health_metrics 1 if the health check in label type names the daemon, else 0. Only the manager knows the number of operations for each daemon.
# TYPE ceph_daemon_health_metrics gauge
ceph_daemon_health_metrics{ceph_daemon="mon.a",type="SLOW_OPS"} 1
ceph_daemon_health_metrics{ceph_daemon="mon.c",type="SLOW_OPS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.1",type="PENDING_CREATING_PGS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.1",type="SLOW_OPS"} 1
ceph_daemon_health_metrics{ceph_daemon="osd.2",type="PENDING_CREATING_PGS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.2",type="SLOW_OPS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.3",type="PENDING_CREATING_PGS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.3",type="SLOW_OPS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.4",type="PENDING_CREATING_PGS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.4",type="SLOW_OPS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.5",type="PENDING_CREATING_PGS"} 0
ceph_daemon_health_metrics{ceph_daemon="osd.5",type="SLOW_OPS"} 0
# HELP ceph_health_detail 1 while the health check is raised, 0 after it was raised and cleared since the exporter started. Label severity is the current severity.
# TYPE ceph_health_detail gauge
ceph_health_detail{name="MON_DOWN",severity="HEALTH_WARN"} 0
ceph_health_detail{name="OSD_DOWN",severity="HEALTH_WARN"} 1
ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"} 1
# HELP ceph_healthcheck_slow_ops Number of slow operations in the health check SLOW_OPS.
# TYPE ceph_healthcheck_slow_ops gauge
ceph_healthcheck_slow_ops 5
# HELP ceph_mon_quorum_status 1 if the monitor is in quorum.
# TYPE ceph_mon_quorum_status gauge
ceph_mon_quorum_status{ceph_daemon="mon.a"} 1
ceph_mon_quorum_status{ceph_daemon="mon.b"} 0
ceph_mon_quorum_status{ceph_daemon="mon.c"} 1
# HELP ceph_osd_flag_nodeep_scrub 1 if the flag nodeep-scrub is set in the OSD map.
# TYPE ceph_osd_flag_nodeep_scrub untyped
ceph_osd_flag_nodeep_scrub 1
# HELP ceph_osd_flag_noscrub 1 if the flag noscrub is set in the OSD map.
# TYPE ceph_osd_flag_noscrub untyped
ceph_osd_flag_noscrub 0
# HELP ceph_pg_active Number of PGs in the pool whose state includes active.
# TYPE ceph_pg_active gauge
ceph_pg_active{pool_id="1"} 31
# HELP ceph_pg_peered Number of PGs in the pool whose state includes peered.
# TYPE ceph_pg_peered gauge
ceph_pg_peered{pool_id="1"} 1
# HELP quorate_ceph_health_muted 1 for each health check that is raised and muted.
# TYPE quorate_ceph_health_muted gauge
quorate_ceph_health_muted{name="OSD_DOWN"} 1
# HELP quorate_ceph_oldest_inactive_pg_seconds Longest time that a PG has been inactive without interruption, 0 if all PGs are active. Absent while more than 50 PGs are inactive.
# TYPE quorate_ceph_oldest_inactive_pg_seconds gauge
quorate_ceph_oldest_inactive_pg_seconds 90
# HELP quorate_ceph_osd_down_survivable How many more OSDs, hosts or other failure domains can fail before a PG has fewer copies than its pool's min_size. Negative if a PG has fewer already.
# TYPE quorate_ceph_osd_down_survivable gauge
quorate_ceph_osd_down_survivable{failure_domain="host"} -1
`
	if err := testutil.GatherAndCompare(cephScrape(t, s, nil), strings.NewReader(want),
		"ceph_daemon_health_metrics", "ceph_health_detail", "ceph_healthcheck_slow_ops", "ceph_mon_quorum_status",
		"ceph_osd_flag_nodeep_scrub", "ceph_osd_flag_noscrub", "ceph_pg_active", "ceph_pg_peered",
		"quorate_ceph_health_muted", "quorate_ceph_oldest_inactive_pg_seconds", "quorate_ceph_osd_down_survivable"); err != nil {
		t.Error(err)
	}
}

func TestCephLabelsFollowTheReleaseOfTheCluster(t *testing.T) {
	for _, tt := range []struct {
		release string
		want    []string
	}{
		{"16.2.15", []string{`ceph_pool_objects_repaired{poolid="1"} 0`, `ceph_pool_metadata{compression_mode="none",description="replica:3",name="rbd",pool_id="1",type="replicated"} 1`}},
		{"18.2.7", []string{`ceph_pool_objects_repaired{pool_id="1"} 0`, `ceph_pool_metadata{compression_mode="none",description="replica:3",name="rbd",pool_id="1",type="replicated"} 1`}},
		{"20.2.4", []string{`ceph_pool_objects_repaired{pool_id="1"} 0`, `ceph_pool_metadata{application="Block",compression_mode="none",description="replica:3",name="rbd",pool_id="1",type="replicated"} 1`}},
	} {
		s := cephHealthy(t)
		mgrs := *s.Mon.MgrMap
		mgrs.Daemons = map[string]ceph.Daemon{mgrs.Active: {Version: "ceph version " + tt.release + " (618f) name (stable)"}}
		s.Mon.MgrMap = &mgrs
		text := cephText(t, s)
		for _, w := range tt.want {
			if !strings.Contains(text, w+"\n") {
				t.Errorf("%v: no %s", tt.release, w)
			}
		}
	}
}

func cephText(t *testing.T, s ceph.Snapshot) string {
	t.Helper()
	return strings.Join(cephScrape(t, s, nil).lines(), "\n") + "\n"
}

// cephOthers are families of the mgr module that no monitor or manager command gives, and why.
var cephOthers = map[string]string{
	"ceph_cephadm_daemon_status": "cephadm only",
	"ceph_hardware_":             "cephadm's node-proxy only",
	"ceph_smb_metadata":          "cephadm only",
	"ceph_rbd_":                  "RBD images: needs the pools listed, or OSD performance queries",
	"ceph_prometheus_collect_duration_seconds_count": "the module's measure of itself",
	"ceph_prometheus_collect_duration_seconds_sum":   "the module's measure of itself",
}

func TestCephFamiliesAreThoseOfTheMgrModule(t *testing.T) {
	catalog := filepath.Join(testkit.Recordings(t, "peers"), "ceph-mgr-prometheus-metrics.tsv")
	file, err := os.Open(catalog)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	r := csv.NewReader(file)
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = '\t', -1, true
	rows, err := r.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	have := map[string]*Family{}
	for _, f := range CephSpec().Families {
		have[f.Name] = f
	}
	for _, row := range rows[1:] {
		name, kind, labels := row[0], row[1], row[2]
		f := have[name]
		if f == nil {
			if !slices.ContainsFunc(slices.Collect(maps.Keys(cephOthers)), func(p string) bool {
				return strings.HasPrefix(name, p) && name != "ceph_rbd_mirror_metadata"
			}) {
				t.Errorf("%s is not exported", name)
			}
			continue
		}
		// The module drops the labels that it does not group by, whatever the catalog lists.
		if name == "ceph_disk_occupation_human" {
			labels = "ceph_daemon,device,instance"
		}
		if string(f.Kind) != kind || strings.Join(f.Labels, ",") != labels {
			t.Errorf("%s is a %s by %v, the module's a %s by %s", name, f.Kind, f.Labels, kind, labels)
		}
	}
}

func TestCephSendsOnlyItsFamilies(t *testing.T) {
	listed := map[string]bool{}
	for _, f := range CephSpec().Families {
		listed[f.Name] = true
	}
	for name := range cephNames(t, cephHealthy(t)) {
		if !listed[name] {
			t.Errorf("%s is not in Families", name)
		}
	}
}

func TestCephDiskOccupationJoinsOSDsOfADisk(t *testing.T) {
	s := cephHealthy(t)
	m := *s.Mon.OSDMap
	m.OSDs, m.Metadata = nil, map[int]ceph.OSDMetadata{9: {ID: 9}}
	for i, device := range []string{"/dev/sda", "/dev/sda", "/dev/sdb", "unknown"} {
		m.OSDs = append(m.OSDs, ceph.OSD{ID: i, PublicAddr: "10.0.0.1:6800/1", ClusterAddr: "10.1.0.1:6800/1"})
		m.Metadata[i] = ceph.OSDMetadata{ID: i, Hostname: "pve1", Store: "bluestore", Data: device, DB: "/dev/nvme0n1", Devices: "sda"}
	}
	m.OSDs = append(m.OSDs, ceph.OSD{ID: 9, PublicAddr: "-", ClusterAddr: "-"})
	s.Mon.OSDMap = &m
	text := cephText(t, s)
	for _, want := range []string{
		`ceph_disk_occupation{ceph_daemon="osd.0",db_device="/dev/nvme0n1",device="/dev/sda",device_ids="N/A",devices="sda",instance="pve1",wal_device=""} 1`,
		`ceph_disk_occupation_human{ceph_daemon="osd.0, osd.1",device="/dev/sda",instance="pve1"} 1`,
		`ceph_disk_occupation_human{ceph_daemon="osd.2",device="/dev/sdb",instance="pve1"} 1`,
		`ceph_osd_up{ceph_daemon="osd.9"} 0`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s", want)
		}
	}
	for _, not := range []string{`device="unknown"`, `ceph_osd_metadata{back_iface="",ceph_daemon="osd.9"`} {
		if strings.Contains(text, not) {
			t.Errorf("exports %s", not)
		}
	}
}

func BenchmarkEmitCeph(b *testing.B) {
	s := cephHealthy(b)
	b.ReportAllocs()
	for b.Loop() {
		addCeph(&Metrics{}, s)
	}
}
