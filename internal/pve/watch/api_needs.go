package watch

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// needsRetention is how long needs count beyond their refresh, if nothing reads them. They decide whether the guests of a lost node start.
	needsRetention = 20 * time.Minute
)

// haNeeds has the needs of the HA guests. Unlike guestConfigs, they include the pending changes, which a start applies. It is safe for
// concurrent use.
type haNeeds struct {
	mu       sync.Mutex
	byID     map[pve.GuestID]haGuest
	lastTask map[int]NodeTask // the last task of each guest that has ended, by VMID
}

type haGuest struct {
	needs   pve.GuestNeeds
	readAt  time.Time // of needs
	triedAt time.Time
	validTo time.Time // zero if the last read has failed
	task    string    // the UPID of the guest's last task at triedAt
	// ifLostTo replaces validTo while the guest's node is offline. A node that fails is still listed as online for some seconds, so a
	// refresh often fails just before the needs are used.
	ifLostTo time.Time
}

// follow takes the guests and the tasks of the cluster. A task can have changed its guest, as the move of a disk does.
func (h *haNeeds) follow(guests []pve.Guest, tasks []NodeTask) {
	exists := make(map[pve.GuestID]bool, len(guests))
	for _, g := range guests {
		exists[g.ID()] = true
	}

	lastTask := map[int]NodeTask{}
	for _, t := range tasks {
		if vmid, err := strconv.Atoi(t.ID); err == nil && t.End.After(lastTask[vmid].End) {
			lastTask[vmid] = t
		}
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastTask = lastTask
	maps.DeleteFunc(h.byID, func(id pve.GuestID, _ haGuest) bool { return !exists[id] })
}

// next returns which of the HA guests of a node are read in a round: those that are unread or may have changed, and then the oldest, up to
// the number of refreshes that the node was granted. A round ends at its first failure, so the guests that were tried last come last.
func (h *haNeeds) next(guests []pve.Guest, now time.Time, granted int) (due []pve.Guest, refreshes int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	slices.SortStableFunc(guests, func(a, b pve.Guest) int { return h.byID[a.ID()].triedAt.Compare(h.byID[b.ID()].triedAt) })

	for _, g := range guests {
		last := h.byID[g.ID()]
		task := h.lastTask[g.VMID].UPID

		switch {
		case len(due) == configsPerRound:
			return due, refreshes
		case last.validTo.IsZero():
			if now.Sub(last.triedAt) >= configRetry {
				due = append(due, g)
			}
		case task != "" && task != last.task:
			due = append(due, g)
		case refreshes < granted:
			due = append(due, g)
			refreshes++
		case last.validTo.Sub(now) < needsRetention/2: // it has missed its turn: its node was offline, or many guests were added to HA
			due = append(due, g)
		}
	}
	return due, refreshes
}

// read reads the needs of a guest. They count until validTo.
func (h *haNeeds) read(ctx context.Context, api pve.API, g pve.Guest, now, validTo time.Time) error {
	h.mu.Lock()
	last := h.byID[g.ID()]
	result := haGuest{triedAt: now, task: h.lastTask[g.VMID].UPID}
	h.mu.Unlock()

	needs, err := pve.ReadNeeds(ctx, timedAPI{api}, g)
	switch {
	case err == nil:
		result.needs = needs
		result.readAt = now
		result.validTo = validTo
		result.ifLostTo = validTo
	case result.task == last.task: // after a second failure in a row, this time is zero too
		result.needs = last.needs
		result.readAt = last.readAt
		result.ifLostTo = last.validTo
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.byID[g.ID()] = result
	return err
}

// recent returns the needs of those of the guests for which they still count, by VMID.
func (h *haNeeds) recent(guests []pve.Guest, nodes map[string]NodeView, now time.Time) map[int]pve.GuestNeeds {
	h.mu.Lock()
	defer h.mu.Unlock()

	all := make(map[int]pve.GuestNeeds, len(h.byID))
	for _, g := range guests {
		last := h.byID[g.ID()]
		validTo := last.validTo
		if !nodes[g.Node].isOnline {
			validTo = last.ifLostTo
		}
		if now.Before(validTo) {
			all[g.VMID] = last.needs
		}
	}
	return all
}

// oldestRead returns when the oldest needs of an HA guest in config were read, or the zero time if it has none.
func (h *haNeeds) oldestRead(guests []pve.Guest, config pve.FailoverConfig) (oldest time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()

	for _, g := range guests {
		if _, hasNeeds := config.Guests[g.VMID]; !hasNeeds {
			continue
		}
		_, isUnderHA := config.Resources[g.SID()]
		if readAt := h.byID[g.ID()].readAt; isUnderHA && (oldest.IsZero() || readAt.Before(oldest)) {
			oldest = readAt
		}
	}
	return oldest
}

// readNeeds reads the needs of the node's HA guests that are due.
func (n *nodeWatch) readNeeds(ctx context.Context) {
	c := n.cluster
	now := c.now()
	config, _, _ := c.failover.config.get(now) // it is empty after an error

	var guests []pve.Guest
	n.mu.Lock()
	for _, g := range n.guests {
		if _, isUnderHA := config.Resources[g.SID()]; isUnderHA {
			guests = append(guests, g)
		}
	}
	n.mu.Unlock()

	granted, period := c.failover.budget.granted(n.name, len(guests))
	due, refreshes := c.failover.needs.next(guests, now, granted)
	validTo := now.Add(period + needsRetention)
	for _, g := range due {
		err := c.failover.needs.read(ctx, c.api, g, now, validTo)
		n.needsLog.Report(err)
		if err != nil {
			return // the node may hang; it keeps its refreshes for the other guests
		}
	}
	c.failover.budget.spend(n.name, refreshes)
}
