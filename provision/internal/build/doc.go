// Package build has the steps that build what the cluster file describes: repositories, network, cluster, Ceph, storages, guests, HA
// and backup jobs. steps.All lists them in their order.
//
// Each step has its own file, whose first function returns an engine.Step. The step reads the cluster, compares it with the cluster file,
// and returns the changes. Settings that are not in the cluster file are not compared. A step can be planned before the earlier steps have
// run, and then treats their objects as missing. So a plan for new machines lists the changes of all steps.
//
// The package repair uses some of these steps, and parts of them, to add a node.
package build
