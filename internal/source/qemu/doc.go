// Package qemu follows the live migrations of a node's VMs. It reads the QEMU monitor of each VM and the task log of
// Proxmox VE.
//
//	QEMU monitors ─ Client ─┐
//	task log ───────────────┴─ Sampler ─ Tracker ─ View
//
// The Sampler decides when each VM is read. The Tracker does no I/O: it counts each migration once and knows the state of
// those that run. Sampler.Run owns all goroutines.
package qemu
