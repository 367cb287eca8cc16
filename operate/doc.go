// Package operate works on a running cluster: it shows its state, moves guests, empties a node for maintenance, updates
// all nodes, tests failures, switches the cluster off and saves its configuration. Each operation first checks that the cluster
// tolerates it, and reports what it measured.
//
// An operation that was interrupted can be started again, because it reads the cluster anew: from the API of a node with quorum, and
// over SSH where Proxmox VE has no API.
//
// This package has only the exported names. Each command has a package below internal/command, and internal/operation has what all of
// them share. internal/cluster judges the state that they read.
//
// The goroutines of Status, and those that measure a drill or a migration, end before the call returns.
package operate
