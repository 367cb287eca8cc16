// Package drill causes a failure in a running cluster, and measures how the cluster recovers: the loss of a node (RunNodeDown), of an OSD
// (OSDDown) or of a corosync link (LinkDown). RunStorage causes no failure; it measures a storage under load. Each drill returns a
// DrillReport, and stores its verdict in the cluster for `quorate status`.
//
// During the loss of a node or an OSD, a process on one of the nodes, the writer, writes to a test image (package rbdwriter).
//
// A drill reads the state of the cluster every second from one node, the observer. A phase is an effect of the failure, such as "the node
// is offline" or "the guests run again"; the drill notes when each phase was first seen. A budget has the user's time limits for phases and
// latencies. A way is a method to take a node down, such as a reset.
//
// Some failures, such as a blocked link, last until they are undone. Before the drill causes one, it starts a timer on the node, the undo
// timer, which ends the failure even if the drill is killed.
//
// If the drill cannot undo a failure, such as a reset, the command that causes it runs in a goroutine, because its SSH connection may hang.
// The goroutine ends before the drill returns.
package drill
