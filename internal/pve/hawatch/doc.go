// Package hawatch follows the HA state of a Proxmox VE cluster over time. It finds what a single read cannot show: fencing, failovers,
// and conditions that last.
//
// A Watch reads the HA state and passes it to a Tracker, which does no I/O. The result is Counts.
//
// The caller owns the loop: it starts Watch.Run, which ends with its context. A Watch also reads when a scrape calls it; a source.Flight
// lets only one read run at a time.
//
// # Words
//
//   - A service is an HA resource, such as vm:100. The manager is the CRM of the HA master. An agent is the LRM of a node.
//   - A snapshot is the HA state at one moment, a pve.HA. It is trusted if it has quorum and a recent status of the master.
//   - A node is lost while the manager lists it as unknown, fence or gone.
//   - A condition is a state of HA that is a fault if it lasts, such as a fencing that is not confirmed.
package hawatch
