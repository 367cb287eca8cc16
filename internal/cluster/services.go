package cluster

import "time"

// A FailedService is a systemd unit of a node that has failed and has not started since.
type FailedService struct{ Node, Unit string }

// A HangingRequest is a request that may still block a worker of a node's pvedaemon. The exporter sends no more of its kind.
type HangingRequest struct {
	Node   string
	What   string // such as "ZFS pools"
	Since  time.Time
	Repair string
}

// UnreadFacts are facts of nodes that a remote exporter fails to read.
type UnreadFacts struct {
	Nodes []string
	What  string // such as "the pools and disks"
	Why   string
}
