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
// # States
//
// The state of the cluster follows from the newest request (requestFile) and the saved state (stateFile, or nodeStateFile):
//
//	state     request    saved state        meaning
//	on        on or none none               nothing is left to do
//	stopping  off        written by begin   the worker stops the guests, and then the nodes
//	held      off, held  as it was          nothing happens until the next request
//	done      off, done  as it was          the nodes were told to go off
//	starting  on or none exists             the worker starts the guests, and restores HA and the OSD flags
//	late      on or none OnlyLateNodesLeft  the cluster runs; some nodes still have guests to start or files to remove
//
// The functions that change it are in one file:
//
//	from                  to        who                                             function
//	any                   stopping  Run                                             publishRequest
//	stopping              stopping  Run adds its time limit and nodes that stay on  mergeOwnRequest
//	stopping              held      Run or a unit, after an interrupt               holdAfterInterrupt
//	stopping              held      the worker, after an error without time limit   holdAfterError
//	stopping              done      the worker, before the first node goes off      markDone
//	stopping, held, done  starting  Start                                           publishRequest
//	done                  starting  the unit of a node that has booted since        requestOnAfterBoot
//	starting              late      the worker, in the last step of a start         markLate
//	late                  on        the worker, when no node is left                removeState
//
// If a shutdown has saved nothing yet, Start leads back to the state before it. Two changes need no such function. When all nodes
// with the request have booted, it is gone, which leads to starting. And if quorate fails, the script of a node leads from starting
// to on.
//
// While it works, the worker owns one goroutine that reports that it is alive.
package shutdown
