package corosync

import (
	"context"
	"fmt"
)

// Ring is a cheap form of the method Quorum that can be called each second. While the ring does not change, it does not read the nodes and
// links again. So in its Snapshot, only the members, the quorum and Totem are current. Its calls do not count in Status.
func (c *Client) Ring(ctx context.Context) (Snapshot, error) {
	return c.ringFlight.Do(ctx, func() (Snapshot, error) {
		if s, same := c.readSameRing(); same {
			return s, nil
		}
		return c.read()
	})
}

// readSameRing returns the last full Snapshot, without Links and with a new Totem. same is false if the ring or the quorum has changed
// since that Snapshot, or could not be read. The caller must then read everything.
func (c *Client) readSameRing() (s Snapshot, same bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.daemon == nil {
		return s, false
	}
	s = c.last
	s.Links = nil // the links would be out of date, and they are the largest part of a Snapshot
	view, err := c.daemon.quorum()
	if err != nil || !view.ring.Known || view.ring != s.Ring || view.quorate != s.Quorate {
		return s, false
	}
	err = s.Totem.read(c.daemon)
	return s, err == nil && s.Totem.MembershipChanges == c.last.Totem.MembershipChanges
}

// read replaces the statistics in t. It keeps the two timeouts, which come from the configuration.
func (t *Totem) read(d daemon) error {
	keys := make([]string, len(totemKeys))
	for i, k := range totemKeys {
		keys[i] = k.key
	}
	values, err := d.get(statsMap, keys)
	if err != nil {
		return fmt.Errorf("the token: %w", err)
	}
	*t = Totem{TokenTimeout: t.TokenTimeout, ConsensusTimeout: t.ConsensusTimeout}
	for i, k := range totemKeys {
		k.set(t, values[i])
	}
	return nil
}
