package steps

import "github.com/quorate/quorate/internal/cluster"

// Codes of the reasons against the use of a disk.
const (
	noSuchDisk        cluster.Code = "NoSuchDisk"
	diskNameNotUnique cluster.Code = "DiskNameNotUnique"
	diskOfSystem      cluster.Code = "DiskOfSystem"
	osdOnPartition    cluster.Code = "OSDOnPartition"
	osdIDInUse        cluster.Code = "OSDIDInUse"
)
