package operation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/jsonfile"
)

// ownMaintenanceFile lists the nodes that are in maintenance mode without HA. Since pve-ha-manager 5.2.7, HA has that mode only for
// the nodes in the status of its manager, and a cluster that never had an HA guest has none there.
const ownMaintenanceFile = "/etc/pve/priv/quorate-without-ha.json"

const ownMaintenanceVersion = 1

// ownMaintenance is the content of ownMaintenanceFile.
type ownMaintenance struct {
	Version int      `json:"version"`
	Nodes   []string `json:"maintenance"`
}

// ReadOwnMaintenance returns the nodes that are in maintenance mode without HA. reader is a node with quorum.
func (c *Cluster) ReadOwnMaintenance(ctx context.Context, reader string) ([]string, error) {
	text, err := nodes.Read(ctx, c.Nodes.Shell(reader), ownMaintenanceFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var saved ownMaintenance
	if err := jsonfile.Unmarshal([]byte(text), &saved, "version", "maintenance"); err != nil {
		return nil, fmt.Errorf("%s is damaged; remove it: %w", ownMaintenanceFile, err)
	}
	if saved.Version > ownMaintenanceVersion {
		return nil, fmt.Errorf("%s is from a newer release of Quorate; use that release", ownMaintenanceFile)
	}
	return saved.Nodes, nil
}

// SetOwnMaintenance switches the maintenance mode without HA on or off for a node. The caller holds the cluster lock.
func (c *Cluster) SetOwnMaintenance(ctx context.Context, reader, node string, on bool) error {
	all, err := c.ReadOwnMaintenance(ctx, reader)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(other string) bool { return other == node })
	if on {
		all = append(all, node)
	}

	if len(all) == 0 {
		return RemoveSaved(ctx, c, ownMaintenanceFile)
	}
	return WriteSaved(ctx, c, ownMaintenanceFile, ownMaintenance{Version: ownMaintenanceVersion, Nodes: all})
}

// AddOwnMaintenance gives the nodes that are in maintenance mode without HA the state that HA would give them. So each check treats
// both kinds of maintenance alike. That includes a node that HA has begun to manage during its maintenance.
func (c *Cluster) AddOwnMaintenance(ctx context.Context, s *cluster.State) error {
	if s.HA == nil {
		return nil
	}

	all, err := c.ReadOwnMaintenance(ctx, s.SourceNode)
	for i, n := range s.Nodes {
		isAvailableForHA := n.HA == "" || n.HA == pve.HANodeOnline
		if isAvailableForHA && slices.Contains(all, n.Name) {
			s.Nodes[i].HA = pve.HANodeMaintenance
		}
	}
	return err
}

// completeMaintenance is AddOwnMaintenance with a time limit. A run without the cluster lock may have no SSH. It changes no node,
// so it gets no error.
func (c *Cluster) completeMaintenance(ctx context.Context, s *cluster.State) error {
	err := Within(ctx, time.Minute, func(ctx context.Context) error { return c.AddOwnMaintenance(ctx, s) })
	if c.Unguarded == nil {
		return nil
	}
	return err
}

// isAnyNodeWithoutHA reports whether the HA manager lacks a node of the cluster.
func isAnyNodeWithoutHA(s cluster.State) bool {
	return s.HA != nil && len(s.HA.Nodes) < len(s.Nodes)
}
