// Package drill causes a failure in a running cluster, and measures how the cluster recovers: the loss of a node (RunNodeDown), of
// an OSD (OSDDown) or of a corosync link (LinkDown). RunStorage causes no failure, but a load.
//
// During the loss of a node or an OSD, a process on another node writes to a test image (package rbdwriter).
//
// A drill observes the cluster every second, and notes when each of its phases was first seen. Before it causes a failure that it
// has to end itself, it arms a timer on the node that ends the failure if the drill cannot.
//
// The command that takes a node down runs in a goroutine, because its connection may hang. It ends before the drill returns.
package drill
