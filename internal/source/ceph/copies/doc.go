// Package copies judges whether the data of a Ceph cluster has enough complete copies without some of its OSDs.
//
// The input is a Cluster, which has the OSD map and the placement groups, and for estimates of sizes a crush.Layout. The commands
// that remove OSDs read this input over SSH. The output is Objections, with the reasons against destroying the OSDs, and numbers about
// the data that still has to move.
//
// A copy is a replica, or a chunk of an erasure code. A parameter called leaving has the IDs of the OSDs that are to be removed, and
// one called running has those of the OSDs that are up.
//
// The package does no I/O and starts no goroutines.
package copies
