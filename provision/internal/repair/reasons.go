package repair

import "github.com/quorate/quorate/internal/cluster"

// Codes of the reasons against a change, beside those of internal/cluster and internal/operation.
const (
	// Of disks.
	diskNotEmpty      cluster.Code = "DiskNotEmpty"
	diskTooSmall      cluster.Code = "DiskTooSmall"
	diskChanged       cluster.Code = "DiskChanged"
	layoutUnsupported cluster.Code = "LayoutUnsupported"

	// Of the DB and the WAL of an OSD.
	osdHadNoDB           cluster.Code = "OSDHadNoDB"
	dbDiskMissing        cluster.Code = "DBDiskMissing"
	dbDiskIsDataDisk     cluster.Code = "DBDiskIsDataDisk"
	volumeGroupNotOfCeph cluster.Code = "VolumeGroupNotOfCeph"
	volumeGroupFull      cluster.Code = "VolumeGroupFull"

	// Of the node of a new OSD.
	noCephVolume      cluster.Code = "NoCephVolume"
	cephConfNotLinked cluster.Code = "CephConfNotLinked"
	noOSDAddress      cluster.Code = "NoOSDAddress"

	// Of the data in Ceph.
	noPlaceForCopies cluster.Code = "NoPlaceForCopies"
	osdsTooFull      cluster.Code = "OSDsTooFull"
	osdsWouldBeFull  cluster.Code = "OSDsWouldBeFull"
	dataDamaged      cluster.Code = "DataDamaged"
	tooFewCopies     cluster.Code = "TooFewCopies"

	// Of a node that leaves.
	nodeStillAnswers     cluster.Code = "NodeStillAnswers"
	staysOffNotConfirmed cluster.Code = "StaysOffNotConfirmed"
	onlyNodeOfRule       cluster.Code = "OnlyNodeOfRule"

	// Of the quorum device.
	qdeviceHasName   cluster.Code = "QDeviceHasName"
	noLoginToQDevice cluster.Code = "NoLoginToQDevice"
)
