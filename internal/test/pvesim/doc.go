// Package pvesim is a simulated Proxmox VE cluster for tests and the demo: nodes with an API and an SSH server each, one
// shared state, version 8.4, 9.2 or 9.3.
//
// It plays the calls and commands that the program, its tests and the demo send. schema.txt lists the calls; every other one
// answers 501. One table lists the commands; every other one ends with 127 (Cluster.SSHErrors). A refusal has the real status and
// names the real parameter. Its wording is free, except where the program recognises a text.
//
// # Requests
//
// A request passes the checks of the real server in their order: login, the node in the path, permissions, parameters
// (call.run). Then a function plays the call. Objects that are only created, read, changed and deleted share one implementation
// (collection). A function refuses with refuseIf, at any depth: the call, command or task then ends with that refusal.
//
// # Time
//
// Behind the API a simulation moves in steps of one second: corosync, pvestatd, tasks, joins, the HA manager (Cluster.tick).
// Tests move it with Advance; Start moves it with the wall clock. Times are those measured on real clusters. Cluster.mu guards
// all state. The goroutines are the servers, their connections and the ticker of Start; Close ends them.
//
// # Faults
//
// Inject makes requests, commands and tasks fail, CrashAfter loses an answer, Options.Real adds faults that happen at random. The
// methods SetNodeDown, Partition, SetMembership, SetDisk, FailStart and others change the cluster itself. WatchOutages records what that does
// to guests, pools and nodes, also where no API shows it.
//
// # Real daemons
//
// With Options.Perform, PerformCommand, AskCeph and Migrate other programs do the work on real daemons. The simulator then keeps
// configuration and tasks, and still refuses what the real server refuses.
package pvesim
