// Package netports follows the addresses of a node through bridges, VLANs and bonds to its physical ports, and reads their state.
//
//	networks that the node uses ─┐
//	addresses of the kernel ─────┼─ Reader.Read ─ Snapshot: networks, ports, bonds, missing ports
//	/sys/class/net ──────────────┤
//	/etc/network/interfaces ─────┘
//
// Only the ports below the given networks are read, so the cost does not grow with the number of guests.
//
// An interface is below another one if the other one sends through it: a port is below its bond, and the bond is below its bridge. A port
// is a physical interface. It is missing if /etc/network/interfaces names it, but the kernel does not have it.
//
// The package needs no privileges and starts no goroutines. A read of sysfs can hang if the driver of a port hangs.
package netports
