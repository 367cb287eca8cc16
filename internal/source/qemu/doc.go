// Package qemu follows the live migrations of a node's VMs. It reads the QEMU monitor of each VM and the task log of
// Proxmox VE.
//
//	QEMU monitors ─ Client ─┐
//	task log ───────────────┴─ Sampler ─ Tracker ─ View
//
// A Sample is one reading of a VM's monitor. The Sampler decides when each VM is sampled. The Tracker does no I/O: it takes the samples
// and the tasks, counts each migration once, and keeps the state of the running ones. A View is a copy of this state.
//
// The source is the node that a VM leaves, and the target is the node that it migrates to. A VM is resting while it runs and does not
// migrate, and is then sampled seldom. A VM is silent while its monitor does not answer.
//
// Sampler.Run owns all goroutines: one for each VM, and one for the tasks.
package qemu
