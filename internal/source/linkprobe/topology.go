package linkprobe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/source/corosync"
)

// A Peer is another node of the cluster, with its ring addresses.
type Peer struct {
	ID    uint32
	Name  string
	Links map[int]netip.Addr // by link number
}

// A Topology has the ring addresses of this node and of its peers.
type Topology struct {
	Self      uint32 // the node ID of this node
	SelfLinks map[int]netip.Addr
	Peers     []Peer // without this node
	Key       Key    // signs the UDP probes; if nil, only ICMP is used

	// Unresolved has a message for each ring address that is a host name and could not be resolved.
	Unresolved []string
}

// BuildTopology returns the Topology for the nodes of corosync.conf. local has the addresses of this machine. The node that has one of them
// as a ring address is taken as this node.
func BuildTopology(ctx context.Context, nodes []corosync.ConfNode, local []netip.Addr, lookup func(ctx context.Context, host string) ([]netip.Addr, error)) (Topology, error) {
	var t Topology
	self := ""
	for _, n := range nodes {
		p := Peer{ID: n.ID, Name: n.Name, Links: map[int]netip.Addr{}}
		isSelf := false
		for _, link := range slices.Sorted(maps.Keys(n.Rings)) {
			addr, err := Resolve(ctx, n.Rings[link], lookup)
			if err != nil {
				t.Unresolved = append(t.Unresolved, fmt.Sprintf("%s ring%d_addr: %v", n.Name, link, err))
				continue
			}
			p.Links[link] = addr
			isSelf = isSelf || slices.ContainsFunc(local, func(a netip.Addr) bool {
				return a.Unmap().WithZone("") == addr.WithZone("")
			})
		}

		switch {
		case !isSelf:
			t.Peers = append(t.Peers, p)
		case self != "":
			return Topology{}, fmt.Errorf("this machine has ring addresses of both %s and %s: correct corosync.conf", self, n.Name)
		default:
			self, t.Self, t.SelfLinks = n.Name, n.ID, p.Links
		}
	}

	if self == "" && len(nodes) > 0 {
		return Topology{}, errors.New("this machine has none of the ring addresses in the nodelist: compare `ip address` with corosync.conf")
	}
	return t, nil
}

// LocalAddrs returns the addresses of all interfaces of this machine.
func LocalAddrs() ([]netip.Addr, error) {
	nets, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("list the addresses of this machine: %w", err)
	}
	var out []netip.Addr
	for _, n := range nets {
		if p, err := netip.ParsePrefix(n.String()); err == nil {
			out = append(out, p.Addr().Unmap())
		}
	}
	return out, nil
}

// Resolve returns the IP address for a ringX_addr, which can be a host name. It prefers IPv4, like corosync on Proxmox VE.
func Resolve(ctx context.Context, ring string, lookup func(ctx context.Context, host string) ([]netip.Addr, error)) (netip.Addr, error) {
	if a, err := netip.ParseAddr(ring); err == nil {
		return a.Unmap(), nil
	}
	addrs, err := lookup(ctx, ring)
	if err == nil && len(addrs) == 0 {
		err = fmt.Errorf("%s has no address", ring)
	}
	if err != nil {
		return netip.Addr{}, err
	}

	for _, addr := range addrs {
		if addr.Unmap().Is4() {
			return addr.Unmap(), nil
		}
	}
	return addrs[0].Unmap(), nil
}

// A target is one corosync link to one peer. id and name are those of the peer, and self is the ID of this node.
type target struct {
	id            uint32
	name          string
	link          int
	self          uint32
	local, remote netip.Addr
}

// targets returns the links on which this node and the peer have addresses of the same family, in a stable order.
func (t Topology) targets() []target {
	var all []target
	for _, p := range t.Peers {
		for link, remote := range p.Links {
			local := t.SelfLinks[link]
			if local.IsValid() && local.Is4() == remote.Is4() {
				all = append(all, target{id: p.ID, name: p.Name, link: link, self: t.Self, local: local, remote: remote})
			}
		}
	}
	slices.SortFunc(all, func(a, b target) int { return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.link, b.link)) })
	return all
}
