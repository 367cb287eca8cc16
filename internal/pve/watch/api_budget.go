package watch

import (
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// needsInterval is the time in which the needs of all HA guests are read again. The API does not show that a configuration has changed.
	needsInterval = 150 * time.Second
	// needsPerInterval limits these reads in the whole cluster, so a cluster with more HA guests needs longer.
	needsPerInterval = 40
)

// A refreshBudget spreads the repeated reads of HA guests over time. The nodes take turns, and each gets one read for each of its guests.
// It gets several at once, so that they share a connection. It is safe for concurrent use.
type refreshBudget struct {
	mu     sync.Mutex
	nodes  map[string]*nodeShare
	turn   string        // the node whose turn it is
	left   int           // the reads that it has not got in this turn
	credit time.Duration // that has passed, and was not yet spent on reads
}

type nodeShare struct {
	guests  int // under HA
	granted int // reads that it may make
}

// period returns the time in which each guest is read once, and the number of guests. b.mu must be locked.
func (b *refreshBudget) period() (period time.Duration, guests int) {
	for _, share := range b.nodes {
		guests += share.guests
	}
	return max(needsInterval, time.Duration(guests)*needsInterval/needsPerInterval), guests
}

// addRound grants the reads of one round. online has the names of the online nodes; the others get no more turns.
func (b *refreshBudget) addRound(online map[string]bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for name := range b.nodes {
		if !online[name] {
			delete(b.nodes, name)
		}
	}
	period, guests := b.period()
	if guests == 0 {
		return
	}

	b.credit += roundInterval
	for {
		if b.left == 0 || b.nodes[b.turn] == nil {
			b.turn = b.nodeAfter(b.turn)
			b.left = b.nodes[b.turn].guests
		}

		reads := min(b.left, configsPerRound)
		cost := time.Duration(reads) * period / time.Duration(guests)
		if cost > b.credit {
			return
		}

		share := b.nodes[b.turn]
		share.granted = min(share.granted+reads, share.guests) // a node that hangs saves up no more than one turn
		b.left -= reads
		b.credit -= cost
	}
}

// nodeAfter returns the next node by name, or the first. b.mu must be locked, and b.nodes must not be empty.
func (b *refreshBudget) nodeAfter(last string) string {
	names := slices.Sorted(maps.Keys(b.nodes))
	next := slices.IndexFunc(names, func(name string) bool { return name > last })
	return names[max(0, next)]
}

// granted notes the number of HA guests of a node. It returns how many of them the node may read again, and the time between two turns.
func (b *refreshBudget) granted(node string, guests int) (reads int, period time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.nodes[node] == nil {
		b.nodes[node] = &nodeShare{}
	}
	b.nodes[node].guests = guests

	period, _ = b.period()
	return b.nodes[node].granted, period
}

// spend takes reads from those that a node was granted.
func (b *refreshBudget) spend(node string, reads int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if share := b.nodes[node]; share != nil {
		share.granted = max(0, share.granted-reads)
	}
}
