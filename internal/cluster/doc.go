// Package cluster judges the state of a whole cluster at one moment. It gives one answer to each of these questions:
//
//   - Which node has quorum? See Find.
//   - What is wrong? See State.Verdict.
//   - May an operation start? See State.Obstacles.
//   - Does the cluster survive the loss of a node, and do its guests start elsewhere? See State.Losses and State.Forecast.
//
// The input is a State, which is plain data. Commands fill it from the API of Proxmox VE, the exporter fills it from its metrics, and both
// add what the pager reports. So `quorate status`, the status page, the metrics and the checks of all commands agree. All limits that apply
// to a single moment are in this package. The alert rules judge only how long a fault has lasted.
//
// The package does no I/O and starts no goroutines.
//
// # Terms
//
//   - The reader is the node from which a State was read (State.Reader).
//   - The pager is the Prometheus and Alertmanager that run on a node of the cluster. The user's own Prometheus can take its place.
//   - The tracker is the exporter's memory of past events (package faults).
//   - A problem is broken now. A risk breaks at the next failure. An obstacle keeps an operation from starting. All three have the
//     type Problem. Only problems make a cluster unhealthy.
//   - An effect is a problem that follows from another one, its cause.
//   - An object is the part of a node or cluster that a fault is about, such as a disk or a health check. See FaultKey.
//   - The verdict is the list of all problems and risks.
//   - A forecast says what would happen after a failure. A Loss is the forecast for the whole cluster, and a GuestForecast that for
//     one guest. An issue is a reason why a guest would not start, and a target is a node on which HA can start it.
//   - An outlook says what HA will do with a guest whose node is already lost.
//   - A condition is the state of one guest, node, storage, daemon or link in a few words.
//   - Sections, tiles and the story present the state: in `quorate status`, on the status page, and in an alert message.
//   - An HA agent is the local resource manager of a node (pve-ha-lrm). A service is an HA resource, and its SID is an ID like vm:100.
//   - Ceph is silent if no monitor with quorum answers. A node is silent if it is online, but its pvestatd reports nothing.
package cluster
