package nodes

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
)

// ReadAddresses asks the kernel of a node for the addresses of all interfaces that are up. The API is not enough for this: it lists only
// /etc/network/interfaces, with one IPv4 and one IPv6 address for each interface, and without lo. So it misses the addresses from included
// files, SDN, FRR, DHCP and keepalived.
func ReadAddresses(ctx context.Context, s Shell) Known[[]netip.Prefix] {
	return runAndParse(ctx, s, parseAddresses, Query("ip", "-json", "address"))
}

// parseAddresses parses the output of `ip -json address`.
func parseAddresses(out string) ([]netip.Prefix, error) {
	var links []ipLink
	if err := json.Unmarshal([]byte(out), &links); err != nil {
		return nil, err
	}

	var all []netip.Prefix
	for _, link := range links {
		all = append(all, link.usableAddresses()...)
	}
	return all, nil
}

// Addresses returns the known addresses of a machine, without duplicates: first those from the API, then those from the kernel.
func (m Machine) Addresses() []netip.Prefix {
	var all []netip.Prefix
	network := m.Network.Or(nil)
	for _, name := range network.Names() {
		all = append(all, network[name].Addresses()...)
	}
	for _, p := range m.Host.Addresses.Or(nil) {
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

// Has returns whether a machine is known to have an address.
func (m Machine) Has(a netip.Addr) bool {
	return slices.ContainsFunc(m.Addresses(), func(p netip.Prefix) bool { return p.Addr() == a })
}

// Addresses returns the addresses of a name in /etc/hosts.
func (h Hosts) Addresses(name string) []netip.Addr {
	var out []netip.Addr
	for line := range strings.Lines(h.Data) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) > 1 && ContainsHostName(words[1:], name) {
			if a, err := netip.ParseAddr(words[0]); err == nil && !slices.Contains(out, a) {
				out = append(out, a)
			}
		}
	}
	return out
}

// OpenPorts returns those of the TCP ports at address that accept a connection from the node.
func OpenPorts(ctx context.Context, s Shell, address netip.Addr, ports ...int) ([]int, error) {
	shut := closedPorts(ctx, s, Probe{Addr: address, Ports: ports})
	if err := shut.Err(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ports), func(port int) bool { return slices.Contains(shut.Or(nil), port) }), nil
}
