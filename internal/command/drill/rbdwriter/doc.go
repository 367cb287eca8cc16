// Package rbdwriter measures on a node how Ceph performs for a guest. A process, the writer, writes small blocks to a test image
// without a cache, records how long each write waits, and reads each acknowledged write back. `rbd bench` cannot replace it, because
// it neither records single writes nor reads them back.
//
// The writer is a Python script, because each node has Python's bindings of librbd, while this program can be a static build on another
// machine. Each command gets the script on its standard input, so nothing is installed. Start leaves the writer running on the node. Tell
// gives it an order and returns its state; both pass through files below /run/quorate-drill.
//
// The writer owns the test image. It removes the image and exits when it is ordered to, when it has had no order for Plan.Lease, or after
// Plan.Lifetime. If a writer is killed, the next one removes its image. Test images are in an RBD namespace of their own, and have random
// names of a fixed form; no other image is opened or removed.
package rbdwriter
