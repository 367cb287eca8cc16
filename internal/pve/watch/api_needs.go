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
	// needsInterval is the time in which the needs of all HA guests of a node are read again, one after the other. The API does not show
	// that a configuration has changed.
	needsInterval = 150 * time.Second
	// needsPerInterval limits these reads on one node, so a node with more guests needs longer. Each costs Proxmox VE about 2 ms.
	needsPerInterval = 20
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

// next returns which of the HA guests of a node are read in a round: those that are unread or may have changed, and the oldest if
// mayRefresh is set. A round ends at its first failure, so the guests that were tried last come last.
func (h *haNeeds) next(guests []pve.Guest, now time.Time, mayRefresh bool) (due []pve.Guest, refreshes bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	slices.SortStableFunc(guests, func(a, b pve.Guest) int { return h.byID[a.ID()].triedAt.Compare(h.byID[b.ID()].triedAt) })

	for _, g := range guests {
		last := h.byID[g.ID()]
		age := now.Sub(last.triedAt)
		task := h.lastTask[g.VMID].UPID

		switch {
		case len(due) == configsPerRound:
			return due, refreshes
		case last.validTo.IsZero():
			if age >= configRetry {
				due = append(due, g)
			}
		case task != "" && task != last.task:
			due = append(due, g)
		case mayRefresh && !refreshes:
			due = append(due, g)
			refreshes = true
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
		result.validTo = validTo
		result.ifLostTo = validTo
	case result.task == last.task: // after a second failure in a row, this time is zero too
		result.needs = last.needs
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
	if len(guests) == 0 {
		return
	}

	pause := needsInterval / time.Duration(min(len(guests), needsPerInterval))
	refreshAt := n.needsRefreshedAt.Add(pause)
	due, refreshes := c.failover.needs.next(guests, now, !now.Before(refreshAt))
	if refreshes { // the wait for this round does not delay the next refresh
		n.needsRefreshedAt = later(refreshAt, now.Add(-roundInterval))
	}

	validTo := now.Add(needsRetention + time.Duration(len(guests))*pause)
	for _, g := range due {
		err := c.failover.needs.read(ctx, c.api, g, now, validTo)
		n.needsLog.Report(err)
		if err != nil {
			return // the node may hang
		}
	}
}
