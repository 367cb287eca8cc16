package lab

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// prefix24 is the address of a node with the length of its network.
func (l *Lab) prefix24(node, network int) netip.Prefix {
	return netip.PrefixFrom(l.Addr(node, network), 24)
}

// wiredMachines have a card in each network of the lab. The simulator puts its bridge on the first one.
func (l *Lab) wiredMachines() (all []pvesim.Machine) {
	for _, node := range l.Nodes() {
		all = append(all, pvesim.Machine{NICs: []pvesim.NIC{
			{Name: "eno1"},
			{Name: "eno2", Address: l.prefix24(node, Link1).String()},
			{Name: "eno3", Address: l.prefix24(node, Storage).String()},
		}})
	}
	return all
}

// showNetworks gives a simulator with wiredMachines the second link of the real corosync, and the network of the real Ceph.
func (l *Lab) showNetworks(c *pvesim.Cluster) error {
	c.AddLink(Link1, strings.TrimSuffix(l.Addr(0, Link1).String(), "0"))
	if !l.o.Ceph {
		return nil
	}
	if err := c.SetCephNetwork(l.prefix24(0, Storage).String()); err != nil {
		return fmt.Errorf("the network of Ceph: %w", err)
	}
	return nil
}
