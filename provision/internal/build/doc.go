// Package build has the steps that build what the cluster file describes: repositories, network, cluster, Ceph, storages, guests, HA
// and backup jobs. steps.All lists them in their order.
//
// Each step has its own file, whose first function returns an engine.Step. The step reads the cluster, compares it with the cluster
// file, and returns the changes. Settings that are not in the file are not compared. An object that an earlier step is going to create
// counts as missing, so a plan for new machines is complete.
//
// The repairs use some of these steps, and parts of them, to add a node.
package build
