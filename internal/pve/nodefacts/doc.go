// Package nodefacts reads facts of the nodes that change slowly: ZFS pools and their cache, thin pools, the health of disks, services,
// and certificates.
//
// Each Fact has its own file, which defines the request and its interval. A Reader schedules all of them. Cluster has the facts of an
// exporter with only a token, and Local those of an exporter on a node.
//
// # Requests that can block pvedaemon
//
// Most of these requests run a program in one of the three workers of pvedaemon. If the program hangs, the worker stays blocked, even after
// the client has disconnected. If all workers are blocked, logins to the node's web interface and API fail. So:
//
//   - A node gets one such request at a time, and only just after its pvedaemon has answered a request that runs no program.
//   - A request is recorded in the Store before it is sent, and is never retried.
//   - If it gets no answer, or the exporter is killed meanwhile, that node gets no more requests of the same Lane. They resume when the
//     node has booted, a task has restarted its pvedaemon, or pvestatd has completed the same program. There is no timeout, because the
//     worker can stay blocked for any time.
//
// # Goroutines
//
// The caller starts Run, which ends with its context. Each call of Observe begins a round, so nothing is read without scrapes. A round
// has two goroutines for each node: one for pveproxy and one for pvedaemon. No scrape waits for them.
package nodefacts
