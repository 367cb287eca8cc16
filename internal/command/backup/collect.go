package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
)

// A collection has the files of an archive, and the parts that could not be read.
type collection struct {
	mu      sync.Mutex
	files   []archiveEntry
	missing []string

	withoutQuorum string // becomes BackupReport.WithoutQuorum; needs no lock, because only one goroutine sets it
}

// add adds files, and descriptions of parts that could not be read. It is safe for concurrent use.
func (p *collection) add(files []archiveEntry, missing ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files = append(p.files, files...)
	p.missing = append(p.missing, missing...)
}

// readParts reads everything that goes into an archive, in parallel: /etc/pve, the configuration of Ceph, and the files of each node.
func readParts(ctx context.Context, c *operation.Cluster) *collection {
	p := &collection{}
	var wg sync.WaitGroup
	wg.Go(func() { readClusterFiles(ctx, c, p) })
	wg.Go(func() { readCephFiles(ctx, c, p) })
	_ = parallel.Each(c.Names, func(node string) error {
		readNodeFiles(ctx, c, p, node)
		return nil // errors are collected in p.missing
	})
	wg.Wait()
	slices.Sort(p.missing)
	return p
}

// readNodeFiles reads the files and the inventory of one node.
func readNodeFiles(ctx context.Context, c *operation.Cluster, p *collection, node string) {
	dir := "nodes/" + node
	files, err := readTar(ctx, c, node, dir, nodes.PackNodeFiles())
	if err != nil {
		p.add(nil, node+": "+strings.TrimPrefix(err.Error(), node+": "))
		return
	}
	p.add(files)
	readOutputs(ctx, c, p, node, dir, nodes.NodeInventory())
}

// commandLimit is the time limit of a command on a node.
const commandLimit = 2 * time.Minute

// runCommand runs a command on a node with a time limit, so that a hanging /etc/pve does not keep the other parts from being saved.
func runCommand(ctx context.Context, c *operation.Cluster, node string, command nodes.Command) (string, error) {
	return nodes.Run(ctx, nodes.WithTimeout(c.Nodes.Shell(node), commandLimit), command)
}

// readTar runs a tar command on a node, and returns the entries of its output, with dir prepended to their names.
func readTar(ctx context.Context, c *operation.Cluster, node, dir string, command nodes.Command) ([]archiveEntry, error) {
	data, err := runCommand(ctx, c, node, command)
	if err != nil && !nodes.ExitedWith(err, 1) { // exit code 1 only means that a file changed while tar read it
		return nil, err
	}
	return unpack(data, dir)
}

// readOutputs saves the output of commands as files.
func readOutputs(ctx context.Context, c *operation.Cluster, p *collection, node, dir string, commands map[string]nodes.Command) {
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		text, err := runCommand(ctx, c, node, commands[name])
		if err != nil {
			p.add(nil, fmt.Sprintf("%s/%s: %v", dir, name, err))
			continue
		}
		p.add([]archiveEntry{textFile(dir+"/"+name, c.Clock.Now(), text)})
	}
}

// readCephFiles saves the configuration of Ceph from the first node on which Ceph answers. If no node has a ceph.conf, the cluster has no
// Ceph, and the archive is complete without it.
func readCephFiles(ctx context.Context, c *operation.Cluster, p *collection) {
	var missing []string
	for _, n := range c.Names {
		_, err := nodes.Read(ctx, nodes.WithTimeout(c.Nodes.Shell(n), commandLimit), nodes.CephConfigFile)
		if errors.Is(err, nodes.ErrNotMounted) && missing == nil {
			missing = []string{fmt.Sprintf("ceph: %v", err)}
		}
		if err != nil {
			continue
		}

		// Use one of the commands to test whether Ceph answers on this node.
		commands := nodes.CephInventory()
		_, err = runCommand(ctx, c, n, commands["versions.json"])
		if err == nil {
			readOutputs(ctx, c, p, n, "ceph", commands)
			return
		}
		if missing == nil {
			missing = []string{fmt.Sprintf("ceph: %v", err)}
		}
	}
	p.add(nil, missing...)
}
