package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// FileForMachines returns a cluster file that says only how to connect to new machines. Each entry of machines is ADDRESS or
// ADDRESS:SSHPORT. The host names are not known yet, so each node has its address as its name.
func FileForMachines(password spec.Secret, machines []string) (*spec.Cluster, error) {
	c := &spec.Cluster{}
	c.Spec.Access.API.Password = password
	c.Spec.Access.SSH = rootSSH()
	for _, m := range machines {
		n := spec.Node{}
		if at, err := netip.ParseAddrPort(m); err == nil {
			n.Management = at.Addr()
			n.Endpoint.SSH = at.String()
		} else if n.Management, err = netip.ParseAddr(m); err != nil {
			return nil, fmt.Errorf("%q is not an IP address such as 192.168.1.11", m)
		}
		n.Name = n.Management.String()
		if _, twice := c.Node(n.Name); twice {
			return nil, fmt.Errorf("the address %s is given twice", m)
		}
		c.Spec.Nodes = append(c.Spec.Nodes, n)
	}
	return c, nil
}

// ReadMachines reads the names, networks and disks of new machines. c is the result of FileForMachines.
func ReadMachines(ctx context.Context, c *spec.Cluster, set nodes.Set, want nodes.Want) ([]spec.Machine, error) {
	set = nodes.ReadOnly(set)
	out, err := parallel.Map(c.Spec.Nodes, func(n spec.Node) (spec.Machine, error) { return readMachine(ctx, set, n) })
	if err != nil {
		return nil, withoutDuplicateErrors(err)
	}

	// In c and set, each machine has its address as its name, but the paths of the API need the host names. These must be unique.
	targets := make([]nodes.Target, len(out))
	for i, m := range out {
		address := c.Spec.Nodes[i].Name
		targets[i] = nodes.Target{Name: m.Name, API: set.API(address), Shell: set.Shell(address)}
		if j := slices.IndexFunc(out[:i], func(o spec.Machine) bool { return o.Name == m.Name }); j >= 0 {
			return nil, fmt.Errorf("the machines at %s and %s have the same host name %s: install one of them again with another name",
				c.Spec.Nodes[j].Name, address, m.Name)
		}
	}

	for i, n := range nodes.TakeInventory(ctx, targets, want).Nodes {
		if err := errors.Join(n.Version.Err(), n.Disks.Err()); err != nil {
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		}
		out[i].Version = n.Version.Or(pve.Version{})
		out[i].Disks = n.Disks.Or(nil)
		out[i].Speeds = n.Host.Speeds.Or(nil)
	}
	return out, nil
}

// withoutDuplicateErrors removes errors with equal texts from a joined error. If all machines have the same problem, such as unknown host
// keys, one message is enough.
func withoutDuplicateErrors(err error) error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	var errs []error
	for _, e := range joined.Unwrap() {
		if !slices.ContainsFunc(errs, func(had error) bool { return had.Error() == e.Error() }) {
			errs = append(errs, e)
		}
	}
	return errors.Join(errs...)
}

// readMachine reads the name, the network interfaces and the installed Ceph version of a machine. It returns an error if the machine is in
// a cluster already.
func readMachine(ctx context.Context, set nodes.Set, at spec.Node) (spec.Machine, error) {
	m := spec.Machine{Address: at.Management}
	api := set.API(at.Name)
	members, err := pve.ReadMembers(ctx, api)
	switch {
	case err != nil:
		return m, err
	case members.Name != "":
		return m, fmt.Errorf("%s is already in cluster %s: `quorate provision import` writes a file for an existing cluster",
			at.Name, members.Name)
	case members.Node == "":
		return m, fmt.Errorf("%s does not report its host name", at.Name)
	}

	m.Name = members.Node
	if m.Network, err = pve.Interfaces(m.Name).ByName(ctx, api); err != nil {
		return m, err
	}
	if m.Ceph, err = pve.ReadCephPackage(ctx, api, m.Name); err != nil {
		return m, err
	}

	direct := m.Network.Holding(at.Management) != ""
	if !direct { // the machine is reached through NAT or a tunnel, so use the address that it reports itself
		if m.Address, err = netip.ParseAddr(members.Nodes[0].IP); err != nil {
			return m, fmt.Errorf("%s has no interface with this address, and reports no other address", at.Name)
		}
	}
	// The new cluster file needs endpoints if the machine is reached at another address than its own, or if an SSH port was given.
	if !direct || at.Endpoint.SSH != "" {
		m.API = net.JoinHostPort(at.Name, pve.DefaultPort)
		m.SSH = cmp.Or(at.Endpoint.SSH, net.JoinHostPort(at.Name, "22"))
	}
	return m, nil
}

// ClusterName proposes a cluster name from the common prefix of the host names: "pve-cluster" for pve1 and pve2.
func ClusterName(machines []spec.Machine) string {
	prefix := machines[0].Name
	for _, m := range machines {
		for !strings.HasPrefix(m.Name, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}

	const suffix = "-cluster"
	const maxNameLength = 15 // the limit of Proxmox VE
	prefix = strings.Trim(prefix, "-0123456789")
	if prefix == "" || len(prefix+suffix) > maxNameLength {
		prefix = "my"
	}
	return prefix + suffix
}
