package nodes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// LocateQDevice adds two facts about the quorum device to s.Votes: whether its server runs on a node or in a guest of this cluster, and
// which nodes get its vote.
func LocateQDevice(ctx context.Context, set Set, s *cluster.State) {
	readDeviceVotes(ctx, set, s)
	if s.Votes == nil || s.Votes.Server.Host == "" {
		return
	}

	var online []string
	for _, n := range s.Nodes {
		if n.Online {
			online = append(online, n.Name)
		}
	}
	machines, unread := parallel.MapLimit(online, readsPerNode, func(node string) (Machine, error) {
		m := Machine{Name: node}
		m.Host.Addresses = ReadAddresses(ctx, set.Shell(node))
		if m.Host.Addresses.Err() == nil {
			return m, nil
		}
		m.Network = known[pve.Network](pve.Interfaces(node).ByName(ctx, set.API(s.SourceNode)))
		return m, m.Network.Err()
	})

	v := *s.Votes // change a copy, because other copies of the state share s.Votes
	node, guest, err := Locate(ctx, set.Shell(s.SourceNode), v.Server.Host, machines, s.Guests)
	v.Server.Node = node
	if guest != nil {
		v.Server.VMID = guest.VMID
	}
	if err := cmp.Or(err, unread); err != nil && node == "" {
		v.Server.Unsure = fmt.Sprintf("cannot read where the quorum device %s runs: %v", v.Server.Host, err)
	}
	s.Votes = &v
}

// readDeviceVotes reads for each online node whether it gets the vote of the quorum device. It does so only if s.Votes is an estimate from
// the API. Each node has its own connection to the device, and that estimate has checked only the connection of s.SourceNode.
func readDeviceVotes(ctx context.Context, set Set, s *cluster.State) {
	if s.Votes == nil || !s.Votes.Estimated || !s.Votes.QDevice {
		return
	}

	v := *s.Votes // change a copy, because other copies of the state share s.Votes
	v.Members = maps.Clone(v.Members)
	// The votes of the quorum device are the expected votes minus the votes of all nodes.
	ofDevice := v.Expected
	for _, votes := range v.Of {
		ofDevice -= votes
	}

	for _, n := range s.Nodes {
		if !n.Online || n.Name == s.SourceNode {
			continue
		}
		switch device, err := pve.ReadQDevice(ctx, set.API(n.Name)); {
		case err != nil:
			v.Server.Unsure = fmt.Sprintf("cannot read whether %s is connected to the quorum device: %v", n.Name, err)
		case device["State"] == "Connected":
			v.Members[n.Name] = ofDevice
		default:
			v.Members[n.Name] = 0
		}
	}
	s.Votes = &v
}

// Locate finds out whether host, a name or an address, is one of the machines or guests. If it is a machine, Locate returns the name of the
// machine. If it is a guest, Locate returns the name of the guest's node, and the guest. Otherwise the name is "".
func Locate(ctx context.Context, shell Shell, host string, machines []Machine, guests []pve.Guest) (string, *pve.Guest, error) {
	addresses, err := Resolve(ctx, shell, host)
	if err != nil {
		return "", nil, err
	}
	for _, address := range addresses {
		for _, m := range machines {
			if m.Has(address) {
				return m.Name, nil, nil
			}
		}
		g, err := GuestAt(ctx, shell, guests, address)
		if err != nil {
			return "", nil, err
		}
		if g != nil {
			return g.Node, g, nil
		}
	}
	return "", nil, nil
}

// Resolve returns the addresses of host, as the node resolves them. If host is an address already, it returns that.
func Resolve(ctx context.Context, shell Shell, host string) (all []netip.Addr, err error) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address}, nil
	}
	text, err := Run(ctx, shell, Query("getent", "ahosts", host))
	for word := range strings.FieldsSeq(text) {
		if address, err := netip.ParseAddr(word); err == nil && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all, err
}

// GuestAt returns the running guest that has this address, or nil.
//
// It takes the MAC address from the neighbor table of the node of shell, and searches the configurations of the guests for it. So that node
// must have just contacted the address. The table has no MAC address if the guest is behind a router, for example. GuestAt then searches
// for the IP address instead, which finds only the static addresses of containers and of cloud-init.
func GuestAt(ctx context.Context, shell Shell, guests []pve.Guest, address netip.Addr) (*pve.Guest, error) {
	neighbours, err := Run(ctx, shell, Query("ip", "neighbour", "show", address.String()))
	if err != nil {
		return nil, err
	}

	// A network setting has a static address as "ip=192.0.2.1/24", and a MAC address as "virtio=bc:24:11:00:00:01".
	search := "=" + address.String() + "/"
	if _, rest, found := strings.Cut(neighbours, " lladdr "); found {
		mac, _, _ := strings.Cut(rest, " ")
		search = "=" + mac
	}

	dirs := []string{}
	for _, g := range guests {
		if dir := pve.GuestDir(g.Node, g.Kind); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		return nil, nil
	}

	files, err := readClusterFiles(ctx, shell, dirs)
	if err != nil {
		return nil, err
	}
	for _, g := range guests {
		config := files[fmt.Sprintf("%s/%d.conf", pve.GuestDir(g.Node, g.Kind), g.VMID)]
		if g.IsOn() && hasNetworkSetting(config, search) {
			return &g, nil
		}
	}
	return nil, nil
}

// hasNetworkSetting reports whether a network setting in the configuration of a guest contains text, which must be in lower case. The
// sections of snapshots are ignored.
func hasNetworkSetting(config, text string) bool {
	current, _, _ := strings.Cut(strings.ToLower(config), "\n[")
	for line := range strings.Lines(current) {
		isNetwork := strings.HasPrefix(line, "net") || strings.HasPrefix(line, "ipconfig")
		if isNetwork && strings.Contains(line, text) {
			return true
		}
	}
	return false
}
