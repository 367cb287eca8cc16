package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// FindMachine logs in to the machine at ADDRESS or ADDRESS:SSHPORT, and returns its name and how to reach it. The user must confirm its SSH
// host key even if one is known for this address, because that key belongs to a former installation. The new key replaces it in known_hosts.
// If an online member has the address, FindMachine returns that member without asking, and later connections require its known key.
func (s *Session) FindMachine(ctx context.Context, address string, how Connection) (spec.Node, error) {
	probe, err := FileForMachines(spec.Secret{}, []string{address})
	if err != nil {
		return spec.Node{}, err
	}
	machine := probe.Spec.Nodes[0]

	// If an online member has the address, the session can reach the machine already.
	m, err := s.members(ctx, "")
	if err != nil {
		return machine, err
	}
	for _, n := range s.Spec.Spec.Nodes {
		if _, online := m.Has(n.Name); online && n.Management == machine.Management {
			return n, nil
		}
	}

	// Connect with an empty known_hosts file, so that the user is asked about the host key, and remember this key.
	dir, err := os.MkdirTemp("", "quorate-")
	if err != nil {
		return machine, err
	}
	defer os.RemoveAll(dir)
	probe.Spec.Access = s.Spec.Spec.Access
	probe.Spec.Access.SSH.KnownHosts = filepath.Join(dir, "known_hosts")
	var hostKey nodes.HostKey
	if confirm := how.Confirm; confirm != nil { // without it, the connection refuses the key
		how.Confirm = func(keys []nodes.HostKey) error {
			hostKey = keys[0]
			return confirm(keys)
		}
	}

	fleet, err := Connect(ctx, probe, s.Resolver, s.Redact, how)
	if err != nil {
		return machine, err
	}
	members, err := nodes.Read(ctx, fleet.Shell(machine.Name), pve.DefaultFilesRoot+"/.members")
	if err := errors.Join(err, fleet.Close()); err != nil {
		return machine, err
	}

	own, err := pve.ParseMembers([]byte(members))
	if err != nil || !spec.IsNodeName(own.Node) {
		return machine, fmt.Errorf("%s does not report its name in /etc/pve/.members: check `systemctl status pve-cluster` there", address)
	}
	for _, n := range m.Nodes {
		if nodes.DifferOnlyInCase(n.Name, own.Node) {
			return machine, fmt.Errorf("the machine at %s has the name %s, which differs from the member %s only in case: "+
				"install it with another name, or remove that member first", address, own.Node, n.Name)
		}
	}

	// m is the cluster as its members see it, and own is the view of the machine. own.Name is the name of its cluster, or "" if it is in
	// none.
	_, nameIsOnline := m.Has(own.Node)
	if nameIsOnline && own.Name != m.Name {
		return machine, fmt.Errorf("the machine at %s has the name %s, like a member that is online: install it with another name", address, own.Node)
	}
	if !nameIsOnline && own.Name != "" {
		return machine, fmt.Errorf("the machine at %s is no new installation, but an offline member of the cluster %s: "+
			"check corosync there, and run this again when it is online; or install it again", address, own.Name)
	}

	machine.Name = own.Node
	machine.HostKey = hostKey.Fingerprint
	if file := s.Spec.Spec.Access.SSH.KnownHosts; file != "" && machine.HostKey != "" {
		if err := nodes.ReplaceHostKey(Home(file), hostKey); err != nil {
			s.progressPrinter()(fmt.Sprintf("cannot save the SSH host key of %s, so later commands may refuse it: %v", machine.Name, err))
		}
	}

	// The machine can get another management address in the cluster, so the endpoints keep the address at which it was reached.
	machine.Endpoint.API = net.JoinHostPort(machine.Host(), pve.DefaultPort)
	machine.Endpoint.SSH = cmp.Or(machine.Endpoint.SSH, hosts(probe)[0].SSH)
	return machine, nil
}

// WithNode returns a copy of the cluster file c, for Connect. The copy has n as its last node, and no other node of that name.
func WithNode(c *spec.Cluster, n spec.Node) *spec.Cluster {
	out := *c
	others := slices.DeleteFunc(slices.Clone(c.Spec.Nodes), func(other spec.Node) bool { return other.Name == n.Name })
	out.Spec.Nodes = append(others, n)
	return &out
}
