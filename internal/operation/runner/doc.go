// Package runner runs a long operation as a unit of systemd on a node, so that it survives its terminal and a reboot of the node.
//
// The command calls FindHost and Start, and shows the progress with Follow. The unit calls Unit.Serve. If no node can run the
// unit, the command calls Attached.Run instead.
//
// The request, the events and the result are in a directory of the node, which also works without quorum. What the operation
// does now is a progress.Record in the cluster file system. The operation itself saves what it needs to continue.
//
// All access to a node goes through a nodes.Shell. Goroutines end before the function returns that has started them, except
// for an operation that does not end when its node shuts down.
package runner
