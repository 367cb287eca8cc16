package operation

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// A CorosyncLink is the link from one node to another one.
type CorosyncLink struct {
	cluster.Link
	Connected bool
}

// ReadLinks reads the corosync links of a node. The API does not have them.
func (c *Cluster) ReadLinks(ctx context.Context, node string) ([]CorosyncLink, error) {
	members, err := pve.ReadRing(ctx, c.Nodes.API(node))
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for name, m := range members {
		names[fmt.Sprint(m.ID)] = name
	}
	out, err := c.Nodes.Shell(node).Run(ctx, nodes.Query("corosync-cfgtool", "-s"))
	return parseLinks(out.Stdout, names), err
}

// parseLinks parses the output of corosync-cfgtool -s (corosync 3.1). names has the name of each node by its node ID.
func parseLinks(text string, names map[string]string) (links []CorosyncLink) {
	number := ""
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) < 3 || words[2] == "localhost": // neither a link nor a peer
		case words[0] == "LINK": // "LINK ID 0 udp"
			number = words[2]
		case words[0] == "nodeid:" && number != "": // "nodeid: 2: connected"
			link := cluster.Link{Peer: names[strings.TrimSuffix(words[1], ":")], Number: number}
			links = append(links, CorosyncLink{Link: link, Connected: words[2] == "connected"})
		}
	}
	return links
}
