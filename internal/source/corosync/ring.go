package corosync

import (
	"context"
	"fmt"
)

// Ring returns a Snapshot of which only the members, the quorum and Totem are current. It can be called each second: while the ring is
// the same, it does not read each node and link. It does not count in Status.
func (c *Client) Ring(ctx context.Context) (Snapshot, error) {
	return c.ringFlight.Do(ctx, func() (Snapshot, error) {
		if s, same := c.readSameRing(); same {
			return s, nil
		}
		return c.read()
	})
}

// readSameRing returns the last Snapshot with new statistics of the token, if it is still right otherwise.
func (c *Client) readSameRing() (s Snapshot, same bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.daemon == nil {
		return s, false
	}
	s = c.last
	s.Links = nil // they are not current, and the largest part
	view, err := c.daemon.quorum()
	if err != nil || !view.ring.Known || view.ring != s.Ring || view.quorate != s.Quorate {
		return s, false
	}
	err = s.Totem.read(c.daemon)
	return s, err == nil && s.Totem.MembershipChanges == c.last.Totem.MembershipChanges
}

// read reads the statistics. The timeouts are settings, and stay.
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
