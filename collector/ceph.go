package collector

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/metricname"
)

// CephSpec returns the collector of Ceph. Its ceph_* metrics have the names, types and labels of the Prometheus module of Ceph's manager,
// so that published rules and dashboards work.
func CephSpec() Spec {
	return Spec{
		Name: "ceph", Scope: Cluster, Cgo: true,
		Help:     "Health, monitors, managers, OSDs, PGs and pools of Ceph, with the metric names of Ceph's manager module.",
		Families: slices.Concat(cephHealthFamilies, cephDaemonFamilies, cephOSDFamilies(), cephPGFamilies(), cephPoolFamilies()),
		Has:      func(s Sources) bool { return s.Ceph != nil },
		Lacks:    "this program was built without Ceph support: use the Debian package",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			c, err := s.Ceph(ctx)
			if errors.Is(err, ceph.ErrNotConfigured) {
				return nil
			}
			addCeph(m, c)
			return err
		},
	}
}

// addCeph adds the metrics of the daemons that have answered: the health and the maps from the monitors, and the statistics from the
// manager. The monitors answer only while they have quorum.
func addCeph(m *Metrics, s ceph.Snapshot) {
	if s.HasMon {
		addCephHealth(m, s.Mon)
		addCephDaemons(m, s.Mon)
		addCephOSDs(m, s.Mon.OSDMap)
		addOtherCephFlags(m, s.Mon)
		addCephPoolMetadata(m, s.Mon)
	}
	if s.HasMgr {
		addCephOSDUsage(m, s.Mgr)
		addCephPGs(m, s.Mgr)
		addCephPools(m, s)
		m.addRebuilds(s)
	}
}

// id formats a numeric ID of Ceph as a label value.
func id(n int64) string { return strconv.FormatInt(n, 10) }

var (
	cephHealthStatus = newUntyped(metricname.CephHealthStatus,
		"Cluster health: 0 HEALTH_OK, 1 HEALTH_WARN, 2 HEALTH_ERR. Absent while the monitors have no quorum. Degraded or inactive PGs alone raise only a warning, so HEALTH_WARN can mean an outage.")
	cephHealthDetail = NewGauge(metricname.CephHealthDetail,
		"1 while the health check is raised, 0 after it was raised and cleared since the exporter started. Label severity is the current severity.", "name", "severity")
	cephHealthMuted = NewGauge(metricname.CephHealthMuted,
		"1 for each health check that is raised and muted.", "name")
	cephSlowOps = NewGauge("ceph_healthcheck_slow_ops",
		"Number of slow operations in the health check SLOW_OPS.")
	cephDaemonHealth = NewGauge("ceph_daemon_health_metrics",
		"1 if the health check in label type names the daemon, else 0. Only the manager knows the number of operations for each daemon.", "type", "ceph_daemon")
)

var cephHealthFamilies = []*Family{cephHealthStatus, cephHealthDetail, cephHealthMuted, cephSlowOps, cephDaemonHealth}

func addCephHealth(m *Metrics, mon ceph.MonPart) {
	health := mon.Status.Health
	if status := slices.Index([]string{"HEALTH_OK", "HEALTH_WARN", "HEALTH_ERR"}, health.Status); status >= 0 {
		m.Add(cephHealthStatus, float64(status))
	}

	for name, check := range health.Checks {
		m.Add(cephHealthDetail, 1, name, check.Severity)
		if check.Muted {
			m.Add(cephHealthMuted, 1, name)
		}
	}
	for name, severity := range mon.Cleared {
		m.Add(cephHealthDetail, 0, name, severity)
	}

	slow, ok := health.SlowOps()
	if !ok {
		return
	}
	m.Add(cephSlowOps, float64(slow.Ops))

	// SLOW_OPS lists at most ten daemons. If the list is incomplete, a daemon that it does not name gets no series.
	addSlow := func(daemon string) {
		if slow.Daemons[daemon] || slow.Complete {
			m.Add(cephDaemonHealth, boolean(slow.Daemons[daemon]), cephhealth.SlowOps, daemon)
		}
	}
	if mon.MonMap != nil {
		for _, d := range mon.MonMap.Mons {
			if slices.Contains(mon.Status.Quorum, d.Rank) {
				addSlow("mon." + d.Name)
			}
		}
	}

	if mon.OSDMap != nil {
		_, pending := health.Checks[cephhealth.PendingPGs]
		for _, o := range mon.OSDMap.OSDs {
			if !o.Up {
				continue
			}
			addSlow(pve.OSDID(o.ID).String())
			// This health check does not name its OSDs. So while it is raised, the value of an OSD is unknown, and it gets no series.
			if !pending {
				m.Add(cephDaemonHealth, 0, cephhealth.PendingPGs, pve.OSDID(o.ID).String())
			}
		}
	}
}

var (
	cephMonQuorum = NewGauge(metricname.CephMonQuorumStatus,
		"1 if the monitor is in quorum.", "ceph_daemon")
	cephMonMetadata = newUntyped(metricname.CephMonMetadata,
		"1 for each monitor in the monitor map.", "ceph_daemon", "hostname", "public_addr", "rank", "ceph_version")
	cephMgrStatus = NewGauge("ceph_mgr_status",
		"1 for the active manager, 0 for a standby.", "ceph_daemon")
	cephMgrMetadata = NewGauge("ceph_mgr_metadata",
		"1 for each manager.", "ceph_daemon", "hostname", "ceph_version")
	cephMgrModuleStatus = NewGauge("ceph_mgr_module_status",
		"0 if the manager module is disabled, 1 if it is enabled, 2 if it is always on in this release.", "name")
	cephMgrModuleCanRun = NewGauge("ceph_mgr_module_can_run",
		"1 if the active manager can run the module.", "name")
	cephFSMetadata = newUntyped("ceph_fs_metadata",
		"1 for each file system.", "data_pools", "fs_id", "metadata_pool", "name")
	cephMDSMetadata = newUntyped("ceph_mds_metadata",
		"1 for each metadata server. Labels fs_id and rank are -1 for a standby.", "ceph_daemon", "fs_id", "hostname", "public_addr", "rank", "ceph_version")
	cephRGWMetadata = newUntyped("ceph_rgw_metadata",
		"1 for each object gateway.", "ceph_daemon", "hostname", "ceph_version", "instance_id")
	cephRBDMirrorMetadata = newUntyped("ceph_rbd_mirror_metadata",
		"1 for each RBD mirror daemon.", "ceph_daemon", "id", "instance_id", "hostname", "ceph_version")
)

var cephDaemonFamilies = []*Family{
	cephMonQuorum, cephMonMetadata, cephMgrStatus, cephMgrMetadata, cephMgrModuleStatus, cephMgrModuleCanRun,
	cephFSMetadata, cephMDSMetadata, cephRGWMetadata, cephRBDMirrorMetadata,
}

func addCephDaemons(m *Metrics, mon ceph.MonPart) {
	if mon.MonMap != nil {
		for _, d := range mon.MonMap.Mons {
			info := mon.MonMap.Daemons[d.Name]
			m.Add(cephMonQuorum, boolean(slices.Contains(mon.Status.Quorum, d.Rank)), "mon."+d.Name)
			m.Add(cephMonMetadata, 1, "mon."+d.Name, info.Hostname, withoutPort(d.Addr), id(int64(d.Rank)), info.Version)
		}
	}

	if mon.MgrMap != nil {
		addCephMgrs(m, *mon.MgrMap, mon.Release())
	}
	if mon.FSMap != nil {
		addCephFS(m, *mon.FSMap)
	}

	for daemon, d := range mon.Status.Services("rgw") {
		m.Add(cephRGWMetadata, 1, "rgw."+cmp.Or(d["id"], daemon), d["hostname"], d["ceph_version"], daemon)
	}
	for daemon, d := range mon.Status.Services("rbd-mirror") {
		m.Add(cephRBDMirrorMetadata, 1, "rbd-mirror."+daemon, d["id"], d["instance_id"], d["hostname"], d["ceph_version"])
	}
}

func addCephMgrs(m *Metrics, mgrs ceph.MgrMap, release ceph.Release) {
	add := func(name string, active bool) {
		info := mgrs.Daemons[name]
		m.Add(cephMgrStatus, boolean(active), "mgr."+name)
		m.Add(cephMgrMetadata, 1, "mgr."+name, info.Hostname, info.Version)
	}
	if mgrs.Active != "" {
		add(mgrs.Active, mgrs.Available)
	}
	for _, d := range mgrs.Standbys {
		add(d.Name, false)
	}

	for _, module := range mgrs.AvailableModules {
		status := boolean(slices.Contains(mgrs.Modules, module.Name))
		if slices.Contains(mgrs.AlwaysOn[release.Name], module.Name) {
			status = 2
		}
		m.Add(cephMgrModuleStatus, status, module.Name)
		m.Add(cephMgrModuleCanRun, boolean(module.CanRun), module.Name)
	}
}

func addCephFS(m *Metrics, fs ceph.FSMap) {
	add := func(fsID int64, d ceph.MDS) {
		info := fs.Daemons[d.Name]
		m.Add(cephMDSMetadata, 1, "mds."+d.Name, id(fsID), info.Hostname, d.Addr, id(d.Rank), info.Version)
	}
	for _, d := range fs.Standbys {
		add(-1, d)
	}

	for _, f := range fs.Filesystems {
		var pools []string
		for _, p := range f.Map.DataPools {
			pools = append(pools, id(p))
		}
		m.Add(cephFSMetadata, 1, strings.Join(pools, ","), id(f.ID), id(f.Map.MetadataPool), f.Map.Name)
		for _, d := range f.Map.Info {
			add(f.ID, d)
		}
	}
}

// withoutPort returns the host part of a Ceph address: 10.0.0.1 for "10.0.0.1:6789/0", and [fe80::1] for "[fe80::1]:6789/0".
func withoutPort(address string) string {
	if i := strings.LastIndexByte(address, ':'); i >= 0 {
		return address[:i]
	}
	return address
}
