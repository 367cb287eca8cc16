// Package rbdwriter measures on a node what a guest feels of Ceph: it writes small blocks to a test image without a cache, notes how
// long each write waits, and reads each acknowledged write back.
//
// The work is done by a Python script, because each node has Python's bindings of librbd, while this program can be a static build
// on another machine. The script is the input of each command, so nothing is installed. Start leaves a process on the node. Each
// Tell gives it an order and returns its state, through files below /run/quorate-drill.
//
// The process owns the image. It removes the image and ends when it gets the order, when it has had no order for Plan.Lease, and
// after Plan.Lifetime. If it is killed, the next writer removes the image. Images are in an RBD namespace of their own, and have
// random names of a fixed form; no other image is opened or removed.
package rbdwriter
