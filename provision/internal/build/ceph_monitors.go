package build

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Monitors returns the step that creates the Ceph monitors. Each one must be in quorum before the next is created.
func Monitors(e *op.Env) engine.Step {
	want := DaemonSet{Kind: "mon", Title: "monitor", Nodes: e.Want().Ceph.Monitors, Active: 1}
	return daemonStep(e, want, engine.Step{Name: "ceph-mons", Title: "Ceph monitors", Needs: []string{"ceph-init"}})
}

// monitorParams returns the parameter mon-address for a new monitor, or nil if the cluster file has no address of the node in the public
// network. Without this parameter, Proxmox VE refuses a node that has several addresses in the public network, or no address in one of the
// subnets of that network (PVE::API2::Ceph::MON).
func monitorParams(o *op.Op, node string) (pve.Params, error) {
	own := publicAddress(o.Env, node)
	if !own.IsValid() {
		return nil, nil
	}
	conf, err := op.OfNode(o, node, pve.ReadCephConf)
	if err != nil {
		return nil, err
	}

	addresses := []string{own.String()}
	for _, subnet := range pve.ParseNetworks(conf["public_network"]) {
		if subnet.Addr().Is4() == own.Is4() {
			continue
		}

		// If the public network has IPv4 and IPv6, a monitor needs an address of each family. The cluster file has only one, so the other
		// one is read from the node.
		others, err := AddressesIn(o, node, subnet)
		if err != nil {
			return nil, err
		}
		if len(others) > 1 {
			err := fmt.Errorf("several addresses in the public network %s of Ceph: %s", subnet, strings.Join(others, ", "))
			return nil, op.Advise(err, node, "run `pveceph mon create --mon-address %s,ADDRESS` on this node, and run apply again", own)
		}
		addresses = append(addresses, others...)
	}
	return pve.Params{"mon-address": strings.Join(addresses, ",")}, nil
}

// publicAddress returns the address of a node in the public network of Ceph, or the zero Addr if the cluster file has none.
func publicAddress(e *op.Env, node string) netip.Addr {
	n, _ := e.Spec.Node(node)
	for name, nic := range n.NICs {
		if strings.Contains(e.Want().Networks[name].Ceph, "public") {
			return nic.Address
		}
	}
	return netip.Addr{}
}

// AddressesIn returns the addresses that a node has in a subnet now.
func AddressesIn(o *op.Op, node string, subnet netip.Prefix) ([]string, error) {
	all := nodes.ReadAddresses(o.Ctx, o.Nodes.Shell(node))
	var found []string
	for _, p := range all.Or(nil) {
		if a := p.Addr(); subnet.Contains(a) && !slices.Contains(found, a.String()) {
			found = append(found, a.String())
		}
	}
	return found, all.Err()
}
