// Package shutdown switches a whole cluster off, and starts it again.
//
// The input is an operation.Cluster, which reaches the nodes through SSH and the API of Proxmox VE. Run switches the cluster off,
// Plan shows what Run would do, Start starts the cluster again, and Resume continues either from a systemd unit on a node. Each
// returns a report. The result of a start is also written to MetricsFile on each node, for the pager.
//
// The cluster has a wanted state, off or on. Run and Start each write a request to all nodes, and the newest request counts. The
// requests are in /run, so they need no quorum, and a boot removes them. Without a request, the wanted state is on.
//
// One process at a time is the worker, which carries out the wanted state for all nodes. This is normally the command that made
// the request. Each node also has a unit that calls Resume, during the shutdown and after the next boot. A unit becomes the worker
// if no other process works. Two workers can overlap for some seconds, so each step first reads the cluster and can be repeated.
//
// Before its first change, the worker saves what it will change in the cluster file system, or without quorum on each node.
// Each node also gets a shell script that starts its guests if quorate fails or is gone.
//
// # Words
//
//   - session: one process that takes part, whether it is the worker or not.
//   - start: all that follows a shutdown until the cluster runs again, after a boot or after `quorate shutdown --undo`.
//   - time limit: the option --within. With it, errors are only warnings, and waits are cut short.
//   - saved state: what the start has to restore, such as the guests that ran, the HA states and the OSD flags.
//   - exchange: one round of reading the request and the worker's record from the nodes, and writing newer ones to them.
//   - reader: the node whose API is asked about the whole cluster.
//   - way: how the API of a node is reached: directly, with pvesh over SSH, or through the API of the reader.
//   - unit: quorate-shutdown.service on a node, and the process that it runs.
//   - drop-in: the file that keeps pve-guests.service from starting the guests at boot.
//   - prepared node: a node that has the unit, the script and the drop-in for its next boot.
//   - late node: a node that still has guests to start or files to remove when the rest of the cluster runs again.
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
// The functions that change the state of the cluster are together in one file:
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
// If a shutdown has saved nothing yet, Start leads back to the state before that shutdown.
//
// Two changes happen without any of these functions. The request is gone once each node that had it has booted, so the state is then
// starting. And if quorate fails during the start, the script of a node changes the state from starting to on.
//
// # Goroutines
//
// While a session is the worker, it owns one goroutine that publishes its heartbeat, and cancels the work if the worker has to
// stop. Calls to several nodes run in parallel, and have ended when the function that makes them returns.
package shutdown
