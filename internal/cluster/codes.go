package cluster

import "github.com/quorate/quorate/internal/manual"

// A Code identifies the kind of a problem. To recognize a problem, compare its Code and not its text.
type Code string

// Codes of problems and risks. Each is the name of an alert and of its runbook.
const (
	CephFlagsLeftSet          Code = "CephFlagsLeftSet"
	CephHealthError           Code = "CephHealthError"
	CephHealthWarning         Code = "CephHealthWarning"
	CephIOPaused              Code = "CephIOPaused"
	CephKeysInsecure          Code = "CephKeysInsecure"
	CephMonDown               Code = "CephMonDown"
	CephMonQuorumAtRisk       Code = "CephMonQuorumAtRisk"
	CephMonitorsUnreachable   Code = "CephMonitorsUnreachable"
	CephNextHostLossInactive  Code = "CephNextHostLossInactive"
	CephNodeCutOff            Code = "CephNodeCutOff"
	CephNoActiveMgr           Code = "CephNoActiveMgr"
	CephOSDDown               Code = "CephOSDDown"
	CephOSDFlapping           Code = "CephOSDFlapping"
	CephOSDHostDown           Code = "CephOSDHostDown"
	CephPGsDegraded           Code = "CephPGsDegraded"
	CephPGsInactive           Code = "CephPGsInactive"
	CephPGsUndersized         Code = "CephPGsUndersized"
	CephSlowOps               Code = "CephSlowOps"
	ClusterQuorumAtRisk       Code = "ClusterQuorumAtRisk"
	ClusterQuorumLost         Code = "ClusterQuorumLost"
	ClusterSplitView          Code = "ClusterSplitView"
	ClusterUnreachable        Code = "ClusterUnreachable"
	ContainerDiskFull         Code = "ContainerDiskFull"
	CorosyncLinkDown          Code = "CorosyncLinkDown"
	CorosyncQdeviceLost       Code = "CorosyncQdeviceLost"
	DiskFailing               Code = "DiskFailing"
	DiskHot                   Code = "DiskHot"
	DiskSpareLow              Code = "DiskSpareLow"
	DiskWearOut               Code = "DiskWearOut"
	GuestDown                 Code = "GuestDown"
	GuestStillDown            Code = "GuestStillDown"
	GuestStorageLost          Code = "GuestStorageLost"
	HADisarmed                Code = "HADisarmed"
	HAFailoverDisarmed        Code = "HAFailoverDisarmed"
	HAFailoverFailed          Code = "HAFailoverFailed"
	HAFailoverSlow            Code = "HAFailoverSlow"
	HAFenceNotConfirmed       Code = "HAFenceNotConfirmed"
	HAManagerDead             Code = "HAManagerDead"
	HANoMaster                Code = "HANoMaster"
	HARecoveryStuck           Code = "HARecoveryStuck"
	HAServiceError            Code = "HAServiceError"
	HAServiceFrozenOnDeadNode Code = "HAServiceFrozenOnDeadNode"
	NodeAway                  Code = "NodeAway"
	NodeClusterServiceDown    Code = "NodeClusterServiceDown"
	NodeCorosyncDown          Code = "NodeCorosyncDown"
	NodeDown                  Code = "NodeDown"
	NodeNotBack               Code = "NodeNotBack"
	NodeServiceDown           Code = "NodeServiceDown"
	NodeStatusUnknown         Code = "NodeStatusUnknown"
	QuorateExporterOpen       Code = "QuorateExporterOpen"
	QuorateSourceDown         Code = "QuorateSourceDown"
	QuorateSourceStuck        Code = "QuorateSourceStuck"
	QuorateTokenExpires       Code = "QuorateTokenExpires"
	StorageFull               Code = "StorageFull"
	StorageGrowth             Code = "StorageGrowth"
	StorageNearFull           Code = "StorageNearFull"
	StorageUnavailable        Code = "StorageUnavailable"
	DiskDamaged               Code = "DiskDamaged"
	BackupFailed              Code = "BackupFailed"
	GuestBackupCorrupt        Code = "GuestBackupCorrupt"
	GuestBackupMissing        Code = "GuestBackupMissing"
	GuestBackupOld            Code = "GuestBackupOld"
	GuestNotBackedUp          Code = "GuestNotBackedUp"
	ReplicationFailed         Code = "ReplicationFailed"
	DiskErrors                Code = "DiskErrors"
	RootFileSystemFailed      Code = "RootFileSystemFailed"
	DiskLost                  Code = "DiskLost"
	ThinPoolMetadataFull      Code = "ThinPoolMetadataFull"
	ThinPoolMetadataNearFull  Code = "ThinPoolMetadataNearFull"
	LocalPoolFull             Code = "LocalPoolFull"
	RAIDArrayDegraded         Code = "RAIDArrayDegraded"
	RAIDArrayFailed           Code = "RAIDArrayFailed"
	ZFSPoolErrors             Code = "ZFSPoolErrors"
	ZFSPoolDegraded           Code = "ZFSPoolDegraded"
	ZFSPoolUnavailable        Code = "ZFSPoolUnavailable"
	VMPausedAfterMigration    Code = "VMPausedAfterMigration"
	VMStoppedByError          Code = "VMStoppedByError"
)

// Codes of problems and risks that have no alert.
const (
	NotRead                Code = "NotRead"
	NodeDoesNotAnswer      Code = "NodeDoesNotAnswer"
	NodeInOtherCluster     Code = "NodeInOtherCluster"
	ShutdownNotOver        Code = "ShutdownNotOver"
	HAGuestNotAsRequested  Code = "HAGuestNotAsRequested"
	NodeLossNotTolerated   Code = "NodeLossNotTolerated"
	GuestsWithoutHA        Code = "GuestsWithoutHA"
	GuestLockLeftOver      Code = "GuestLockLeftOver"
	MigrationTargetOffline Code = "MigrationTargetOffline"
	GuestEnded             Code = "GuestEnded"
	PoolHasFewCopies       Code = "PoolHasFewCopies"
	AlertsNotDelivered     Code = "AlertsNotDelivered"
)

// Codes of the risks that the forecast finds. The first two are also names of alerts.
const (
	HAFailoverImpossible  Code = "HAFailoverImpossible"
	CephRebuildImpossible Code = "CephRebuildImpossible"
	FailoverUnknown       Code = "FailoverUnknown"
	ReplicaOld            Code = "ReplicaOld"
	CopiesShareHost       Code = "CopiesShareHost"
)

// Codes of a forecast.Issue. An issue can also have the code FailoverUnknown, GuestsWithoutHA, or that of a reason in a forecast.Loss.
const (
	NoAllowedNode     Code = "NoAllowedNode"
	LocalDisk         Code = "LocalDisk"
	ReplicaMissing    Code = "ReplicaMissing"
	LocalPath         Code = "LocalPath"
	StorageMissing    Code = "StorageMissing"
	FileMissing       Code = "FileMissing"
	BridgeMissing     Code = "BridgeMissing"
	DeviceMissing     Code = "DeviceMissing"
	CPUMissing        Code = "CPUMissing"
	OtherArchitecture Code = "OtherArchitecture"
	QEMUTooOld        Code = "QEMUTooOld"
	HAAgentDown       Code = "HAAgentDown"
	HAServiceFrozen   Code = "HAServiceFrozen"
)

// Codes of forecast.Obstacles.
const (
	NodeOffline       Code = "NodeOffline"
	NodeInMaintenance Code = "NodeInMaintenance"
	NodeNotOnlineInHA Code = "NodeNotOnlineInHA"
	CephNotHealthy    Code = "CephNotHealthy"
	PGsNotClean       Code = "PGsNotClean"
	HarmfulOSDFlag    Code = "HarmfulOSDFlag"
)

// Codes of the reasons in a forecast.Loss.
const (
	QuorumWouldBeLost        Code = "QuorumWouldBeLost"
	CephSilent               Code = "CephSilent"
	MonitorQuorumWouldBeLost Code = "MonitorQuorumWouldBeLost"
	PGsWouldGoOffline        Code = "PGsWouldGoOffline"
	HAWouldNotRestart        Code = "HAWouldNotRestart"
	NotEnoughMemory          Code = "NotEnoughMemory"
)

// Codes of the problems of ports and networks. Each is the name of an alert and of its runbook.
const (
	CephNetworkDown     Code = "CephNetworkDown"
	CephNetworkMTUWrong Code = "CephNetworkMTUWrong"
	CephNetworkOutage   Code = "CephNetworkOutage"
	CephNetworkPartial  Code = "CephNetworkPartial"
	NetworkPortDown     Code = "NetworkPortDown"
	NetworkPortMissing  Code = "NetworkPortMissing"
	NetworkPortMTUWrong Code = "NetworkPortMTUWrong"
)

// Codes of the early warnings about memory, space, HA agents and certificates. Each is the name of an alert and of its runbook.
const (
	CephPoolNearFull       Code = "CephPoolNearFull"
	ContainerDiskNearFull  Code = "ContainerDiskNearFull"
	ContainerMemoryLow     Code = "ContainerMemoryLow"
	HALRMDead              Code = "HALRMDead"
	NodeCertificateExpires Code = "NodeCertificateExpires"
	NodeMemoryLow          Code = "NodeMemoryLow"
)

// Codes of guests that run and do not work, and of wrong clocks. Each is the name of an alert and of its runbook.
const (
	GuestStuck     Code = "GuestStuck"
	NodeClockWrong Code = "NodeClockWrong"
	VMDiskFull     Code = "VMDiskFull"
	VMDiskNearFull Code = "VMDiskNearFull"
)

// Codes of the alerts about past events. They count as risks, because nothing is broken now.
const (
	GuestKilledForMemory     Code = "GuestKilledForMemory"
	HAMigrationFailed        Code = "HAMigrationFailed"
	NodeRebootedUnexpectedly Code = "NodeRebootedUnexpectedly"
	WatchdogNearlyExpired    Code = "WatchdogNearlyExpired"
)

// Runbook returns the URL path at which an exporter serves the runbook of the code, or "" if the code has none.
func (c Code) Runbook() string {
	if !manual.HasRunbook(string(c)) {
		return ""
	}
	return manual.Link("", string(c))
}
