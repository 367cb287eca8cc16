// Package firewall finds the rules that Quorate needs in the firewall of Proxmox VE. It changes nothing.
package firewall

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/linkprobe"
)

// Advice returns a text with the commands that add the firewall rules which Quorate needs. The text is empty if the firewall is off, or has
// all these rules. port is the TCP port of the exporters.
func Advice(ctx context.Context, from nodes.Target, port int) (string, error) {
	text, err := nodes.ConcatClusterFiles(ctx, from.Shell, "/etc/pve/firewall/cluster.fw")
	if err != nil {
		return "", err
	}
	c := parseConfig(text)
	if !c.enabled() {
		return "", nil
	}

	p, err := readPeers(ctx, from)
	if err != nil {
		return "", err
	}
	for _, name := range p.names {
		text, err := nodes.ConcatClusterFiles(ctx, from.Shell, "/etc/pve/nodes/"+name+"/host.fw")
		if err != nil {
			return "", err
		}
		c.hosts = append(c.hosts, parseHost(name, text))
	}

	commands := c.missing(p, port)
	if len(commands) == 0 {
		return "", nil
	}
	return fmt.Sprintf("The firewall of Proxmox VE is on. Unless other rules allow this traffic between the nodes, run on one node:\n  %s\n"+
		"Your browser and your own Prometheus also need TCP port %d.\n", strings.Join(commands, "\n  "), port), nil
}

// peers has the addresses or networks between which the nodes communicate.
type peers struct {
	names              []string // of the nodes
	nodes, rings, ceph []string // the nodes' main addresses, their corosync addresses, and the networks of Ceph
}

func readPeers(ctx context.Context, from nodes.Target) (p peers, err error) {
	members, err := pve.ReadMembers(ctx, from.API)
	if err != nil {
		return p, err
	}
	for _, m := range members.Nodes {
		p.names = append(p.names, m.Name)
		p.nodes = append(p.nodes, m.IP)
	}

	ring, err := pve.ReadRing(ctx, from.API)
	if err != nil {
		return p, err
	}
	for _, n := range ring {
		for _, host := range n.Rings {
			addresses, err := resolve(ctx, from.Shell, host)
			if err != nil {
				return p, err
			}
			p.rings = append(p.rings, addresses...)
		}
	}

	ceph, err := pve.ReadCephConf(ctx, from.API, from.Name)
	isSeparator := func(r rune) bool { return strings.ContainsRune(",; \t", r) }
	for _, word := range strings.FieldsFunc(ceph["public_network"]+" "+ceph["cluster_network"], isSeparator) {
		if network, err := netip.ParsePrefix(word); err == nil {
			p.ceph = append(p.ceph, network.Masked().String()) // the firewall refuses a network whose host bits are set
		}
	}
	return p, err
}

// resolve returns the IP addresses of a ring address in corosync.conf. A host name is looked up on the node.
func resolve(ctx context.Context, shell nodes.Shell, host string) (all []string, err error) {
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{host}, nil
	}
	out, err := shell.Run(ctx, nodes.Query("getent", "ahosts", host))
	if err != nil {
		return nil, fmt.Errorf("resolve %s of corosync.conf: %w", host, err)
	}
	for word := range strings.FieldsSeq(out.Stdout) {
		if _, err := netip.ParseAddr(word); err == nil {
			all = append(all, word)
		}
	}
	return all, nil
}

// missing returns the commands that add the missing rules. If the host.fw of a node blocks traffic, the rule is added for that node,
// because its rules come before those of the cluster.
func (c config) missing(p peers, port int) []string {
	commands := commandsFor("/cluster", c.needsClusterRule, p, port)
	for _, h := range c.hosts {
		if c.enabled() {
			commands = append(commands, commandsFor("/nodes/"+h.node, h.blocks, p, port)...)
		}
	}
	return commands
}

// commandsFor returns the commands that add the missing rules to one firewall. It calls blocks for each kind of traffic that Quorate
// needs, and adds a rule if the result is true. path is the API path of the firewall: /cluster or /nodes/NAME.
func commandsFor(path string, blocks func(direction string, t traffic, peer netip.Prefix) bool, p peers, port int) (commands []string) {
	exporter := strconv.Itoa(port)
	gossip := strconv.Itoa(pager.GossipPort)
	needs := []struct {
		traffic
		peers []string
	}{
		{traffic{proto: "tcp", ports: exporter + "," + gossip}, p.nodes},
		{traffic{proto: "udp", ports: gossip}, p.nodes},
		{traffic{proto: "udp", ports: strconv.Itoa(linkprobe.DefaultPort)}, p.rings},
		{traffic{macro: "Ping"}, slices.Concat(p.rings, p.ceph)},
		{traffic{macro: "Ceph"}, p.ceph},
	}

	for _, direction := range []string{"in", "out"} {
		for _, need := range needs {
			var blocked []string
			for _, peer := range need.peers {
				if network(peer).IsValid() && blocks(direction, need.traffic, network(peer)) {
					blocked = append(blocked, peer)
				}
			}
			for _, list := range addressLists(blocked) {
				commands = append(commands, rule{direction: direction, traffic: need.traffic, peers: list}.command(path))
			}
		}
	}
	return commands
}

// addressLists splits addresses into lists that each fit into one rule. Proxmox VE allows at most 512 characters in a list, and does not
// allow IPv4 and IPv6 in the same one.
func addressLists(all []string) [][]string {
	const perRule = 10
	var v4, v6 []string
	for _, address := range slices.Compact(slices.Sorted(slices.Values(all))) {
		if strings.Contains(address, ":") {
			v6 = append(v6, address)
		} else {
			v4 = append(v4, address)
		}
	}
	return slices.AppendSeq(slices.Collect(slices.Chunk(v4, perRule)), slices.Chunk(v6, perRule))
}
