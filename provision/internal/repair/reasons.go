package repair

import "github.com/quorate/quorate/internal/cluster"

// The codes of the reasons for which these jobs refuse a change. The packages cluster and operation have further codes.
const (
	// Reasons that concern a disk.
	diskNotEmpty      cluster.Code = "DiskNotEmpty"
	diskTooSmall      cluster.Code = "DiskTooSmall"
	diskChanged       cluster.Code = "DiskChanged"
	layoutUnsupported cluster.Code = "LayoutUnsupported"

	// Reasons that concern the DB or the WAL of an OSD.
	osdHadNoDB           cluster.Code = "OSDHadNoDB"
	dbDiskMissing        cluster.Code = "DBDiskMissing"
	dbDiskIsDataDisk     cluster.Code = "DBDiskIsDataDisk"
	volumeGroupNotOfCeph cluster.Code = "VolumeGroupNotOfCeph"
	volumeGroupFull      cluster.Code = "VolumeGroupFull"

	// Reasons that concern the node on which an OSD is created.
	noCephVolume      cluster.Code = "NoCephVolume"
	cephConfNotLinked cluster.Code = "CephConfNotLinked"
	noOSDAddress      cluster.Code = "NoOSDAddress"

	// Reasons that concern the data in Ceph.
	osdsTooFull cluster.Code = "OSDsTooFull"
	dataDamaged cluster.Code = "DataDamaged"

	// Reasons that concern a node that leaves the cluster.
	nodeStillAnswers     cluster.Code = "NodeStillAnswers"
	staysOffNotConfirmed cluster.Code = "StaysOffNotConfirmed"
	onlyNodeOfRule       cluster.Code = "OnlyNodeOfRule"

	// Reasons that concern the quorum device.
	qdeviceHasName   cluster.Code = "QDeviceHasName"
	noLoginToQDevice cluster.Code = "NoLoginToQDevice"
)
