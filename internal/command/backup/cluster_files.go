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
)

// A clusterCopy is /etc/pve of one node. A node without quorum does not get the changes of the others.
type clusterCopy struct {
	node    string
	members pve.Members
	files   []archiveEntry
}

// readClusterFiles reads /etc/pve from the first node with quorum, or else from all nodes.
func readClusterFiles(ctx context.Context, c *operation.Cluster, p *collection) {
	var withoutQuorum []clusterCopy
	var errs []error
	for _, node := range c.Names {
		found, err := readClusterCopy(ctx, c, node)
		switch {
		case err != nil:
			errs = append(errs, err)
		case found.members.Serves():
			p.add(found.files)
			return
		default:
			withoutQuorum = append(withoutQuorum, found)
		}
	}
	if len(withoutQuorum) == 0 {
		p.add(nil, fmt.Sprintf("/etc/pve: %v", errors.Join(errs...)))
		return
	}
	addCopiesWithoutQuorum(p, withoutQuorum)
}

// readClusterCopy reads the quorum before the files, so a copy with quorum is not older than the start of the backup.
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
	if members.Name != c.Name && len(c.Names) > 1 { // for example, it was installed again
		return clusterCopy{}, fmt.Errorf("%s is not in cluster %q", node, c.Name)
	}
	files, err := readTar(ctx, c, node, "", nodes.PackClusterFiles())
	return clusterCopy{node: node, members: members, files: files}, err
}

// addCopiesWithoutQuorum adds the first copy, and those that differ from it. The first is known to be current only if all
// members have the same files.
func addCopiesWithoutQuorum(p *collection, copies []clusterCopy) {
	first := copies[0]
	p.add(first.files)
	p.withoutQuorum = first.node
	var doubts []string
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

// contents returns the regular files by name. The links, such as local, differ on each node.
func (c clusterCopy) contents() map[string]string {
	contents := map[string]string{}
	for _, f := range c.files {
		if f.Typeflag == tar.TypeReg {
			contents[f.Name] = string(f.data)
		}
	}
	return contents
}
