package provision

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// `quorate setup` and other commands need no cluster file. They read from a node of the cluster how to connect to all nodes. Setup is
// `provision apply` with such a file and the result of Exporters.

// A ClusterFile reads a file below /etc/pve on a node.
type ClusterFile func(ctx context.Context, name string) ([]byte, error)

// OnThisNode reads the files of this machine. Its read of a file that hangs continues when the context has ended.
func OnThisNode() ClusterFile {
	return func(ctx context.Context, name string) ([]byte, error) {
		read := pve.FromFiles(pve.DefaultFilesRoot, func(etcPVE fs.FS) ([]byte, error) { return pve.ReadFile(etcPVE, name) })
		return source.NewFlight[[]byte](source.NewStats("pmxcfs", nil), 0).Do(ctx, read)
	}
}

// FileFromNode returns the file for the cluster of a node, which is reached over SSH as root. host is a name, an address, or a name in
// ~/.ssh/config.
func FileFromNode(ctx context.Context, host string, r spec.Resolver, redact *engine.Redactor, connection Connection) (*spec.Cluster, error) {
	host = strings.TrimPrefix(host, "root@")
	c := &spec.Cluster{Metadata: spec.Metadata{Name: host}}
	c.Spec.Access.SSH = rootSSH()
	c.Spec.Nodes = []spec.Node{{Name: host}}
	fleet, err := Connect(ctx, c, r, redact, connection)
	if err != nil {
		return nil, err
	}

	readOverSSH := func(ctx context.Context, name string) ([]byte, error) {
		text, err := nodes.Read(ctx, fleet.Shell(host), filepath.Join(pve.DefaultFilesRoot, name))
		return []byte(text), err
	}
	c, err = FileFromCluster(ctx, readOverSSH, connection.StateDir)

	// A node that is in no cluster has no known address, so it is reached as host.
	if err == nil && len(c.Spec.Nodes) == 1 && !c.Spec.Nodes[0].Management.IsValid() {
		c.Spec.Nodes[0].Endpoint = spec.Endpoint{API: net.JoinHostPort(host, pve.DefaultPort), SSH: host}
	}
	return c, errors.Join(err, fleet.Close())
}

// FileFromCluster returns a file that contains only how to connect to the nodes of a cluster: over SSH as root, with the host keys that
// the cluster knows. It saves these keys in dir.
func FileFromCluster(ctx context.Context, read ClusterFile, dir string) (*spec.Cluster, error) {
	text, err := read(ctx, ".members")
	if err != nil {
		return nil, err
	}
	m, err := pve.ParseMembers(text)
	if err != nil {
		return nil, fmt.Errorf("/etc/pve/.members: %w", err)
	}
	if m.Name == "" { // the file of a single node has no list
		m.Name = m.Node
		m.Nodes = []pve.Member{{Name: m.Node}}
	}

	c := &spec.Cluster{Metadata: spec.Metadata{Name: m.Name}}
	sharedKeys, _ := read(ctx, "priv/known_hosts") // until Proxmox VE 8.1; newer releases have a file for each node
	keyFile := filepath.Join(dir, m.Name, "known_hosts")
	savedKeys, _ := os.ReadFile(keyFile) // also has keys that the user has confirmed
	addressFile := filepath.Join(dir, m.Name, "addresses")
	savedAddresses := readAddresses(addressFile)

	var keys, addresses string // the new contents of both files
	for _, n := range m.Nodes {
		if n.IP == "" { // pmxcfs has not seen the node since its start, and SSH may not be allowed on the network of corosync
			n.IP = savedAddresses[n.Name]
		}
		if n.IP != "" {
			addresses += n.Name + " " + n.IP + "\n"
		}
		node := spec.Node{Name: n.Name, Management: memberAddress(ctx, n, read)}
		c.Spec.Nodes = append(c.Spec.Nodes, node)

		nodeKeys, _ := read(ctx, "nodes/"+n.Name+"/ssh_known_hosts")
		keys += knownHostsLines(node, string(nodeKeys)+"\n"+string(sharedKeys), string(savedKeys))
	}

	mkdirErr := os.MkdirAll(filepath.Dir(keyFile), 0o700)
	writeErr := OSFiles{}.Write(keyFile, []byte(keys), 0o600)
	if err := errors.Join(mkdirErr, writeErr); err != nil {
		return nil, fmt.Errorf("save the SSH host keys of the cluster: %w", err)
	}
	_ = OSFiles{}.Write(addressFile, []byte(addresses), 0o600) // without it, the address of corosync is used

	c.Spec.Access.SSH = rootSSH()
	c.Spec.Access.SSH.KnownHosts = keyFile
	return c, nil
}

// knownHostsLines returns the lines of known_hosts for a node. ofCluster is the known_hosts of the cluster, and saved is the one of an
// earlier run. A saved key is kept if the cluster has no key of the node, or if it is for another port than 22.
func knownHostsLines(node spec.Node, ofCluster, saved string) string {
	host := knownhosts.Normalize(node.Host())
	keys := renamedHostKeys(ofCluster, host, node.Name, node.Host())

	var kept strings.Builder
	for line := range strings.Lines(saved) {
		name, _, _ := strings.Cut(line, " ")
		isOnlyKnownKey := name == host && keys == ""
		isForOtherPort := strings.HasPrefix(name, "["+node.Host()+"]:")
		if isOnlyKnownKey || isForOtherPort {
			kept.WriteString(line)
		}
	}
	return kept.String() + keys
}

// readAddresses reads the addresses that the nodes had when they were last seen. The file can be missing.
func readAddresses(file string) map[string]string {
	text, _ := os.ReadFile(file)
	all := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if name, address, ok := strings.Cut(strings.TrimSpace(line), " "); ok {
			all[name] = address
		}
	}
	return all
}

// renamedHostKeys returns the lines of a known_hosts file for one of the names. They get the name host.
func renamedHostKeys(text, host string, names ...string) string {
	out := ""
	for line := range strings.Lines(text) {
		hostField, key, ok := strings.Cut(strings.TrimSpace(line), " ")
		if ok && slices.ContainsFunc(names, nodes.KnownHostsField(hostField).Matches) {
			out += host + " " + key + "\n"
		}
	}
	return out
}

// memberAddress returns the address of a member of the cluster. pmxcfs lists a node that it has not seen since its own start without
// one; corosync.conf has an address or a host name of every member. The result is invalid if neither helps.
func memberAddress(ctx context.Context, m pve.Member, read ClusterFile) netip.Addr {
	if addr, err := netip.ParseAddr(m.IP); err == nil {
		return addr
	}
	text, _ := read(ctx, "corosync.conf")
	conf := corosync.ParseConfig(text, "corosync.conf")
	i := slices.IndexFunc(conf.Nodes, func(n corosync.ConfNode) bool { return n.Name == m.Name })
	if i < 0 {
		return netip.Addr{}
	}
	if addr := conf.Nodes[i].Address(); addr.IsValid() {
		return addr
	}

	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the DNS server can be offline too
	defer cancel()
	for _, link := range slices.Sorted(maps.Keys(conf.Nodes[i].Rings)) {
		if found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", conf.Nodes[i].Rings[link]); err == nil {
			return found[0].Unmap()
		}
	}
	return netip.Addr{}
}

// rootSSH returns the login as root with the keys of the agent and of this user.
func rootSSH() spec.SSHAccess {
	return spec.SSHAccess{User: "root", Agent: true, KnownHosts: "~/.ssh/known_hosts"}
}
