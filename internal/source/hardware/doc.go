// Package hardware reads the temperature sensors, the disks and the local storage pools of this machine.
//
// ReadSensors reads the sensor files of the kernel. A PoolReader reads ZFS pools, LVM thin pools and md arrays. A DiskReader runs
// smartctl for each disk every few minutes and not in a scrape, because disks take seconds to answer, and some never do.
//
// A reading is one pass over all disks. A probe is the result of asking one device in a reading, and a report is the JSON that smartctl
// has returned for it. The inventory has the disks that the node has had, by serial number, so that a disk that is gone can be reported.
// The use of a disk is the OSD, ZFS pool, LVM group, md array, mounted file system or boot loader on it.
//
// A RootReader finds a root file system that is read-only or has errors.
//
// DiskReader.Disks and PoolReader.Pools return the last result at once. The caller owns the goroutine of each Run. Each call of smartctl,
// and each part of a reading of the pools, has one more goroutine, which stays while the call hangs.
package hardware
