// Package corosync reads the state of the local corosync daemon (a Snapshot) and corosync.conf (a Config).
//
// A Client reads the quorum from libquorum, the votes from libvotequorum, and the running configuration and the statistics from cmap,
// which is corosync's database of keys and values. A value that corosync may lack is an Opt. A ring is one membership of the totem
// protocol, and a link is one knet connection to another node.
//
// The C libraries of corosync have no time limits, and a call cannot be cancelled. So all calls run in a source.Flight, which owns the
// only goroutines: if corosync hangs, one call hangs, and no further call is started.
package corosync
