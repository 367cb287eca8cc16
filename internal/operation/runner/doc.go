// Package runner runs a long operation as a systemd unit on a node, so that it survives its terminal and a reboot of that node.
//
// The words of this package:
//   - The client is the command that the user has typed. Operation.Run uses a Client to choose a host, to send it a Request, and to
//     pass on the events of the operation until its Result arrives.
//   - The host is the node that runs the unit. The unit calls Unit.Serve, and connects to the other nodes with a Login.
//   - An attached operation runs in the process of the client, for example because no node can run the unit.
//   - A resumed operation is one that the unit calls again after a boot, a crash or the loss of the cluster lock.
//   - The record is a progress.Record in /etc/pve that says what the operation does now. `quorate status` shows it. There is one
//     record for each kind of operation.
//
// The request, the events and the result are files in a local directory of the host, so they also work without quorum. The
// operation itself saves what it needs to continue.
//
// All access to a node goes through a nodes.Shell. A goroutine ends before the function that has started it returns. The exceptions
// are those that wait for signals, a local command that hangs, and an operation that does not end in time when its node shuts down.
package runner
