// Package incidents describes the faults that both demos make without arguments, and the alert that each one causes. It also has
// the wait for a failover that is a step of both tours.
package incidents

import (
	"fmt"
	"time"
)

// The names of the faults.
const (
	QuorumLost     = "quorum-lost"
	PGsDegraded    = "pgs-degraded"
	FailoverFailed = "failover-failed"
	MigrationStuck = "migration-stuck"
)

// An Incident is a fault with its alert.
type Incident struct {
	Name   string
	Help   string
	Alert  string
	Within time.Duration // from the fault until the alert fires
	Note   string        // what else the user sees
}

// All returns all incidents.
func All() []Incident {
	return []Incident{
		{
			Name: QuorumLost, Alert: "ClusterQuorumLost", Within: 2 * time.Minute,
			Help: "Cut the power of so many nodes that the rest has no quorum.",
			Note: "After a minute without quorum, the watchdog resets each node with HA guests. Its page is away until it has booted.",
		},
		{
			Name: PGsDegraded, Alert: "CephPGsDegraded", Within: 22 * time.Minute,
			Help: "Kill all OSDs of one node, so that PGs stay degraded.",
			Note: "The status page shows the PGs within a minute. A message about the lost OSDs or their node comes before this alert.",
		},
		{
			Name: FailoverFailed, Alert: "HAFailoverFailed", Within: 6 * time.Minute,
			Help: "Cut the power of a node with an HA VM that starts on no other node.",
			Note: "HA first fences the node, and then tries to start the VM on other nodes.",
		},
		{
			Name: MigrationStuck, Alert: "MigrationNotConverging", Within: 8 * time.Minute,
			Help: "Migrate VM 111 over a link that is slower than the VM writes to its memory.",
			Note: "The status page shows the migration meanwhile.",
		},
	}
}

// Named returns the incident of a fault. For another fault, its Name is empty.
func Named(fault string) Incident {
	for _, i := range All() {
		if i.Name == fault {
			return i
		}
	}
	return Incident{}
}

// Expectation returns the lines that a demo prints after it has made the fault.
func (i Incident) Expectation() string {
	return fmt.Sprintf("Expect the alert %s within %.0f minutes.\n%s\n"+
		"Read the messages with `bin/quorate-lab messages --follow`. Repair the fault with `bin/quorate-lab heal`.\n",
		i.Alert, i.Within.Minutes(), i.Note)
}
