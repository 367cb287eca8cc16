// Package shutdown switches a whole cluster off, and starts it again.
//
// The cluster has a wanted state, off or on. Run and Start each record a request on all nodes, and the newest one counts. The
// requests are in /run, so they need no quorum, and a boot forgets them: without a request, the wanted state is on.
//
// One process at a time is the worker, which carries out the wanted state for all nodes. This is normally the command that made
// the request. Each node also has a unit that calls Resume, during the shutdown and after the next boot. It becomes the worker
// if no other process works. Two workers can overlap for some seconds, so each step reads the state first and is repeatable.
//
// Before its first change, the worker saves what it will change in the cluster file system, or without quorum on each node.
// Each node also gets a shell script that starts its guests if quorate fails or is gone.
//
// While it works, the worker owns one goroutine that reports that it is alive.
package shutdown
