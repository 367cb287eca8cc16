// Code generated from alerts/source by "make rules". DO NOT EDIT.

// Package alertlabels says which labels of an alert identify its fault. It is generated, so that its readers need not parse the rules.
package alertlabels

// Object returns the labels that name the disk, pool or other object of an alert. "a|b" stands for a, or for b if a is empty.
func Object(alert string) []string {
	switch alert {
	case "CephFlagsLeftSet":
		return []string{"flag"}
	case "CephHealthError":
		return []string{"check|name"}
	case "CephHealthWarning":
		return []string{"check|name"}
	case "CephMgrModuleFailed":
		return []string{"check|name"}
	case "CephMonDiskLow":
		return []string{"check|name"}
	case "CephNetworkDown":
		return []string{"network"}
	case "CephNetworkLossy":
		return []string{"network"}
	case "CephNetworkMTUWrong":
		return []string{"network"}
	case "CephNetworkOutage":
		return []string{"network"}
	case "CephNetworkPartial":
		return []string{"network"}
	case "CephPoolFull":
		return []string{"pool"}
	case "CephPoolGrowth":
		return []string{"pool"}
	case "CephPoolNearFull":
		return []string{"pool"}
	case "CephRebuildImpossible":
		return []string{"device_class"}
	case "CorosyncLinkDown":
		return []string{"link"}
	case "CorosyncLinkFlapping":
		return []string{"link"}
	case "CorosyncLinkLossy":
		return []string{"link"}
	case "CorosyncLinkSlow":
		return []string{"link"}
	case "DiskDamaged":
		return []string{"serial|device"}
	case "DiskErrors":
		return []string{"serial|device", "type"}
	case "DiskFailing":
		return []string{"serial|device"}
	case "DiskHealthUnknown":
		return []string{"serial|device"}
	case "DiskHot":
		return []string{"serial|device"}
	case "DiskLost":
		return []string{"serial|device"}
	case "DiskSpareLow":
		return []string{"serial|device"}
	case "DiskWearOut":
		return []string{"serial|device"}
	case "GuestBackupOld":
		return []string{"storage"}
	case "GuestStorageLost":
		return []string{"storage"}
	case "LocalPoolFull":
		return []string{"pool"}
	case "NetworkPortDown":
		return []string{"device"}
	case "NetworkPortErrors":
		return []string{"device"}
	case "NetworkPortFlapping":
		return []string{"device"}
	case "NetworkPortMTUWrong":
		return []string{"network"}
	case "NetworkPortMissing":
		return []string{"device"}
	case "NetworkPortSlow":
		return []string{"device"}
	case "NodeRebootedUnexpectedly":
		return []string{"boot"}
	case "NodeServiceDown":
		return []string{"daemon"}
	case "NodeServiceFlapping":
		return []string{"daemon"}
	case "QuorateCollectorFailing":
		return []string{"collector"}
	case "QuorateJobNotRead":
		return []string{"job"}
	case "QuorateNoTargets":
		return []string{"job"}
	case "QuorateSourceDown":
		return []string{"source"}
	case "QuorateSourceStuck":
		return []string{"source"}
	case "RAIDArrayDegraded":
		return []string{"pool"}
	case "RAIDArrayFailed":
		return []string{"pool"}
	case "ReplicationFailed":
		return []string{"id"}
	case "StorageFull":
		return []string{"storage"}
	case "StorageGrowth":
		return []string{"storage"}
	case "StorageNearFull":
		return []string{"storage"}
	case "StorageUnavailable":
		return []string{"storage"}
	case "TemperatureCritical":
		return []string{"chip", "sensor"}
	case "TemperatureUnusual":
		return []string{"chip", "sensor"}
	case "ThinPoolMetadataFull":
		return []string{"pool"}
	case "ThinPoolMetadataNearFull":
		return []string{"pool"}
	case "ZFSPoolDegraded":
		return []string{"pool"}
	case "ZFSPoolErrors":
		return []string{"pool", "type"}
	case "ZFSPoolUnavailable":
		return []string{"pool"}
	}
	return nil
}
