// Package nodefacts asks the nodes of a cluster for facts that change slowly: ZFS pools and their cache, thin pools, the health of disks,
// services, and certificates.
//
// A Fact is one file, and says what to read and how often. A Reader has the rules for all of them. Cluster has the facts of an exporter
// with only a token, and Local those of an exporter on a node.
//
// # No node is blocked
//
// Most of these requests run a program in one of the three workers of pvedaemon. If the program hangs, it keeps the worker, also after the
// client has left. Without a free worker, nobody can log in to the node. So:
//
//   - A node gets one such request at a time, and only just after its pvedaemon has answered a harmless one.
//   - A request is noted in the Store before it is sent, and is never repeated.
//   - If it gets no answer, or the exporter is killed meanwhile, its Lane is closed for that node. Only evidence opens it again: the node
//     has booted, a task has restarted its pvedaemon, or pvestatd has completed the same program. Time is no evidence.
//
// # Goroutines
//
// The caller starts Run, which ends with its context. Each call of Observe begins a round, so nothing is read without scrapes. A round
// has two goroutines for each node: one for pveproxy and one for pvedaemon. No scrape waits for them.
package nodefacts
