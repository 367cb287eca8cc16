// Package nodelist has the type of a node in corosync.conf. It is separate from package corosync, so that its users do not need the C
// libraries of corosync.
package nodelist

import (
	"maps"
	"net/netip"
	"slices"
)

// A Node is an entry of the section nodelist.
type Node struct {
	ID    uint32
	Name  string // if the entry has no name, its first address or its ID
	Votes uint32
	Rings map[int]string // ringX_addr by link number: an address or a host name
}

// Address returns the IP address of the lowest link that has one. The result is invalid if the node has only host names.
func (n Node) Address() netip.Addr {
	for _, link := range slices.Sorted(maps.Keys(n.Rings)) {
		if addr, err := netip.ParseAddr(n.Rings[link]); err == nil {
			return addr
		}
	}
	return netip.Addr{}
}
