package collector

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	cephPGTotal = NewGauge(metricname.CephPGTotal, "Number of PGs in the pool.", "pool_id")

	cephDegraded  = NewGauge(metricname.CephNumObjectsDegraded, "Number of object copies that are missing.")
	cephMisplaced = NewGauge(metricname.CephNumObjectsMisplaced, "Number of object copies that are not on the OSDs that CRUSH selects.")
	cephUnfound   = NewGauge("ceph_num_objects_unfound", "Number of objects for which Ceph finds no current copy.")

	quorateSurvivable = NewGauge("quorate_ceph_osd_down_survivable",
		"How many more OSDs, hosts or other failure domains can fail before a PG has fewer copies than its pool's min_size. Negative if a PG has fewer already.", "failure_domain")
	quorateHostNeeded = NewGauge(metricname.CephHostNeeded,
		"1 if a PG would have fewer copies than its pool's min_size without the OSDs of the host, else 0. Only for hosts with OSDs that are up. With only a token, it needs clean PGs.", "hostname")
	quorateRecovery = NewGauge("quorate_ceph_recovery_bytes_per_second",
		"Bytes per second that recovery and backfill move in the whole cluster.")
	quorateClientBytes = NewGauge("quorate_ceph_client_bytes_per_second",
		"Bytes per second that all clients, such as guests, read or write. Label operation is read or write.", "operation")
	quorateClientOperations = NewGauge("quorate_ceph_client_operations_per_second",
		"Reads or writes per second (IOPS) of all clients, such as guests. Label operation is read or write.", "operation")
	quorateOldestInactive = NewGauge("quorate_ceph_oldest_inactive_pg_seconds",
		"Longest time that a PG has been inactive without interruption, 0 if all PGs are active. Absent while more than 50 PGs are inactive.")
)

// cephPGStates are the state bits of a PG (Ceph's PG_STATES), one gauge each.
var cephPGStates = func() map[string]*Family {
	states := map[string]*Family{}
	for _, s := range strings.Fields(`active clean down recovery_unfound backfill_unfound scrubbing degraded
		inconsistent peering repair recovering forced_recovery backfill_wait incomplete stale remapped deep
		backfilling forced_backfill backfill_toofull recovery_wait recovery_toofull undersized activating peered
		snaptrim snaptrim_wait snaptrim_error creating unknown premerge failed_repair laggy wait`) {
		states[s] = NewGauge("ceph_pg_"+s, "Number of PGs in the pool whose state includes "+s+".", "pool_id")
	}
	return states
}()

func cephPGFamilies() []*Family {
	return append([]*Family{
		cephPGTotal, cephDegraded, cephMisplaced, cephUnfound,
		quorateSurvivable, quorateHostNeeded, quorateRecovery, quorateClientBytes, quorateClientOperations,
		quorateOldestInactive, pgsUnavailable, pgsAdvance, osdFlapping, cephRebuildFill, cephBackfillFull,
	}, sortedFamilies(cephPGStates)...)
}

func addCephPGs(m *Metrics, mgr ceph.MgrPart) {
	for pool, states := range mgr.PoolPGs {
		total := 0
		count := map[string]int{} // by each word of a state such as active+clean
		for state, n := range states {
			total += n
			for _, bit := range strings.Split(state, "+") {
				count[bit] += n
			}
		}

		label := id(pool)
		if pool == ceph.AllPools {
			label = ""
		}
		m.Add(cephPGTotal, float64(total), label)
		for bit, f := range cephPGStates {
			m.Add(f, float64(count[bit]), label)
		}
	}

	m.addMeasured(cephDegraded, mgr.PGs.Degraded)
	m.addMeasured(cephMisplaced, mgr.PGs.Misplaced)
	m.addMeasured(cephUnfound, mgr.PGs.Unfound)
	m.addMeasured(quorateRecovery, mgr.PGs.RecoveryBytesPerSec)
	if rates := mgr.ClientIO; rates != nil {
		m.addMeasured(quorateClientBytes, rates.ReadBytes, "read")
		m.addMeasured(quorateClientBytes, rates.WriteBytes, "write")
		m.addMeasured(quorateClientOperations, rates.ReadOps, "read")
		m.addMeasured(quorateClientOperations, rates.WriteOps, "write")
	}

	for domain, n := range mgr.Survivable {
		m.Add(quorateSurvivable, float64(n), domain)
	}
	for host, needed := range mgr.HostsNeeded {
		m.Add(quorateHostNeeded, boolean(needed), host)
	}
	if mgr.OldestInactive != nil {
		m.Add(quorateOldestInactive, mgr.OldestInactive.Seconds())
	}
}

var (
	cephTotalBytes = NewGauge("ceph_cluster_total_bytes", "Raw size of all OSDs in bytes.")
	cephUsedBytes  = NewGauge("ceph_cluster_total_used_bytes", "Raw bytes used by data, without the internal metadata of the OSDs.")
	cephUsedRaw    = NewGauge("ceph_cluster_total_used_raw_bytes", "Raw bytes used, including the internal metadata of the OSDs.")

	cephClassTotal   = NewGauge("ceph_cluster_by_class_total_bytes", "Raw size in bytes of all OSDs of the device class.", "device_class")
	cephClassUsed    = NewGauge("ceph_cluster_by_class_total_used_bytes", "Raw bytes used by data on OSDs of the device class, without the internal metadata of the OSDs.", "device_class")
	cephClassUsedRaw = NewGauge("ceph_cluster_by_class_total_used_raw_bytes", "Raw bytes used on OSDs of the device class, including the internal metadata of the OSDs.", "device_class")

	cephPoolMetadata = newUntyped(metricname.CephPoolMetadata,
		"1 for each pool. Label application exists since Ceph 20.",
		"pool_id", "name", "type", "description", "compression_mode", "application")
	// cephPoolMetadataOld is cephPoolMetadata without the label application, for Ceph before 20.
	cephPoolMetadataOld = newUntyped(metricname.CephPoolMetadata, cephPoolMetadata.Help, cephPoolMetadata.Labels[:5]...)

	quoratePoolCopies    = NewGauge(metricname.CephPoolCopies, "Number of copies or shards that the pool keeps: its size.", "pool_id")
	quoratePoolMinCopies = NewGauge(metricname.CephPoolMinCopies,
		"Number of copies or shards without which a PG of the pool is inactive: its min_size.", "pool_id")

	cephPoolRepaired = newCounter("ceph_pool_objects_repaired",
		"Objects in the pool that scrubs have repaired. Before Ceph 17.2.7 the label is poolid.", "pool_id")
	cephPoolRepairedOld = newCounter("ceph_pool_objects_repaired", cephPoolRepaired.Help, "poolid")
)

// cephPoolUse has a metric for each field of a pool in `ceph df detail`, by the field's name.
var cephPoolUse = map[string]*Family{
	"max_avail":            NewGauge(metricname.CephPoolMaxAvail, "Bytes that can still be stored in the pool.", "pool_id"),
	"avail_raw":            NewGauge("ceph_pool_avail_raw", "Raw bytes that are available to the pool.", "pool_id"),
	"stored":               NewGauge(metricname.CephPoolStored, "Bytes stored in the pool, each object counted once.", "pool_id"),
	"stored_raw":           NewGauge("ceph_pool_stored_raw", "Bytes stored in the pool, including all copies.", "pool_id"),
	"objects":              NewGauge("ceph_pool_objects", "Number of objects in the pool.", "pool_id"),
	"dirty":                NewGauge("ceph_pool_dirty", "Number of objects in a cache pool that are not flushed yet.", "pool_id"),
	"quota_bytes":          NewGauge(metricname.CephPoolQuotaBytes, "Quota of the pool in bytes, 0 if there is none.", "pool_id"),
	"quota_objects":        NewGauge("ceph_pool_quota_objects", "Quota of the pool in objects, 0 if there is none.", "pool_id"),
	"rd":                   newCounter("ceph_pool_rd", "Read operations on the pool.", "pool_id"),
	"rd_bytes":             newCounter(metricname.CephPoolReadBytes, "Bytes read from the pool.", "pool_id"),
	"wr":                   newCounter("ceph_pool_wr", "Write operations on the pool.", "pool_id"),
	"wr_bytes":             newCounter(metricname.CephPoolWrittenBytes, "Bytes written to the pool.", "pool_id"),
	"compress_bytes_used":  NewGauge("ceph_pool_compress_bytes_used", "Raw bytes that compressed data occupies.", "pool_id"),
	"compress_under_bytes": NewGauge("ceph_pool_compress_under_bytes", "Size in bytes of the compressed data before its compression.", "pool_id"),
	"bytes_used":           NewGauge("ceph_pool_bytes_used", "Raw bytes used by the pool.", "pool_id"),
	"percent_used":         NewGauge(metricname.CephPoolPercentUsed, "Used share of the pool. Despite the name it is a ratio from 0 to 1.", "pool_id"),
}

// cephPoolRates has the metrics from `ceph osd pool stats`.
var cephPoolRates = newFields([]string{"pool_id"}, []field[ceph.PoolRates]{
	{metricname.CephPoolRecoveringObjectsPerSec, func(r ceph.PoolRates) reading { return measurement(r.Recovery.ObjectsPerSec) },
		"Objects per second that recovery moves in the pool."},
	{"ceph_pool_recovering_bytes_per_sec", func(r ceph.PoolRates) reading { return measurement(r.Recovery.BytesPerSec) },
		"Bytes per second that recovery moves in the pool."},
	{"ceph_pool_recovering_keys_per_sec", func(r ceph.PoolRates) reading { return measurement(r.Recovery.KeysPerSec) },
		"Keys per second that recovery moves in the pool."},
	{"ceph_pool_num_objects_recovered", func(r ceph.PoolRates) reading { return measurement(r.Recovery.ObjectsRecovered) },
		"Objects that recovery moved in the pool in the last seconds."},
	{"ceph_pool_num_bytes_recovered", func(r ceph.PoolRates) reading { return measurement(r.Recovery.BytesRecovered) },
		"Bytes that recovery moved in the pool in the last seconds."},
})

func cephPoolFamilies() []*Family {
	return slices.Concat([]*Family{
		cephTotalBytes, cephUsedBytes, cephUsedRaw, cephClassTotal, cephClassUsed, cephClassUsedRaw,
		cephPoolMetadata, quoratePoolCopies, quoratePoolMinCopies, cephPoolRepaired,
	}, cephPoolRates.families, sortedFamilies(cephPoolUse))
}

func addCephPoolMetadata(m *Metrics, mon ceph.MonPart) {
	if mon.OSDMap == nil {
		return
	}

	lacksApplicationLabel := mon.Release().Before(20, 0, 0)
	for _, p := range mon.OSDMap.Pools {
		kind, description := "unknown", "unknown"
		switch p.Type {
		case ceph.Replicated:
			kind, description = "replicated", fmt.Sprintf("replica:%d", p.Size)
		case ceph.ErasureCoded:
			kind, description = "erasure", "ec:unknown"
			if profile := mon.OSDMap.Profiles[p.Profile]; profile["k"] != "" {
				description = "ec:" + profile["k"] + "+" + profile["m"]
			}
		}

		m.Add(quoratePoolCopies, float64(p.Size), id(p.ID))
		m.Add(quoratePoolMinCopies, float64(p.MinSize), id(p.ID))

		compression := cmp.Or(p.Options.Compression, "none")
		if mon.OSDMap.Partial {
			compression = ""
		}
		labels := []string{id(p.ID), p.Name, kind, description, compression}
		if lacksApplicationLabel {
			m.Add(cephPoolMetadataOld, 1, labels...)
		} else {
			m.Add(cephPoolMetadata, 1, append(labels, cephApplications(p))...)
		}
	}
}

// cephApplications returns the applications of a pool as a label value, spelled as in Ceph's manager module, such as "Block" for rbd.
func cephApplications(p ceph.Pool) string {
	names := map[string]string{"rbd": "Block", "cephfs": "Filesystem", "rgw": "Object"}
	var all []string
	for _, application := range slices.Sorted(maps.Keys(p.Applications)) {
		all = append(all, cmp.Or(names[application], application))
	}
	return strings.Join(all, ", ")
}

func addCephPools(m *Metrics, s ceph.Snapshot) {
	repaired := cephPoolRepaired
	if s.Mon.Release().Before(17, 2, 7) {
		repaired = cephPoolRepairedOld
	}
	for _, p := range s.Mgr.PoolRepairs {
		m.addMeasured(repaired, p.Sum.Repaired, id(p.ID))
	}
	for _, r := range s.Mgr.PoolRates {
		cephPoolRates.add(m, r, id(r.ID))
	}

	u := s.Mgr.Usage
	if u == nil {
		return
	}
	m.addMeasured(cephTotalBytes, u.Total.Total)
	m.addMeasured(cephUsedBytes, u.Total.Used)
	m.addMeasured(cephUsedRaw, u.Total.UsedRaw)
	for class, space := range u.ByClass {
		m.addMeasured(cephClassTotal, space.Total, class)
		m.addMeasured(cephClassUsed, space.Used, class)
		m.addMeasured(cephClassUsedRaw, space.UsedRaw, class)
	}

	for _, p := range u.Pools {
		for field, f := range cephPoolUse {
			if v, ok := p.Stats[field]; ok {
				m.addMeasured(f, v, id(p.ID))
			}
		}
	}
}
