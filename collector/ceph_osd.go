package collector

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	cephOSDUp     = newUntyped(metricname.CephOSDUp, "1 if the OSD is up.", "ceph_daemon")
	cephOSDIn     = newUntyped(metricname.CephOSDIn, "1 if the OSD is in.", "ceph_daemon")
	cephOSDWeight = newUntyped("ceph_osd_weight", "Reweight of the OSD, from 0 to 1.", "ceph_daemon")
	cephOSDMeta   = newUntyped(metricname.CephOSDMetadata,
		"1 for each OSD that has started at least once.",
		"back_iface", "ceph_daemon", "cluster_addr", "device_class", "front_iface", "hostname", "objectstore", "public_addr", "ceph_version")
	cephDisk = newUntyped("ceph_disk_occupation",
		"1 for each OSD whose block device is known. Join it with metrics of node_exporter by device and instance.", diskLabels...)
	cephDiskHuman = newUntyped("ceph_disk_occupation_human",
		"1 for each block device. Label ceph_daemon lists all OSDs on the device.", "ceph_daemon", "device", "instance")
	cephOSDApply = NewGauge("ceph_osd_apply_latency_ms",
		"Last apply latency of the OSD in milliseconds.", "ceph_daemon")
	cephOSDCommit = NewGauge("ceph_osd_commit_latency_ms",
		"Last commit latency of the OSD in milliseconds.", "ceph_daemon")
	cephOSDBytes = NewGauge(metricname.CephOSDStatBytes,
		"Size of the OSD in bytes. Absent while the OSD is down.", "ceph_daemon")
	cephOSDBytesUsed = NewGauge(metricname.CephOSDStatBytesUsed,
		"Used bytes of the OSD. Absent while the OSD is down.", "ceph_daemon")
	cephOSDNumPG = NewGauge("ceph_osd_numpg",
		"Number of PGs on the OSD. Absent while the OSD is down.", "ceph_daemon")
	cephFullRatio = NewGauge("ceph_osd_full_ratio",
		"Used share of an OSD, from 0 to 1, above which Ceph refuses writes.")
	cephNearfullRatio = NewGauge("ceph_osd_nearfull_ratio",
		"Used share of an OSD, from 0 to 1, above which Ceph raises a warning.")
	cephBlocklist = NewGauge("ceph_cluster_osd_blocklist_count",
		"Number of entries in the OSD blocklist.")
	cephPaused = NewGauge("quorate_ceph_paused",
		"1 if the flag pause is set in the OSD map, so that Ceph serves no reads or writes.")
	cephOtherFlag = NewGauge("quorate_ceph_osd_flag",
		"1 for each OSD flag that is set and has no metric of its own. Label group is the OSD, CRUSH bucket or device class for which it is set, and ceph_daemon is an OSD in that group. Both are empty for a flag of the whole cluster.",
		"flag", "group", "ceph_daemon")

	diskLabels = []string{"ceph_daemon", "device", "db_device", "wal_device", "instance", "devices", "device_ids"}
)

// cephFlags has a metric for each flag of the OSD map that Ceph's manager module exports, by the flag's name.
var cephFlags = func() map[string]*Family {
	flags := map[string]*Family{}
	for _, f := range cephhealth.Flags() {
		if f.HasMetric {
			flags[f.Name] = newUntyped("ceph_osd_flag_"+strings.ReplaceAll(f.Name, "-", "_"), "1 if the flag "+f.Name+" is set in the OSD map.")
		}
	}
	return flags
}()

func cephOSDFamilies() []*Family {
	return append([]*Family{
		cephOSDUp, cephOSDIn, cephOSDWeight, cephOSDMeta, cephDisk, cephDiskHuman, cephOSDApply, cephOSDCommit,
		cephOSDBytes, cephOSDBytesUsed, cephOSDNumPG, cephFullRatio, cephNearfullRatio, cephBlocklist, cephPaused, cephOtherFlag,
	}, sortedFamilies(cephFlags)...)
}

func sortedFamilies(m map[string]*Family) []*Family {
	return slices.SortedFunc(maps.Values(m), func(a, b *Family) int { return cmp.Compare(a.Name, b.Name) })
}

// addCephOSDs adds what the monitors know about the OSDs.
func addCephOSDs(m *Metrics, osds *ceph.OSDMap) {
	if osds == nil {
		return
	}

	for flag, f := range cephFlags {
		m.Add(f, boolean(slices.Contains(osds.Flags, flag)))
	}
	m.Add(cephPaused, boolean(slices.Contains(cephhealth.Shown(osds.Flags), cephhealth.Pause)))
	m.addMeasured(cephFullRatio, osds.FullRatio)
	m.addMeasured(cephNearfullRatio, osds.NearfullRatio)
	if !osds.Partial {
		m.Add(cephBlocklist, float64(len(osds.Blocklist)))
	}

	type hostDisk struct{ device, host string }
	onDisk := map[hostDisk][]string{} // names of the OSDs
	m.osdUpFrom = map[string]float64{}
	for _, o := range osds.OSDs {
		name := pve.OSDID(o.ID).String()
		m.Add(cephOSDUp, boolean(o.Up), name)
		m.osdUpFrom[name] = float64(o.UpFrom)
		m.Add(cephOSDIn, boolean(o.In), name)
		m.addMeasured(cephOSDWeight, o.Weight, name)

		d, known := osds.Metadata[o.ID]
		public, private := withoutPort(o.PublicAddr), withoutPort(o.ClusterAddr)
		hasAddresses := strings.Trim(public, "-") != "" && strings.Trim(private, "-") != "" // Ceph shows no address as "-"
		mayHaveStarted := hasAddresses || osds.Partial
		if !known || !mayHaveStarted {
			continue
		}

		class := ""
		if b := osds.Tree[o.ID]; b != nil {
			class = b.DeviceClass
		}
		m.Add(cephOSDMeta, 1, d.BackIface, name, private, class, d.FrontIface, d.Hostname, d.Store, public, d.Version)

		if data, db, wal := d.BlockDevices(); data != "" && d.Hostname != "" {
			m.Add(cephDisk, 1, name, data, db, wal, d.Hostname, cmp.Or(d.Devices, "N/A"), cmp.Or(d.DeviceIDs, "N/A"))
			disk := hostDisk{data, d.Hostname}
			onDisk[disk] = append(onDisk[disk], name)
		}
	}

	for disk, names := range onDisk {
		m.Add(cephDiskHuman, 1, strings.Join(names, ", "), disk.device, disk.host)
	}
}

// addOtherCephFlags adds the OSD flags that have no metric of their own. These are some flags of the whole cluster, and all flags that are
// set on single OSDs, CRUSH buckets or device classes.
func addOtherCephFlags(m *Metrics, mon ceph.MonPart) {
	for _, name := range cephhealth.FlagsInSummary(mon.Status.Health.Checks[cephhealth.ClusterFlags].Summary.Message) {
		if cephFlags[name] == nil && name != cephhealth.Pause {
			m.Add(cephOtherFlag, 1, name, "", "")
		}
	}
	if mon.OSDMap == nil {
		return
	}

	// Collect the labels in a set first. A bucket and a device class can have the same name, which would give a series twice.
	added := map[[3]string]bool{}
	for _, g := range mon.OSDMap.GroupFlags() {
		if len(g.OSDs) == 0 {
			added[[3]string{g.Name, g.Group, ""}] = true
		}
		for _, id := range g.OSDs {
			added[[3]string{g.Name, g.Group, pve.OSDID(id).String()}] = true
		}
	}
	for labels := range added {
		m.Add(cephOtherFlag, 1, labels[:]...)
	}
}

func addCephOSDUsage(m *Metrics, mgr ceph.MgrPart) {
	for _, l := range mgr.Latencies {
		m.addMeasured(cephOSDApply, l.Stats.ApplyMS, pve.OSDID(l.ID).String())
		m.addMeasured(cephOSDCommit, l.Stats.CommitMS, pve.OSDID(l.ID).String())
	}
	for _, u := range mgr.OSDUsage {
		if u.Status == "up" {
			m.addMeasured(cephOSDBytes, u.KB*1024, pve.OSDID(u.ID).String())
			m.addMeasured(cephOSDBytesUsed, u.KBUsed*1024, pve.OSDID(u.ID).String())
			m.addMeasured(cephOSDNumPG, u.PGs, pve.OSDID(u.ID).String())
		}
	}
}
