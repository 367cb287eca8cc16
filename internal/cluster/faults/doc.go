// Package faults remembers what the exporter of one node has seen: which nodes have left the cluster, when and how, which guests ran
// there, and which guests are off although nobody has stopped them. Proxmox VE forgets these things, and a Prometheus can have missed
// them. The package also counts the failures of ports and daemons that fail again and again.
//
// A Tracker has three inputs: the corosync ring each second (ObserveRing), and with each scrape the ports and daemons of the node
// (ObserveParts) and the state of the cluster (Observe). Its output is a TrackerResult, which the exporter publishes as metrics and adds to its
// own verdict. The alert rules combine the facts of all nodes, and decide when a fault needs a message.
//
// An exporter with only a token has one Tracker for the whole cluster. It has no ring, so the tracker reads the departures from the tasks
// and the HA agents. Each node whose tasks are read is judged as an exporter on that node would judge it. An exporter on a node asks the
// same tasks about a departure that it has not seen in the ring.
//
// An OSDWatch and an OutageWatch have the short memory with which the exporter judges OSDs and guests for the core alerts.
//
// Open has the faults whose start only an earlier exporter has seen, and Silences the nodes whose pvestatd reports nothing.
//
// The package does no I/O and starts no goroutines. The exporter calls the Tracker, Open and Silences, and saves their Memory.
// For its debug log, it asks the Tracker for its Decisions.
//
// # Terms
//
//   - "This node" and "own" refer to the node on which the exporter runs.
//   - A reading is what one scrape has read.
//   - The ring is the current membership of corosync. A node is absent if it is not in the ring, and its departure is when and how it
//     has left: by a failure or by a shutdown.
//   - The life of an absent node is whether it still runs, judged by Ceph and by the probes on Ceph's networks.
//   - The intent of a guest is whether it should run, judged by the last task that has started or stopped it.
//   - A guest has ended if it has stopped without a task. An outage is a time in which a guest is off although it should run.
//   - A part is a port or a daemon of this node. A series is a sequence of its failures.
package faults
