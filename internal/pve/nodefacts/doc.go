// Package nodefacts reads facts of the nodes that change slowly: ZFS pools and their cache, thin pools, the health of disks, services,
// updates, certificates and the load. It also sends the requests about VMs that package guestwatch grants.
//
// Each Fact has its own file, which defines the request and its interval. A Reader schedules all of them. Cluster has the facts of an
// exporter with only a token, and Local those of an exporter on a node.
//
// # Requests that can block pvedaemon
//
// Most of these requests run a program in one of the three workers of pvedaemon. If the program hangs, the worker stays blocked, even after
// the client has disconnected. If all workers are blocked, logins to the node's web interface and API fail. So:
//
//   - A node gets one such request at a time, and only just after its pvedaemon has answered a request that runs no program. For
//     a request about VMs, that test follows a failure.
//   - A request is recorded in the note of the Store before it is sent. Until it is answered, it counts as a blocked worker, also after a restart.
//     A node with two such requests gets no further one.
//   - A request that got no answer closes its Lane for that node.
//   - If it was cut off, or the exporter was killed before the answer, it is sent once more after some minutes, and an answer opens
//     the Lane.
//   - If it has timed out, it is a hang, and the worker can stay blocked for any time. The Lane opens when the node has booted, a
//     task has restarted its pvedaemon, or pvestatd has completed the same program.
//   - A node with a SAN gets no request that runs LVM while all its storages of LVM are inactive.
//
// # Goroutines
//
// The caller starts Run, which ends with its context. Each call of Observe begins a round, so nothing is read without scrapes. A round
// has two goroutines for each node: one for pveproxy and one for pvedaemon. No scrape waits for them.
package nodefacts
