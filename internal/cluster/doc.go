// Package cluster has the State of a whole cluster at one moment, and the types in which faults are described: Problem,
// Code, Severity and Alert.
//
// Commands fill a State from the API of Proxmox VE, after Find has chosen a node with quorum. The exporter fills one from
// its metrics. Both add what the pager reports with State.SetAlertState. The methods of State answer questions of fact, such
// as whether a lost node still runs. Three packages build on it, and each imports only those before it:
//
//   - forecast says what would happen after a failure, and whether an operation may start.
//   - verdict says what is wrong now.
//   - faults is the exporter's memory of past events.
//
// So `quorate status`, the status page, the metrics and the checks of all commands agree.
//
// The alert rules are a second judge. They find most of the same faults from the metrics, with the same limits
// (State.Normal), because each judge must work without the other. They also decide when a fault has lasted long enough for a
// message, and find what only Prometheus sees, such as a dead exporter.
//
// The package does no I/O and starts no goroutines.
//
// # Terms
//
//   - The source node is the node from which a State was read (State.SourceNode).
//   - The pager is the Prometheus and Alertmanager that run on a node of the cluster. The user's own Prometheus can take
//     its place.
//   - The tracker is faults.Tracker.
//   - A problem is broken now. A risk breaks at the next failure. An obstacle keeps an operation from starting. All three
//     have the type Problem. Only problems make a cluster unhealthy.
//   - An effect is a problem that follows from another one, its cause.
//   - An object is the part of a node or cluster that a fault is about, such as a disk or a health check. See FaultKey.
//   - An HA agent is the local resource manager of a node (pve-ha-lrm). A service is an HA resource, and its SID is an ID
//     like vm:100.
//   - Ceph is silent if no monitor with quorum answers. A node is silent if it is online, but its pvestatd reports nothing.
package cluster
