// Package hardware reads the temperature sensors, the disks and the local storage pools of this machine.
//
// ReadSensors reads the files of the kernel. A DiskReader runs smartctl for each disk every few minutes, because disks
// take seconds to answer, and some never do. It keeps an inventory by serial number, so that it can report a disk that
// is gone. A PoolReader reads the states of ZFS pools and of LVM thin pools. Both return their last result at once; the
// caller owns the goroutine of Run.
package hardware
