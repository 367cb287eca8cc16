// Package nodelist has the type of a node in corosync.conf. It is apart from package corosync, so that its users do not
// need the libraries of corosync.
package nodelist

import (
	"maps"
	"net/netip"
	"slices"
)

// A Node is an entry of the section nodelist.
type Node struct {
	ID    uint32
	Name  string // without a name, the first address or the ID
	Votes uint32
	Rings map[int]string // ringX_addr by link number: an address or a host name
}

// Address returns the first address. It is invalid if the file has only host names.
func (n Node) Address() netip.Addr {
	for _, link := range slices.Sorted(maps.Keys(n.Rings)) {
		if addr, err := netip.ParseAddr(n.Rings[link]); err == nil {
			return addr
		}
	}
	return netip.Addr{}
}
