package backup

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
)

// A clusterCopy is /etc/pve as one node has it. The copy of a node without quorum can be outdated, because such a node does not get the
// changes of the others.
type clusterCopy struct {
	node      string
	members   pve.Members
	isCurrent bool // the copy is up to date: the node has quorum, or is standalone
	files     []archiveEntry
}

// readClusterFiles saves /etc/pve of the first node that has quorum. If no node has quorum, it saves the copies of the nodes without
// quorum. As a last resort, it saves the copy of a node that seems not to be in this cluster. A doubtful copy is better than none, but
// the doubt is listed as a missing part, so the archive counts as incomplete.
func readClusterFiles(ctx context.Context, c *operation.Cluster, p *collection) {
	var withoutQuorum, foreign []clusterCopy
	var errs []error
	for _, node := range c.Names {
		found, err := readClusterCopy(ctx, c, node)
		switch {
		case err != nil:
			errs = append(errs, err)
		case !found.belongsTo(c):
			foreign = append(foreign, found)
		case found.isCurrent:
			p.add(found.files)
			return
		default:
			withoutQuorum = append(withoutQuorum, found)
		}
	}

	switch {
	case len(withoutQuorum) > 0:
		addCopiesWithoutQuorum(p, withoutQuorum)
	case len(foreign) > 0:
		p.add(foreign[0].files, fmt.Sprintf("/etc/pve of a node with quorum: the copy of %s is saved, but this node is not known to be in cluster %q",
			foreign[0].node, c.Name))
	default:
		p.add(nil, fmt.Sprintf("/etc/pve: %v", errors.Join(errs...)))
	}
}

// readClusterCopy reads /etc/pve of one node. It reads the quorum state before the files: if the node had quorum then, its files include
// all changes from before the backup began.
func readClusterCopy(ctx context.Context, c *operation.Cluster, node string) (clusterCopy, error) {
	const membersFile = pve.DefaultFilesRoot + "/.members"
	text, err := nodes.Read(ctx, nodes.WithTimeout(c.Nodes.Shell(node), commandLimit), membersFile)
	if err != nil {
		return clusterCopy{}, err
	}
	members, err := pve.ParseMembers([]byte(text))
	if err != nil {
		return clusterCopy{}, fmt.Errorf("%s: %s: %w", node, membersFile, err)
	}
	files, err := readTar(ctx, c, node, "", nodes.PackClusterFiles())
	if err != nil {
		return clusterCopy{}, err
	}
	return newClusterCopy(node, members, files), nil
}

// newClusterCopy builds the copy of one node. If .members names no cluster, the node is standalone, or pmxcfs has not reached corosync
// since it started. corosync.conf tells these cases apart, and then supplies the list of members.
func newClusterCopy(node string, members pve.Members, files []archiveEntry) clusterCopy {
	c := clusterCopy{node: node, members: members, isCurrent: members.Quorate, files: files}
	if members.Name != "" {
		return c
	}
	conf, clustered := c.contents()["etc/pve/corosync.conf"]
	c.isCurrent = !clustered
	for _, n := range corosync.ParseConfig([]byte(conf), "corosync.conf").Nodes {
		c.members.Nodes = append(c.members.Nodes, pve.Member{Name: n.Name})
	}
	return c
}

// belongsTo reports whether the copy comes from a member of the cluster: it has the cluster's name, or lists another of its nodes. That is
// false for a node that was reinstalled and has not joined again.
func (c clusterCopy) belongsTo(cluster *operation.Cluster) bool {
	if c.members.Name == cluster.Name || len(cluster.Names) == 1 {
		return true
	}
	return slices.ContainsFunc(c.members.Nodes, func(m pve.Member) bool { return m.Name != c.node && slices.Contains(cluster.Names, m.Name) })
}

// addCopiesWithoutQuorum saves the first copy as /etc/pve, and saves each different copy in the directory nodes/NAME. Without quorum,
// the first copy is known to be up to date only if all members have the same files. Otherwise the archive is marked as incomplete.
func addCopiesWithoutQuorum(p *collection, copies []clusterCopy) {
	first := copies[0]
	p.add(first.files)
	p.withoutQuorum = first.node

	var doubts []string
	if len(first.members.Nodes) == 0 {
		doubts = append(doubts, "its corosync.conf lists no nodes")
	}
	for _, m := range first.members.Nodes {
		if !slices.ContainsFunc(copies, func(c clusterCopy) bool { return c.members.Node == m.Name }) {
			doubts = append(doubts, "the copy of "+m.Name+" could not be read")
		}
	}

	contents := first.contents()
	for _, other := range copies[1:] {
		if maps.Equal(contents, other.contents()) {
			continue
		}
		dir := "nodes/" + other.node + "/"
		for i := range other.files {
			other.files[i].Name = dir + other.files[i].Name
		}
		p.add(other.files)
		doubts = append(doubts, "the copy of "+other.node+" differs, and is saved as "+dir+"etc/pve")
	}

	if len(doubts) > 0 {
		p.add(nil, "/etc/pve of a node with quorum: the copy of "+first.node+" may be outdated; "+strings.Join(doubts, "; "))
	}
}

// contents returns the contents of the regular files by name. It leaves out symbolic links such as /etc/pve/local, because those differ on
// each node.
func (c clusterCopy) contents() map[string]string {
	contents := map[string]string{}
	for _, f := range c.files {
		if f.Typeflag == tar.TypeReg {
			contents[f.Name] = string(f.data)
		}
	}
	return contents
}
