// Package operate works on a running cluster: it shows its state, moves guests, empties a node for maintenance, updates
// all nodes, tests failures, switches the cluster off and saves its configuration. Each operation first checks that the cluster
// tolerates it, and reports what it measured.
//
// An operation that was interrupted can be started again, because it reads the cluster anew: from the API of a node with quorum,
// and over SSH where Proxmox VE has no API. internal/cluster judges what was read.
//
// This package has only the exported names. Each command has a package below internal/command, and internal/operation has what
// all of them share.
//
// Status reads from nodes in goroutines that end before it does. The measurements of a drill and of a migration end with
// them.
package operate
