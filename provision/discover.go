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
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/spec"
)

// `quorate setup` and other commands work without a cluster file from the user. The functions below make a cluster file in memory, from the
// files in /etc/pve of one node. This cluster file says only how to connect to all nodes. `quorate setup` adds the monitoring section that
// the function Exporters returns, and then applies the file.

// A ClusterFile reads a file in /etc/pve of a node, not the user's cluster file. name is relative to /etc/pve.
type ClusterFile func(ctx context.Context, name string) ([]byte, error)

// OnThisNode returns a ClusterFile for /etc/pve of this machine. If pmxcfs hangs, the ClusterFile returns when its context ends, and the
// blocked read stays in the background.
func OnThisNode() ClusterFile {
	return func(ctx context.Context, name string) ([]byte, error) {
		read := pve.FromFiles(pve.DefaultFilesRoot, func(etcPVE fs.FS) ([]byte, error) { return pve.ReadFile(etcPVE, name) })
		return source.NewFlight[[]byte](source.NewStats("pmxcfs", nil), 0).Do(ctx, read)
	}
}

// ConnectNode prepares the login to one node over SSH as root. The node has the name host in the result.
func ConnectNode(ctx context.Context, host string, r spec.Resolver, redact *ui.Redactor, connection Connection) (*nodes.Fleet, error) {
	c := &spec.Cluster{}
	c.Spec.Access.SSH = rootSSH()
	c.Spec.Nodes = []spec.Node{{Name: host}}
	return Connect(ctx, c, r, redact, connection)
}

// FileFromNode is FileFromCluster for a remote node, to which it logs in over SSH as root. host is a host name, an address, or an alias in
// ~/.ssh/config.
func FileFromNode(ctx context.Context, host string, r spec.Resolver, redact *ui.Redactor, connection Connection) (*spec.Cluster, error) {
	host = strings.TrimPrefix(host, "root@")
	fleet, err := ConnectNode(ctx, host, r, redact, connection)
	if err != nil {
		return nil, err
	}

	readOverSSH := func(ctx context.Context, name string) ([]byte, error) {
		text, err := nodes.Read(ctx, fleet.Shell(host), filepath.Join(pve.DefaultFilesRoot, name))
		return []byte(text), err
	}
	c, err := FileFromCluster(ctx, readOverSSH, connection.StateDir)

	// A standalone node has no address in /etc/pve, so the connections use host.
	if err == nil && len(c.Spec.Nodes) == 1 && !c.Spec.Nodes[0].Management.IsValid() {
		c.Spec.Nodes[0].Endpoint = spec.Endpoint{API: net.JoinHostPort(host, pve.DefaultPort), SSH: host}
	}
	return c, errors.Join(err, fleet.Close())
}

// FileFromCluster returns a cluster file that says only how to connect to the nodes of a cluster. The login is over SSH as root, and the
// host keys come from /etc/pve. It saves these keys and the addresses of the nodes below dir.
func FileFromCluster(ctx context.Context, read ClusterFile, dir string) (*spec.Cluster, error) {
	text, err := read(ctx, ".members")
	if err != nil {
		return nil, err
	}
	m, err := pve.ParseMembers(text)
	if err != nil {
		return nil, fmt.Errorf("/etc/pve/.members: %w", err)
	}
	if m.Name == "" { // on a standalone node, .members has no cluster name and no list of nodes
		m.Name = m.Node
		m.Nodes = []pve.Member{{Name: m.Node}}
	}

	c := &spec.Cluster{Metadata: spec.Metadata{Name: m.Name}}
	sharedKeys, _ := read(ctx, "priv/known_hosts") // has all host keys until Proxmox VE 8.1; later, each node has its own file
	keyFile := filepath.Join(dir, m.Name, "known_hosts")
	savedKeys, _ := os.ReadFile(keyFile) // from an earlier run; includes the keys that the user has confirmed
	addressFile := filepath.Join(dir, m.Name, "addresses")
	savedAddresses := readAddresses(addressFile)

	var keys, addresses string // the new contents of keyFile and addressFile
	for _, n := range m.Nodes {
		// pmxcfs has no address for a node that has been offline since pmxcfs started. Use the address that an earlier run has saved. It is
		// better than the one in corosync.conf, because SSH may not be allowed on the network of corosync.
		if n.IP == "" {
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
	_ = OSFiles{}.Write(addressFile, []byte(addresses), 0o600) // if this fails, a later run falls back to the addresses in corosync.conf

	c.Spec.Access.SSH = rootSSH()
	c.Spec.Access.SSH.KnownHosts = keyFile
	return c, nil
}

// knownHostsLines returns the lines of known_hosts for a node. ofCluster has the host keys in /etc/pve, and saved is the known_hosts file
// that an earlier run has written. A saved key is kept in two cases: the cluster has no key of the node, or the saved key is for another
// port than 22.
func knownHostsLines(node spec.Node, ofCluster, saved string) string {
	host := knownhosts.Normalize(node.Host())
	keys := renamedHostKeys(ofCluster, host, node.Name, node.Host())

	var kept strings.Builder
	for line := range strings.Lines(saved) {
		name, _, _ := strings.Cut(line, " ")
		isOnlyKnownKey := strings.EqualFold(name, host) && keys == ""
		isForOtherPort := strings.HasPrefix(strings.ToLower(name), "["+strings.ToLower(node.Host())+"]:")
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

// renamedHostKeys returns those lines of the known_hosts file text that match one of names, with their host field replaced by host.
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

// memberAddress returns the address of a member of the cluster. If the member has been offline since pmxcfs started, m has no address.
// memberAddress then uses the address or the host name in corosync.conf. If that fails too, the result is the zero Addr.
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

	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // during an outage, the DNS server may not answer
	defer cancel()
	for _, link := range slices.Sorted(maps.Keys(conf.Nodes[i].Rings)) {
		if found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", conf.Nodes[i].Rings[link]); err == nil {
			return found[0].Unmap()
		}
	}
	return netip.Addr{}
}

// rootSSH returns the SSH settings for a login as root, with the keys of the SSH agent and of the current user.
func rootSSH() spec.SSHAccess {
	return spec.SSHAccess{User: "root", Agent: true, KnownHosts: "~/.ssh/known_hosts"}
}
