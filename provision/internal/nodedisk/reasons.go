package nodedisk

import "github.com/quorate/quorate/internal/cluster"

// Codes of the reasons against the use of a disk.
const (
	NoSuchDisk        cluster.Code = "NoSuchDisk"
	DiskNameNotUnique cluster.Code = "DiskNameNotUnique"
	diskOfSystem      cluster.Code = "DiskOfSystem"
	diskInUse         cluster.Code = "DiskInUse"
	diskUnreadable    cluster.Code = "DiskUnreadable"
	osdOnPartition    cluster.Code = "OSDOnPartition"
	osdIDInUse        cluster.Code = "OSDIDInUse"
)
