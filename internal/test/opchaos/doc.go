// Package opchaos runs shutdown, start, maintenance and rolling update with faults and power changes at random moments, and
// compares the result with what really happened. docs/dev/chaos-operations.md describes it.
//
// A plan is a cluster, what a person does, and the events. The world is a model of the machines, systemd, Proxmox VE, Ceph and
// the UPS. The product's own code runs in processes, which reach the world only through its API and its commands. The checks
// read the world, and use nothing of the product.
//
// A sequence runs in a bubble of testing/synctest. One goroutine moves the world in steps of a second. Each process has its own
// goroutines, and world.mu guards all state. Each call of a process takes a time of its own, so the order of the calls is the
// same in each run of a seed.
package opchaos
