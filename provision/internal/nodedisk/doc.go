// Package nodedisk reads the disks of a node, for the build and for the repairs.
//
// An [Inventory] finds a disk by its serial number, its path or a link. [Uses] lists what is on a disk. [FoundOSDs] separates the OSDs
// of this cluster from those of a former one: [PlanActivation] starts the first kind, and [Erase] can remove the second.
package nodedisk
