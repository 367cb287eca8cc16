// Package guestwatch finds the guests that have not crashed and still do not work. It reads the file systems of VMs from their agents,
// and finds VMs that hang, stay frozen or sleep, and guests that a lock keeps from running.
//
// Each scrape calls Watch.Observe, which judges the guests and grants the next requests. Package nodefacts sends these through Watch.Work,
// one at a time for each node, and leaves a worker of pvedaemon free. This package has no goroutine.
//
// # Why a request harms no guest
//
// QEMU serves one client of an agent at a time, and Proxmox VE gives up after 3 s for its ping and 5 s for the command. The agent can
// still answer after that, and the next client then finds this answer. Before qemu-server 9.2.22, that made the next command fail, which
// could be the thaw of a backup (bug 8355). So by default, only the VMs of a node with that version are asked.
//
// A backup does not freeze a VM whose agent is busy for 3 s. So a VM with a lock is never asked, and its file systems are not read while a
// backup or a replication is about to freeze it. Both commands only read, and the agent leaves out network file systems, which can hang.
//
// # Witnesses
//
// The counters of an idle VM stand still too, and an agent can be stopped. So a VM hangs only if its counters stand still, and an agent that
// has answered no longer does. Its balloon driver then tells a kernel that runs from one that does not. Without that driver, the VM must
// not be one that is often idle, or must keep a CPU busy, as a kernel does after a panic.
//
// Under a lock, the witness is its past: a VM that always writes has stopped writing since it got the lock.
//
// A VM is frozen if its agent says so twice, or if it has not written since a backup whose log shows a failed thaw.
package guestwatch
