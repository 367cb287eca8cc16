// Package op has the code that the steps in the packages build, setup and repair share.
//
// An [Env] has the cluster file, the connections and the flags of one run. Its methods Plan, PlanEach and Do make the functions of an
// engine.Step and an engine.Change. Each call of such a function gets a new [Op], which sends requests to the API, runs commands on
// nodes, and waits. [Object] plans the change of an object of Proxmox VE.
//
// All goroutines of a run share the Env. An Op belongs to one goroutine; [OnNodes] starts one for each node, and waits for them.
//
// Code that only one step needs is a function in the package of that step, with the Op as its first parameter.
package op
