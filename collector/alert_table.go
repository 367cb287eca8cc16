package collector

import (
	"math"
	"slices"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

// An alertInput says from which metric a core alert gets its series of quorate_alert_value.
type alertInput struct {
	alert  string
	metric string
	labels string                     // those that the series keep, separated by spaces
	where  func(Series, float64) bool // selects the series; nil means all
	// replacedBy is a metric with more details. A series is left out if that metric has one with the same values of its labels.
	replacedBy string

	healthy float64 // the value without a fault, which an excused object gets. An alert with a limit has none.
	// keepsHealth is for a rule that bridges long gaps, or reads the last value. Other rules get only the series with a fault.
	keepsHealth bool
	delaysEnd   bool // the rule keeps the last value beyond the limit, so health has no series in quorate_alert_fault
	marksExcuse bool // an excused fault gets excusedValue, by which its rule can tell it from a repair or a gap
	ofGuest     bool // the alert is about one guest, so its series get the labels of that guest
}

// checkWithOwnAlert matches the health checks of Ceph that another alert of the core reports.
var checkWithOwnAlert = lazyregexp.New(`^((MON|MGR|OSD|OSD_HOST)_DOWN|PG_(AVAILABILITY|DEGRADED)|.+_(NEAR|BACKFILL)FULL|POOL_FULL|OBJECT_UNFOUND)$`)

// excusedValue is below each value of a fault or of health.
const excusedValue = -1

// alertInputs returns the inputs of all core alerts that the exporter can excuse. If several series have the same labels, the highest
// value counts.
func alertInputs() []alertInput {
	is := func(label string, values ...string) func(Series, float64) bool {
		return func(s Series, _ float64) bool { return slices.Contains(values, s.Label(label)) }
	}
	isHalted := func(s Series, v float64) bool { return !is("status", "paused", "suspended", "debug")(s, v) }
	isFaulted := func(s Series, _ float64) bool { return pve.GuestStatus(s.Label("status")).Activity() == pve.Faulted }
	isSilent := func(_ Series, seconds float64) bool { return seconds > verdict.MaxQEMUSilence.Seconds() }
	fullOSDs := is("name", cephhealth.OSDNearFull, cephhealth.OSDBackfillFull, cephhealth.OSDFull)
	showsNowhereElse := is("daemon", "chrony", "pve-ha-crm", "pve-notify-worker", "pvescheduler", "watchdog-mux")
	hasLostStorage := func(s Series, _ float64) bool { return s.Label("effect") == "storage" && s.Label("cause") == "" }
	isOtherWarning := func(s Series, _ float64) bool {
		return s.Label("level") == "warning" && !checkWithOwnAlert.MatchString(s.Label("name"))
	}
	never := math.Inf(1)

	return []alertInput{
		{alert: "ClusterQuorumAtRisk", metric: quorumAtRisk.Name, keepsHealth: true},
		{alert: "CorosyncQdeviceLost", metric: qdeviceLost.Name},
		{alert: "CorosyncLinkDown", metric: metricname.CorosyncLinkConnected, labels: "peer link", healthy: 1},
		{alert: "NodeClusterServiceDown", metric: nodePmxcfsDown.Name, labels: "node"},
		{alert: "NodeNotBack", metric: nodeFailed.Name, labels: "node", healthy: 1, keepsHealth: true},
		{alert: "NodeRebootedUnexpectedly", metric: unexpectedBoot.Name, labels: "node reason boot", healthy: never, keepsHealth: true},

		{alert: "CephMonitorsUnreachable", metric: sourceUp.Name, where: is("source", "ceph"), healthy: 1, keepsHealth: true},
		{alert: "CephMonDown", metric: cephMonQuorum.Name, labels: "ceph_daemon", healthy: 1, keepsHealth: true},
		{alert: "CephOSDDown", metric: osdDown.Name, labels: "ceph_daemon osd_host", keepsHealth: true},
		{alert: "CephOSDFlapping", metric: osdFlapping.Name, labels: "ceph_daemon osd_host", keepsHealth: true},
		{alert: "CephPGsInactive", metric: pgsUnavailable.Name},
		{alert: "CephPGsInactive", metric: guestAffected.Name, where: is("cause", string(verdict.TooFewOSDs))},
		{alert: "CephIOPaused", metric: cephPaused.Name},
		{alert: "CephNodeCutOff", metric: nodeLacksCeph.Name, labels: "node"},
		{alert: "CephPGsDegraded", metric: metricname.CephPGDegraded, labels: "pool_id", keepsHealth: true},
		{alert: "CephPGsDegraded", metric: metricname.CephPGUndersized, labels: "pool_id", keepsHealth: true},
		{alert: "CephOSDNearFull", metric: metricname.CephHealthDetail, where: fullOSDs},
		{alert: "CephPoolNearFull", metric: cephPoolUsed.Name, labels: "pool", delaysEnd: true},
		{alert: "CephPoolFull", metric: cephCheckRaised.Name, where: is("name", cephhealth.PoolFull)},
		{alert: "CephObjectsUnfound", metric: cephCheckRaised.Name, where: is("name", cephhealth.ObjectUnfound)},
		{alert: "CephNoActiveMgr", metric: cephCheckRaised.Name, where: is("name", "MGR_DOWN")},
		{alert: "CephHealthError", metric: cephCheckRaised.Name, labels: "name", where: is("level", "error")},
		{alert: "CephHealthWarning", metric: cephCheckRaised.Name, labels: "name", where: isOtherWarning},

		{alert: "HAManagerDead", metric: haCondition.Name, labels: "condition", where: is("condition", "manager", "no_master"), keepsHealth: true},
		{alert: "HALRMDead", metric: haCondition.Name, labels: "node", where: is("condition", string(hawatch.KindAgent)), keepsHealth: true, marksExcuse: true},
		{alert: "HAFailoverFailed", metric: failoverFailed.Name, labels: "node", ofGuest: true, keepsHealth: true},
		{alert: "GuestDown", metric: guestDown.Name, labels: "node", ofGuest: true, keepsHealth: true},
		{alert: "GuestStorageLost", metric: guestAffected.Name, labels: "id", where: hasLostStorage},
		{alert: "ContainerMemoryLow", metric: containerMemoryUsed.Name, labels: "node", ofGuest: true, delaysEnd: true},
		{alert: "ContainerDiskNearFull", metric: containerDiskUsed.Name, labels: "node", ofGuest: true, delaysEnd: true},
		{alert: "ContainerDiskFull", metric: containerDiskFull.Name, labels: "node", ofGuest: true},
		{alert: "VMDiskNearFull", metric: vmDiskUsed.Name, labels: "mountpoint", ofGuest: true, delaysEnd: true},
		{alert: "VMDiskFull", metric: vmDiskUsed.Name, labels: "mountpoint", ofGuest: true, delaysEnd: true},
		{alert: "GuestStuck", metric: guestStuck.Name, labels: "node reason", ofGuest: true},

		{alert: "VMStoppedByError", metric: vmHalted.Name, labels: "vmid status", where: isHalted, ofGuest: true},
		{alert: "VMStoppedByError", metric: vmSilent.Name, labels: "vmid", where: isSilent, ofGuest: true},
		{alert: "VMStoppedByError", metric: guestStatus.Name, labels: "vmid status", where: isFaulted, ofGuest: true},
		{alert: "VMPausedAfterMigration", metric: migrationPaused.Name, labels: "vmid", ofGuest: true},
		{alert: "VMPausedAfterMigration", metric: migrationStopped.Name, labels: "vmid", ofGuest: true},
		{alert: "MigrationNotConverging", metric: vmConverging.Name, labels: "vmid", healthy: never, ofGuest: true},
		{alert: "MigrationLongPause", metric: vmPause.Name, labels: "vmid", ofGuest: true},
		{alert: "HAMigrationFailed", metric: guestNotMovedTo.Name, labels: "node target", ofGuest: true},
		{alert: "HAMigrationFailed", metric: guestNotMoved.Name, labels: "node", ofGuest: true, replacedBy: guestNotMovedTo.Name},

		{alert: "StorageNearFull", metric: storageUsed.Name, labels: "storage storage_node", delaysEnd: true},
		{alert: "StorageFull", metric: storageUsed.Name, labels: "storage storage_node", where: is("holds", "guests")},
		{alert: "StorageUnavailable", metric: storageUnavailable.Name, labels: "node storage"},
		{alert: "BackupFailed", metric: nodeBackupFailed.Name, labels: "node", replacedBy: guestBackupFailed.Name},
		{alert: "BackupFailed", metric: guestBackupFailed.Name, labels: "node", ofGuest: true},
		{alert: "GuestBackupOld", metric: guestBackupOverdue.Name, labels: "storage", ofGuest: true, keepsHealth: true},
		{alert: "GuestBackupMissing", metric: backupMissing.Name, labels: "storage", ofGuest: true, keepsHealth: true},
		{alert: "GuestBackupCorrupt", metric: backupCorrupt.Name, labels: "storage", ofGuest: true, keepsHealth: true},
		{alert: "ReplicationFailed", metric: replicationFailed.Name, ofGuest: true, keepsHealth: true},

		{alert: "NodeMemoryLow", metric: nodeMemoryUsed.Name, labels: "node", delaysEnd: true},
		{alert: "NodeCertificateExpires", metric: certificateExpiry.Name, labels: "node", keepsHealth: true},
		{alert: "NodeClockWrong", metric: nodeClockError.Name, labels: "node", keepsHealth: true},
		{alert: "NodeServiceDown", metric: serviceFailed.Name, labels: "node daemon", where: showsNowhereElse, keepsHealth: true},
		{alert: "NodeStatusUnknown", metric: nodeStatusUnknown.Name, labels: "node", keepsHealth: true},
		{alert: "DiskFailing", metric: diskFailing.Name, labels: "node model serial", keepsHealth: true},
		{alert: "DiskWearOut", metric: diskWear.Name, labels: "node model serial", keepsHealth: true},
		{alert: "ZFSPoolDegraded", metric: zfsPoolFault.Name, labels: "node pool", keepsHealth: true},
		{alert: "ZFSPoolUnavailable", metric: zfsPoolFault.Name, labels: "node pool", keepsHealth: true},
		{alert: "ThinPoolMetadataNearFull", metric: thinPoolMetadata.Name, labels: "node pool", keepsHealth: true, delaysEnd: true},
		{alert: "ThinPoolMetadataFull", metric: thinPoolMetadata.Name, labels: "node pool", keepsHealth: true},
		{alert: "ThinPoolMetadataFull", metric: thinPoolFailed.Name, labels: "node pool", keepsHealth: true},
		{alert: "RootFileSystemFailed", metric: rootFailed.Name, labels: "node", keepsHealth: true},
		{alert: "RAIDArrayFailed", metric: mdArrayState.Name, labels: "node pool", where: is("state", string(hardware.ArrayFailed))},
		{alert: "LocalPoolFull", metric: localPoolFull.Name, labels: "node pool"},
		{alert: "TemperatureCritical", metric: sensorTooHot.Name, labels: "node chip sensor"},

		{alert: "QuorateSourceDown", metric: sourceUp.Name, labels: "source", healthy: 1, marksExcuse: true},
		{alert: "QuorateTokenExpires", metric: pveTokenExpiry.Name, keepsHealth: true},
		{alert: "QuorateFaultsNotSaved", metric: faultsUnsaved.Name, labels: "node"},
		{alert: "MonitoringDiskNearFull", metric: monitoringDiskNearFull.Name},
		{alert: "QuorateExporterOpen", metric: exporterOpen.Name, labels: "node"},
	}
}

// AlertSources returns the metrics from which each core alert gets quorate_alert_value, by the name of the alert.
func AlertSources() map[string][]string {
	all := map[string][]string{}
	for _, in := range alertInputs() {
		all[in.alert] = append(all[in.alert], in.metric)
	}
	return all
}
