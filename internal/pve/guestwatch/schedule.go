package guestwatch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// All exporters of a cluster together send requestsPerStep in each budgetStep.
	requestsPerStep = 3
	budgetStep      = 15 * time.Second
	// historyShare is the part of that which package nodefacts needs for the load of one node.
	historyShare = 0.05
	// A cluster with at most smallCluster guests can save up the requests of a minute, so its first round ends sooner.
	smallCluster = 100
	maxSaved     = 4 * requestsPerStep
	// maxDebt is what an exporter on a node may borrow for a suspicion, because its own share can be one request in minutes.
	maxDebt = 5

	// grantLifetime is how long after a scrape a request can begin. The lock of its VM is from that scrape.
	grantLifetime = 10 * time.Second

	// agentStartTime is the uptime before which no agent is asked.
	agentStartTime = 2 * time.Minute
	// confirmInterval is the time between two requests to a VM that has given a witness, or is frozen.
	confirmInterval = 2 * time.Minute
	// idleInterval is the time between two requests to a VM whose counters stand still.
	idleInterval = 6 * time.Minute

	pressureInterval = 5 * time.Minute
	// serverInterval is that of the version of qemu-server, for which pveproxy loads the cache of apt.
	serverInterval    = 24 * time.Hour
	oldServerInterval = 6 * time.Hour
)

// A request is one that is due.
type request struct {
	kind  requestKind
	node  string
	guest pve.Guest
	log   *backupLog
	// lateness is the time since the last such request, in units of its interval. So if the budget is short, all rounds get slower alike.
	lateness float64
	isUrgent bool // a suspicion waits for it
}

type requestKind int

const (
	forServer requestKind = iota
	forFileSystems
	forAgentState
	forLog
	forPressures
)

// latenessOfFirst is that of a request that was never sent.
const latenessOfFirst = 2

func lateness(last, now time.Time, interval time.Duration) float64 {
	if last.IsZero() {
		return latenessOfFirst
	}
	return float64(now.Sub(last).Abs()) / float64(interval)
}

// hasRepair reports whether a version of qemu-server skips what another client has left unread, and repeats a thaw that has failed.
func hasRepair(version string) bool {
	numbers := make([]int, 3)
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &numbers[0], &numbers[1], &numbers[2]) // a number that is missing is 0
	return slices.Compare(numbers, []int{9, 2, 22}) >= 0
}

// A budget has the number of requests that may be sent. Each one that is sent takes 1, so it can be negative.
type budget struct {
	left     float64
	filledAt time.Time
}

func (b *budget) fill(r Reading, now time.Time) {
	perStep := max(requestsPerStep-historyShare*float64(r.ClusterNodes), 1)
	if !r.IsAlone {
		perStep *= (float64(len(r.Guests))/float64(max(r.ClusterGuests, 1)) + 1/float64(max(r.ClusterNodes, 1))) / 2
	}
	limit := float64(requestsPerStep)
	if r.ClusterGuests <= smallCluster {
		limit = maxSaved
	}

	added := limit
	if !b.filledAt.IsZero() {
		added = min(perStep*float64(now.Sub(b.filledAt).Abs())/float64(budgetStep), maxSaved)
	}
	b.left = min(b.left+added, max(limit+0.99, added)) // the rest below one request is kept
	b.filledAt = now
}

// grant replaces the requests that the nodes may send by the most important ones for which the budget suffices.
func (w *Watch) grant(r Reading, now time.Time) {
	w.budget.fill(r, now)
	for _, n := range w.nodes {
		n.isBehind = n.granted != nil && !n.hasSent
		n.granted = nil
		n.hasSent = false
	}

	due := w.dueRequests(r, now)
	slices.SortStableFunc(due, func(a, b request) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(b.lateness, a.lateness))
	})

	left := w.budget.left
	hasGranted := false
	for _, one := range due {
		n := w.nodes[one.node]
		mayBorrow := one.isUrgent && !r.IsAlone && left > -maxDebt
		if left < 1 && !mayBorrow || n.isBehind && n.granted != nil {
			continue
		}

		n.granted = append(n.granted, one)
		n.grantedAt = now
		hasGranted = true
		if !n.isBehind { // a node that sends nothing must not take the turns of the others
			left--
		}
	}
	if hasGranted {
		w.wake()
	}
}

// rank puts the version first, because the other requests to its node wait for it.
func rank(r request) int {
	switch {
	case r.isUrgent:
		return 2
	case r.kind == forServer:
		return 1
	}
	return 0
}

func (w *Watch) dueRequests(r Reading, now time.Time) (due []request) {
	hasVMs := map[string]bool{}
	for _, g := range r.Guests {
		v := w.guests[g.VMID].VM
		n, isOnline := r.Nodes[g.Node]
		if v == nil || !isOnline || n.IsSilent {
			continue
		}

		hasVMs[g.Node] = true
		if w.mayAsk(g) == "" && isFree(g) && v.Uptime >= agentStartTime {
			if one := v.nextRequest(g, n, now); one.lateness >= 1 {
				due = append(due, one)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(hasVMs)) {
		n := w.nodes[name]
		for _, log := range n.dueLogs(now) {
			due = append(due, request{kind: forLog, node: name, log: log, lateness: lateness(log.triedAt, now, logInterval) + latenessOfFirst})
		}
		for _, one := range []request{w.serverRequest(name, now), n.pressureRequest(name, now)} {
			if one.lateness >= 1 {
				due = append(due, one)
			}
		}
	}
	return due
}

func (w *Watch) serverRequest(name string, now time.Time) request {
	n := w.nodes[name]
	one := request{kind: forServer, node: name}
	switch {
	case w.mode == On, w.mode == Off:
	case !n.serverFailedAt.IsZero():
		one.lateness = lateness(n.serverFailedAt, now, firstRetry)
	case hasRepair(n.QEMUServer):
		one.lateness = lateness(n.QEMUServerAt, now, serverInterval)
	default:
		one.lateness = lateness(n.QEMUServerAt, now, oldServerInterval)
	}
	return one
}

func (n *node) pressureRequest(name string, now time.Time) request {
	interval := pressureInterval
	if n.lacksPressures {
		interval = oldServerInterval
	}
	return request{kind: forPressures, node: name, lateness: lateness(n.pressuresAt, now, interval)}
}

// nextRequest returns the request to the agent of a VM. It is due if its lateness is at least 1.
func (v *vm) nextRequest(g Guest, n Node, now time.Time) request {
	one := request{kind: forFileSystems, node: g.Node, guest: g.Guest}
	ofListing := lateness(v.Listing.triedAt, now, v.Listing.interval())

	var ofSuspicion float64
	interval, isUrgent := v.suspicion()
	if interval > 0 {
		ofSuspicion = float64(v.Uptime-v.askedAt) / float64(interval)
	}
	if ofListing < 1 && ofSuspicion < 1 {
		return one
	}

	one.isUrgent = isUrgent && ofSuspicion >= 1
	one.lateness = max(ofListing, min(ofSuspicion, latenessOfFirst))
	switch isFreezeDue := v.isFreezeDue(g, n, now); {
	case isFreezeDue && ofSuspicion < 1:
		one.lateness = 0
	case isFreezeDue, ofListing < 1 && v.Listing.failure == pve.NotSeenRefused:
		one.kind = forAgentState
	}
	return one
}

// suspicion returns the time between two requests to an agent for the sake of a suspicion, or 0 if there is none.
func (v *vm) suspicion() (interval time.Duration, isUrgent bool) {
	isNew := func(c counter) bool { return c.standsStill(v.Uptime) && v.askedAt < c.MovedAt+suspicionDelay }

	switch {
	case v.Stuck == pve.StuckFrozen:
		return confirmInterval, false
	case v.Stuck == pve.StuckHanging:
		return idleInterval, false
	case v.FrozenSince > 0:
		return freezeDelay, true
	case v.Thaw.FoundAt > 0:
		return reportDelay, true
	case !v.HasAnswered:
		return 0, false
	case v.silentSince > 0 && v.Traffic.standsStill(v.Uptime):
		return confirmInterval, true
	case isNew(v.Traffic) && (v.isBusy || !v.Traffic.isOftenStill(v.Uptime)), isNew(v.Writes) && !v.Writes.isOftenStill(v.Uptime):
		return reportDelay, true
	case v.Traffic.standsStill(v.Uptime):
		return idleInterval, false
	}
	return 0, false
}
