package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// configsPerRound limits the configurations that are read from one node in a round. Each costs Proxmox VE about 10 ms.
	configsPerRound = 5
	// configRetry is the time after which a failed read is repeated. It is also the time between two refreshes on one node.
	configRetry = time.Minute
	// configLifetime is the age from which a configuration is refreshed. alertingLifetime replaces it while an alert may rest on it.
	configLifetime   = 30 * time.Minute
	alertingLifetime = 2 * time.Minute
)

// guestConfigs has the configurations of the guests, which are read one by one in the background. It is safe for concurrent use.
type guestConfigs struct {
	mu       sync.Mutex
	byID     map[pve.GuestID]guestConfig
	uses     map[pve.GuestID]pve.GuestUse // the result of all; nil after a change
	outdated map[pve.GuestID]bool         // the second result of all
}

type guestConfig struct {
	use     pve.GuestUse
	readAt  time.Time // zero if it was never read
	node    string    // of the guest at readAt
	wasOff  bool      // the guest was off at readAt, and has not run since
	triedAt time.Time
	errs    int // failed reads in a row
	err     error
}

// A configRound is what decides which configurations of a node are read next.
type configRound struct {
	guests       []pve.Guest // of the node, without templates
	lostStorages []string    // for disks of guests, and not available on the node
	lostAt       time.Time   // when that list last grew
	now          time.Time
}

// A configNeed says how urgent the read of a configuration is. The lowest is first.
type configNeed int

const (
	neededForStop configNeed = iota // whether a guest that is off has "Start at boot"
	neededForDisks
	refreshForAlert // a user can have answered an alert with a change of the configuration
	refresh
	notNeeded
)

func (r configRound) need(g pve.Guest, c guestConfig) configNeed {
	age := r.now.Sub(c.readAt)
	usesLostStorage := slices.ContainsFunc(c.use.DisksOn, func(name string) bool { return slices.Contains(r.lostStorages, name) })
	mayAlert := usesLostStorage
	if g.IsOff() {
		mayAlert = c.use.OnBoot
	}

	switch {
	case c.err != nil && r.now.Sub(c.triedAt) < configRetry:
		return notNeeded
	case g.IsOff() && !c.wasOff:
		return neededForStop
	case c.node != g.Node, g.IsOn() && c.readAt.Before(r.lostAt):
		return neededForDisks
	case mayAlert && age >= alertingLifetime:
		return refreshForAlert
	case age >= configLifetime:
		return refresh
	}
	return notNeeded
}

// next returns the guests whose configurations are read in a round. mayRefresh allows one of each kind of refresh.
func (c *guestConfigs) next(r configRound, mayRefresh bool) (due []pve.Guest) {
	c.mu.Lock()
	defer c.mu.Unlock()

	byNeed := map[configNeed][]pve.Guest{}
	for _, g := range r.guests {
		if need := r.need(g, c.byID[g.ID()]); need != notNeeded {
			byNeed[need] = append(byNeed[need], g)
		}
	}

	due = slices.Concat(byNeed[neededForStop], byNeed[neededForDisks])
	for _, old := range [][]pve.Guest{byNeed[refreshForAlert], byNeed[refresh]} {
		if mayRefresh && old != nil {
			due = append(due, slices.MinFunc(old, func(a, b pve.Guest) int { return c.byID[a.ID()].triedAt.Compare(c.byID[b.ID()].triedAt) }))
		}
	}

	// A round ends at its first failure, so the configurations that have failed before come last.
	slices.SortStableFunc(due, func(a, b pve.Guest) int { return cmp.Compare(c.byID[a.ID()].errs, c.byID[b.ID()].errs) })
	return due[:min(len(due), configsPerRound)]
}

// read reads the configuration of a guest. After an error, the last one stays.
func (c *guestConfigs) read(ctx context.Context, api pve.API, g pve.Guest, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	use, err := pve.ReadGuestUse(ctx, api, g)

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		last := c.byID[g.ID()]
		last.triedAt = now
		last.errs++
		last.err = fmt.Errorf("read the configuration of %s: %w", g.ID(), err)
		c.byID[g.ID()] = last
		c.uses = nil
		return err
	}

	c.byID[g.ID()] = guestConfig{use: use, readAt: now, node: g.Node, wasOff: g.IsOff(), triedAt: now}
	c.uses = nil
	return nil
}

// follow takes the guests of the cluster. It forgets those that are gone, and notes those that run.
func (c *guestConfigs) follow(guests []pve.Guest) {
	c.mu.Lock()
	defer c.mu.Unlock()

	known := 0
	for _, g := range guests {
		config, is := c.byID[g.ID()]
		if is {
			known++
		}
		if config.wasOff && g.IsOn() {
			config.wasOff = false
			c.byID[g.ID()] = config
		}
	}
	if known == len(c.byID) {
		return
	}

	exists := make(map[pve.GuestID]bool, len(guests))
	for _, g := range guests {
		exists[g.ID()] = true
	}
	maps.DeleteFunc(c.byID, func(id pve.GuestID, _ guestConfig) bool { return !exists[id] })
	c.uses = nil
}

// all returns the configurations that were read, and the guests whose last read has failed. The caller must not change them.
func (c *guestConfigs) all() (uses map[pve.GuestID]pve.GuestUse, outdated map[pve.GuestID]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.uses != nil {
		return c.uses, c.outdated
	}

	c.outdated = map[pve.GuestID]bool{}
	c.uses = make(map[pve.GuestID]pve.GuestUse, len(c.byID))
	for id, config := range c.byID {
		if !config.readAt.IsZero() {
			c.uses[id] = config.use
		}
		if config.err != nil {
			c.outdated[id] = true
		}
	}
	return c.uses, c.outdated
}

// lastingError returns an error if the configuration of one of the guests was never read, although that was tried twice.
func (c *guestConfigs) lastingError(guests []pve.Guest) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, g := range guests {
		if config := c.byID[g.ID()]; config.readAt.IsZero() && config.errs > 1 {
			err = cmp.Or(err, config.err)
		}
	}
	return err
}
