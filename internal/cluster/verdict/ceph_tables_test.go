package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// judgeCeph returns the known problems of a state, and the forecast for pve1 with its HA guest.
func judgeCeph(s cluster.State) string {
	var problems []string
	for _, p := range Problems(s) {
		if p.Severity != cluster.Unknown {
			problems = append(problems, fmt.Sprintf("%s %s", p.Severity, p.Code))
		}
	}
	if problems == nil {
		problems = []string{"healthy"}
	}

	l := forecast.NodeLoss(s, "pve1")
	loss := "survives"
	switch {
	case len(l.Reasons) > 0:
		loss = "does not survive"
	case l.Unknown != "":
		loss = "unknown"
	}
	return strings.Join(problems, ", ") + "; " + loss + "; " + string(l.Guests[0].Outcome)
}

func TestEachOSDFlagInTheVerdictAndTheForecast(t *testing.T) {
	const warning = "warning CephFlagsLeftSet"
	want := map[string]string{}
	for result, flags := range map[string]string{
		warning + "; survives; starts": `noout noin noup nobackfill norebalance norecover pauserec
			noscrub nodeep-scrub nosnaptrim notieragent noautoscale`,
		warning + "; does not survive; may-not-start":                             "nodown",
		"critical CephIOPaused, " + warning + "; does not survive; may-not-start": "pause pauserd pausewr full",
		"healthy; survives; starts": `nearfull sortbitwise recovery_deletes purged_snapdirs pglog_hardlimit
			require_jewel_osds require_kraken_osds require_luminous_osds`,
		warning + "; unknown; unknown": "nonew",
	} {
		for _, name := range strings.Fields(flags) {
			want[name] = result
		}
	}

	for _, f := range append(cephhealth.Flags(), cephhealth.Flag{Name: "nonew"}) {
		s := cephGuest()
		if s.Ceph.Flags = cephhealth.Shown([]string{f.Name}); s.Ceph.Flags != nil {
			s.Ceph.Checks = []cluster.Check{{Code: "OSDMAP_FLAGS"}}
		}
		if got := judgeCeph(s); got != want[f.Name] {
			t.Errorf("%s: got %q, want %q", f.Name, got, want[f.Name])
		}
		delete(want, f.Name)
	}
	if len(want) > 0 {
		t.Errorf("the table lacks %q", slices.Sorted(maps.Keys(want)))
	}
}

// cephGuest is a healthy cluster whose HA guest has its disk in Ceph.
func cephGuest() cluster.State {
	s := clustertest.Healthy()
	s.Failover.Storages = map[string]pve.Storage{"rbd": {ID: "rbd", Type: "rbd"}}
	s.Failover.Guests[100] = pve.GuestNeeds{Needs: []pve.Need{{Kind: pve.NeedVolume, Key: "scsi0", Name: "rbd:vm-100-disk-0"}}}
	for _, n := range s.Nodes {
		s.Storages = append(s.Storages, cluster.Storage{Name: "rbd", Node: n.Name, Type: "rbd", Shared: true, Available: true})
	}
	return s
}

func TestNodownOfAGroupCountsOnlyForItsOSDs(t *testing.T) {
	s := clustertest.Healthy()
	s.Ceph.Checks = []cluster.Check{{Code: "OSD_FLAGS", Message: "1 OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set"}}
	s.Ceph.GroupFlags = []cephhealth.GroupFlag{{Name: "nodown", Group: "pve3", OSDs: []int{2}}}

	if got := lossSection(forecast.Losses(s)).Text; got != "the cluster does NOT survive the loss of pve3" {
		t.Errorf("forecast: %s", got)
	}
	if got := Problems(s); len(got) != 1 || got[0].Text != "Ceph reports OSD_FLAGS: nodown for pve3" {
		t.Errorf("problems: %+v", got)
	}
	if got := Problems(s.Accept([]string{"OSD_FLAGS"})); len(got) != 1 || got[0].Text != "the OSD flag nodown for pve3 is set" {
		t.Errorf("problems with the accepted check: %+v", got)
	}

	s.Ceph.MonNodes = nil
	if got := s.Ceph.LifeOf("pve3"); got != "" {
		t.Errorf("OSDs that cannot be marked down show that their node is %s", got)
	}
}

func TestCephPromisesNoCopiesThatAFlagPrevents(t *testing.T) {
	const stopped = "Ceph makes no new copies while the OSD flag "
	for want, set := range map[string]func(c *cluster.Ceph){
		stopped + "nobackfill is set": func(c *cluster.Ceph) { c.Flags = []string{"nobackfill"} },
		stopped + "noout for pve1 is set": func(c *cluster.Ceph) {
			c.GroupFlags = []cephhealth.GroupFlag{{Name: "noout", Group: "pve1", OSDs: []int{0, 3}}}
		},
		"Ceph makes new copies when an OSD has been down for 10 minutes (the default)": func(c *cluster.Ceph) {
			c.GroupFlags = []cephhealth.GroupFlag{{Name: "noout", Group: "pve2", OSDs: []int{1}}}
		},
	} {
		c := clustertest.Healthy().Ceph
		c.OSDs = append(c.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true})
		set(c)
		if got := recoveryOutlook(c); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// checkResults are the health checks by what they cause as warnings: the problem, the forecast, and whether operations go on.
func checkResults() map[string]string {
	return map[string]string{
		"warning CephHealthWarning; survives; starts; go on": `MON_MSGR2_NOT_ENABLED DAEMON_OLD_VERSION AUTH_INSECURE_GLOBAL_ID_RECLAIM
			AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED TELEMETRY_CHANGED DASHBOARD_DEBUG OSD_ORPHAN OSD_NO_DOWN_OUT_INTERVAL OSD_UPGRADE_FINISHED
			OLD_CRUSH_TUNABLES OLD_CRUSH_STRAW_CALC_VERSION BLUEFS_SPILLOVER BLUESTORE_FRAGMENTATION BLUESTORE_FREE_FRAGMENTATION
			BLUESTORE_LEGACY_STATFS BLUESTORE_NO_PER_POOL_OMAP BLUESTORE_NO_PER_PG_OMAP BLUESTORE_DISK_SIZE_MISMATCH
			BLUESTORE_BLUEFS_OVERSIZED BLOCK_DEVICE_DISCARD_QUEUE
			BLUESTORE_SPURIOUS_READ_ERRORS BLUESTORE_SLOW_OP_ALERT BLOCK_DEVICE_STALLED_READ_ALERT DB_DEVICE_STALLED_READ_ALERT
			WAL_DEVICE_STALLED_READ_ALERT PG_NOT_SCRUBBED PG_NOT_DEEP_SCRUBBED PG_SLOW_SNAP_TRIMMING LARGE_OMAP_OBJECTS POOL_APP_NOT_ENABLED
			POOL_PG_NUM_NOT_POWER_OF_TWO POOL_TOO_FEW_PGS POOL_TOO_MANY_PGS POOL_TARGET_SIZE_BYTES_OVERCOMMITTED
			POOL_HAS_TARGET_SIZE_BYTES_AND_RATIO TOO_FEW_PGS SMALLER_PGP_NUM MANY_OBJECTS_PER_PG CACHE_POOL_NO_HIT_SET MDS_CLIENT_RECALL
			MDS_CLIENT_RECALL_MANY MDS_CLIENT_OLDEST_TID MDS_CLIENT_OLDEST_TID_MANY FS_INLINE_DATA_DEPRECATED
			MGR_INFLUX_NO_SERVER MGR_INFLUX_DB_LIST_FAILED MGR_INFLUX_QUEUE_FULL MGR_INFLUX_SEND_FAILED MGR_ZABBIX_NO_SERVER MGR_ZABBIX_SEND_FAILED`,
		"warning CephKeysInsecure; survives; starts; go on": `AUTH_INSECURE_CLIENT_KEY_TYPE AUTH_INSECURE_KEYS_ALLOWED AUTH_INSECURE_KEYS_CREATABLE
			AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE AUTH_INSECURE_SERVICE_KEY_TYPE AUTH_INSECURE_SERVICE_TICKETS`,
		"warning CephDaemonCrash; survives; starts; go on":     "RECENT_CRASH",
		"warning CephMgrModuleFailed; survives; starts; go on": "MGR_MODULE_DEPENDENCY RECENT_MGR_MODULE_CRASH",
		"warning CephMonDiskLow; survives; starts; go on":      "MON_DISK_BIG",

		"warning CephHealthWarning; survives; starts; refuse": `MON_LOCATION_NOT_SET AUTH_BAD_CAPS AUTH_EMERGENCY_CIPHERS_SET OSD_OUT_OF_ORDER_FULL
			OSD_SLOW_PING_TIME_FRONT OSD_SLOW_PING_TIME_BACK OSD_TOO_MANY_REPAIRS OSD_NO_SORTBITWISE OSD_FILESTORE TOO_FEW_OSDS
			BLUEFS_AVAILABLE_SPACE BLUEFS_LOW_SPACE BLUESTORE_NO_COMPRESSION DEVICE_HEALTH DEVICE_HEALTH_IN_USE DEVICE_HEALTH_TOOMANY
			PG_RECOVERY_FULL PG_BACKFILL_FULL PENDING_CREATING_PGS POOL_NO_REDUNDANCY TOO_MANY_PGS CACHE_POOL_NEAR_FULL
			BLAUM_ROTH_W_IS_NOT_PRIME UNEVEN_WEIGHTS_STRETCH_MODE MDS_UP_LESS_THAN_MAX MDS_TRIM MDS_SLOW_REQUEST MDS_SLOW_METADATA_IO
			MDS_CACHE_OVERSIZED MDS_ESTIMATED_REPLAY_TIME MDS_CLIENT_LATE_RELEASE MDS_CLIENT_LATE_RELEASE_MANY MDS_CLIENTS_LAGGY
			MDS_CLIENTS_LAGGY_MANY MDS_CLIENTS_BROKEN_ROOTSQUASH MULTIMDS_WITH_OLDSNAPS NVMEOF_SINGLE_GATEWAY NVMEOF_GATEWAY_DOWN
			NVMEOF_GATEWAY_DELETING STRETCH_MODE_BUCKET_WEIGHT_IMBALANCE`,
		"warning CephMonDown; survives; starts; refuse":          "MON_DOWN",
		"warning CephMonClockSkew; survives; starts; refuse":     "MON_CLOCK_SKEW",
		"warning CephMonDiskLow; survives; starts; refuse":       "MON_DISK_LOW",
		"warning CephMgrModuleFailed; survives; starts; refuse":  "MGR_MODULE_ERROR",
		"warning CephOSDDown; survives; starts; refuse":          "OSD_DOWN OSD_HOST_DOWN OSD_ROOT_DOWN OSD_RACK_DOWN",
		"warning CephOSDNearFull; survives; starts; refuse":      "OSD_NEARFULL POOL_NEARFULL",
		"warning CephOSDBackfillFull; survives; starts; refuse":  "OSD_BACKFILLFULL POOL_BACKFILLFULL",
		"warning CephPoolNearFull; survives; starts; refuse":     "POOL_NEAR_FULL",
		"warning CephFlagsLeftSet; survives; starts; refuse":     "OSDMAP_FLAGS OSD_FLAGS",
		"warning CephSlowOps; survives; starts; refuse":          "SLOW_OPS",
		"warning CephPGsDegraded; survives; starts; refuse":      "PG_DEGRADED",
		"warning CephPGsDamaged; survives; starts; refuse":       "PG_DAMAGED OSD_SCRUB_ERRORS",
		"warning CephPGsStuck; survives; starts; refuse":         "OBJECT_MISPLACED",
		"critical CephMonDiskCritical; survives; starts; refuse": "MON_DISK_CRIT",
		"critical CephNoActiveMgr; survives; starts; refuse":     "MGR_DOWN",
		"critical CephPGsInactive; survives; starts; refuse":     "PG_AVAILABILITY",
		"critical CephObjectsUnfound; survives; starts; refuse":  "OBJECT_UNFOUND",

		"warning CephHealthWarning; unknown; unknown; refuse": `MON_NETSPLIT OSD_UNREACHABLE DEGRADED_STRETCH_MODE RECOVERING_STRETCH_MODE
			INCORRECT_NUM_BUCKETS_STRETCH_MODE NONEXISTENT_MON_CRUSH_LOC_STRETCH_MODE MDS_ALL_DOWN MDS_DAMAGE FS_DEGRADED FS_WITH_FAILED_MDS
			MDS_INSUFFICIENT_STANDBY MDS_READ_ONLY A_NEW_CHECK`,
		"critical CephPoolFull; unknown; unknown; refuse":               "POOL_FULL",
		"critical CephOSDFull; does not survive; may-not-start; refuse": "OSD_FULL",
	}
}

func TestEachHealthCheckInTheVerdictTheForecastAndTheObstacles(t *testing.T) {
	want := map[string]string{}
	for result, codes := range checkResults() {
		for _, code := range strings.Fields(codes) {
			want[code] = result
		}
	}

	for _, row := range append(cephhealth.Checks(), cephhealth.Check{Code: "A_NEW_CHECK"}, cephhealth.Check{Code: "OSD_RACK_DOWN"}) {
		s := cephGuest()
		s.Ceph.Health = "HEALTH_WARN"
		s.Ceph.Checks = []cluster.Check{{Code: row.Code}}
		operations := "; go on"
		if forecast.Obstacles(s) != nil {
			operations = "; refuse"
		}
		if got := judgeCeph(s) + operations; got != want[row.Code] {
			t.Errorf("%s: got %q, want %q", row.Code, got, want[row.Code])
		}

		s.Ceph.Checks[0].Error = true
		isAboutKeys := strings.Contains(want[row.Code], "CephKeysInsecure")
		if goesOn := forecast.Obstacles(s) == nil; goesOn != isAboutKeys {
			t.Errorf("%s as an error: obstacles %+v", row.Code, forecast.Obstacles(s))
		}
		delete(want, row.Code)
	}
	if len(want) > 0 {
		t.Errorf("the table lacks %q", slices.Sorted(maps.Keys(want)))
	}
}

func TestEachProblemOfCephFSNamesIt(t *testing.T) {
	for _, row := range cephhealth.Checks() {
		if !strings.Contains(row.Code, "MDS") && !strings.HasPrefix(row.Code, "FS_") {
			continue
		}
		for _, message := range []string{"", "1 mds daemon damaged"} { // the page has no message
			s := clustertest.Healthy()
			s.Ceph.Checks = []cluster.Check{{Code: row.Code, Message: message}}
			if got := Problems(s)[0].Text; !strings.HasPrefix(got, "Ceph reports "+row.Code+": CephFS ") || !strings.Contains(got, message) {
				t.Errorf("got %q", got)
			}
		}
	}
}

// The metrics have only the code of a health check, and not Ceph's message.
func TestAHealthCheckWithoutAMessageGetsTheTextOfTheTable(t *testing.T) {
	for code, want := range map[string]string{
		"OSD_SCRUB_ERRORS": "Ceph reports OSD_SCRUB_ERRORS: copies of some data are damaged",
		"A_NEW_CHECK":      "Ceph reports A_NEW_CHECK: see `ceph health detail`",
	} {
		s := named()
		s.Ceph.Checks = []cluster.Check{{Code: code}}
		if got := Problems(s)[0].Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
