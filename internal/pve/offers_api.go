package pve

import (
	"context"
	"errors"
	"maps"
)

// This file reads the offers node by node, for an exporter with only a token.

// isSystemDirectory reports whether a storage is the directory that Proxmox VE creates on the root file system of each node.
func (s Storage) isSystemDirectory() bool {
	return s.Type == "dir" && s.Path == "/var/lib/vz" && !s.IsShared()
}

// TokenQuestions returns what ReadNodeOffer has to read for the HA guests. Of the files, it has only the ISO images on the root file
// system: the listing of another storage can hang, and blocks a worker of the API then. PVEAuditor sees no snippets.
func (c FailoverConfig) TokenQuestions() Questions {
	all := c.Questions(nil)
	q := Questions{PCI: all.PCI, Machines: all.Machines}
	for _, n := range all.Needs {
		isSystemImage := n.Kind == NeedFile && n.content() == "iso" && c.Storages[n.Storage()].isSystemDirectory()
		if n.Kind == NeedBridge || isSystemImage {
			q.Needs = append(q.Needs, n)
		}
	}
	return q
}

// ReadNodeOffer reads the answers of one node to the result of TokenQuestions. A failed request leaves only its own facts unknown.
func ReadNodeOffer(ctx context.Context, api API, node string, q Questions) NodeOffer {
	n := NodeOffer{Has: map[string]bool{}}
	n.Unread = errors.Join(
		n.readBridges(ctx, api, node, q),
		n.readCPU(ctx, api, node),
		n.readPCI(ctx, api, node, q),
		n.readMachine(ctx, api, node, q),
		n.readImages(ctx, api, node, q),
	)
	return n
}

// readImages notes whether the node has the ISO images in q, with one request for each storage.
func (n *NodeOffer) readImages(ctx context.Context, api API, node string, q Questions) error {
	found := map[string]map[string]bool{} // by storage
	for _, need := range q.Needs {
		if need.Kind != NeedFile {
			continue
		}

		storage := need.Storage()
		if found[storage] == nil {
			images, err := listing{storage: storage, content: "iso", nodes: []string{node}}.read(ctx, api)
			if err != nil {
				return err
			}
			found[storage] = images
		}
		n.Has[need.Name] = found[storage][need.Name]
	}
	return nil
}

// OffersOf combines the results of ReadNodeOffer. It does not change them.
func OffersOf(version Version, nodes map[string]NodeOffer, q Questions) Offers {
	o := Offers{Version: version, Nodes: make(map[string]NodeOffer, len(nodes))}
	for name, n := range nodes {
		n.Has = maps.Clone(n.Has)
		o.Nodes[name] = n
	}

	for _, n := range q.Needs {
		if n.Kind == NeedBridge {
			o.forgetIfHidden(n.Name)
		}
	}
	return o
}
