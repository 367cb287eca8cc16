// Package netports follows the addresses of a node through bridges, VLANs and bonds to its physical ports, and reads their state.
//
//	networks that the node uses ─┐
//	addresses of the kernel ─────┼─ Reader.Read ─ Snapshot: networks, ports, bonds, missing ports
//	/sys/class/net ──────────────┤
//	/etc/network/interfaces ─────┘
//
// Only the ports below the given networks are read, so the cost does not grow with the number of guests. The package needs no
// rights and starts no goroutines. A read of sysfs can hang with the driver of a port.
package netports
