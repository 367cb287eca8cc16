package watch

import (
	"context"

	"github.com/quorate/quorate/internal/pve"
)

// readStorages reads the configuration of the storages while the node is silent. It shows which of them are on one server, and so hang
// together. pveproxy answers from storage.cfg, and touches no storage.
func (n *nodeWatch) readStorages(ctx context.Context) {
	n.mu.Lock()
	isSilent := n.isSilent
	n.mu.Unlock()
	if !isSilent {
		return
	}

	c := n.cluster
	last := c.Storages()
	c.failover.storages.refresh(ctx, c.now(), func(ctx context.Context) (map[string]pve.Storage, error) {
		all, err := pve.Storages().ByName(ctx, c.api)
		if err == nil {
			return all, nil
		}

		c.log.Debug("cannot read the configuration of the storages", "err", err)
		if last != nil {
			return last, nil // one lost answer must not end an alert
		}
		return nil, err
	})
}

// Storages returns the configuration of the storages by name, or nil if it is unknown. It is read only while a node is silent.
func (c *ClusterWatch) Storages() map[string]pve.Storage {
	if c.failover == nil {
		return nil
	}
	all, _, _ := c.failover.storages.get(c.now()) // an error is logged
	return all
}
