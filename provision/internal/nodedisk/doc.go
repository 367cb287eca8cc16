// Package nodedisk reads the disks of a node, for the build and for the repairs.
//
// An [Inventory] finds a disk by its serial number, its path or a link in /dev/disk/by-id. [Uses] lists what is on a disk. [FoundOSDs]
// separates the OSDs of this cluster from those of a former one. [PlanActivation] starts the OSDs of this cluster, and an [Erasure]
// erases a disk that nothing uses.
package nodedisk
