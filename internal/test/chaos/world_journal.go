package chaos

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/test/journalsim"
)

// The journals follow the world and change nothing in it. So a panic is a power loss with another record, and a kill for lack of
// memory is a crash with a line of the kernel. They have random numbers of their own.

// The ends of a boot, as the label reason has them.
const (
	byShutdown = "orderly"
	byWatchdog = "ha_watchdog"
	byPanic    = "panic"
	byHardware = "hardware_error"
	byPower    = "unknown"
)

// warningTime is the time without quorum after which watchdog-mux announces the reset.
const warningTime = watchdogTime - 10*time.Second

// A nodeJournal is the journal of a node, and the truth about what is in it.
type nodeJournal struct {
	journalsim.Journal
	changes     int
	boots       int  // of the node, at the start of the current boot
	open        bool // the node has not gone off since then
	end         string
	warned      bool
	neverPanics bool // each crash looks like a power loss
	history     []*bootTruth
	nearMisses  []*incident
	kills       []guestKill

	updatesStopped bool // watchdog-mux has logged that it no longer updates the device
}

// A guestKill is the kill of a guest for lack of memory.
type guestKill struct {
	id string
	at time.Duration
}

// An incident is something that needs one message.
type incident struct {
	at      time.Duration
	seenFor time.Duration // Prometheus could scrape it, without interruption
	seen    bool
	waited  time.Duration // since it was seen, and the pager runs
	told    bool
	toldIn  sending
	covered bool // the alert about an earlier one was sent, and may still fire
}

// A bootTruth is a boot during the sequence.
type bootTruth struct {
	incident
	number string
	reason string // "" if the node has no journal of the boot before
}

func (b *bootTruth) unexpected() bool { return b.reason != "" && b.reason != byShutdown }

// A guestJournal is the truth about the kills of a guest.
type guestJournal struct {
	alwaysKilled bool // a test asks that each crash is a kill
	neverKilled  bool // a test asks that no crash is a kill
	crashesSeen  int
	killedAt     time.Duration // the last time; 0 if never
	killedOn     *node
}

// withNearMisses adds near misses at the times of some faults, so that the views are looked at no more often.
func withNearMisses(p plan) plan {
	r := newRandom(p.seed, "near misses")
	var events []event
	for _, e := range p.events {
		events = append(events, e)
		if r.IntN(8) == 0 && !actionNamed(e.action).work && p.shape.ha {
			e.action = "near-miss"
			events = append(events, e)
		}
	}
	p.events = events
	return p
}

// nearMiss is an HA daemon that has hung for 55 s.
func (w *world) nearMiss(e event) {
	if n := w.pickNode(e, func(n *node) bool { return n.lrmLock && n.journal != nil && n.journal.open && !n.journal.warned }); n != nil {
		w.log(n, "watchdog-mux", "client (PID 7) watchdog is about to expire")
		w.withdrawWarning(n)
	}
}

func (w *world) withdrawWarning(n *node) {
	w.note("the watchdog of %s nearly expires", n.name)
	w.log(n, "watchdog-mux", "client (PID 7) watchdog was updated before expiring")
	n.journal.warned = false
	n.journal.nearMisses = append(n.journal.nearMisses, &incident{at: w.now})
}

func (w *world) log(n *node, program, message string) {
	n.journal.Log(w.clock(w.now), program, message)
	n.journal.changes++
}

func (w *world) stepJournals(seed uint64) {
	for _, n := range w.nodes {
		if n.journal == nil {
			w.newJournal(n, seed)
		}
		j := n.journal
		if j.open && j.boots != n.boots {
			w.endJournal(n, seed)
		}
		if !j.open && n.on {
			w.beginJournal(n)
		}
		switch late := n.lrmLock && w.now-n.quorateAt > warningTime; {
		case j.open && late && !j.warned:
			w.log(n, "pmxcfs", "[status] notice: node lost quorum")
			w.log(n, "watchdog-mux", "client (PID 7) watchdog is about to expire")
			j.warned = true
		case j.open && !late && j.warned:
			w.withdrawWarning(n)
		}
	}
	for _, g := range where(w.guests, func(g *guest) bool { return g.crashes > g.crashesSeen }) {
		g.crashesSeen = g.crashes
		killed := g.alwaysKilled || newRandom(seed, fmt.Sprint("kill ", g.vmid, g.crashes)).IntN(2) == 0
		if killed && !g.neverKilled && g.node.on {
			w.note("the kernel has killed %s for lack of memory", g.id())
			g.node.journal.Kill(w.clock(w.now), g.id())
			g.node.journal.changes++
			g.node.journal.kills = append(g.node.journal.kills, guestKill{id: g.id(), at: w.now})
			g.killedAt = w.now
			g.killedOn = g.node
		}
	}
}

// newJournal gives a node of the first cluster a boot of long ago that ended in a power loss. A later node boots for the first time.
func (w *world) newJournal(n *node, seed uint64) {
	n.journal = &nodeJournal{boots: n.boots, open: true}
	n.journal.Volatile = newRandom(seed, "journal of "+n.name).IntN(8) == 0
	if n.bootedAt == longAgo {
		n.journal.Boot(w.clock(2 * longAgo))
		n.journal.Boot(w.clock(longAgo))
		return
	}
	n.journal.open = false
}

func (w *world) endJournal(n *node, seed uint64) {
	j := n.journal
	r := newRandom(seed, fmt.Sprint("end of ", n.name, n.boots))
	switch {
	case n.planned && !n.forcedOff:
		j.end = byShutdown
		j.Shutdown(w.clock(w.now))
	case j.updatesStopped:
		j.end = byWatchdog
	case j.warned: // a power loss in the last 10 s before the reset looks the same
		j.end = byWatchdog
		if r.IntN(2) == 0 { // the last line is often lost
			w.log(n, "watchdog-mux", "client (PID 7) watchdog expired - disable watchdog updates")
		}
	case j.neverPanics:
		j.end = byPower
	default:
		j.end = oneOf(r, byPower, byPower, byPower, byPanic, byHardware)
	}
	j.open = false
	j.warned = false
	j.updatesStopped = false
}

func (w *world) beginJournal(n *node) {
	j := n.journal
	at := w.clock(n.bootedAt)
	j.Boot(at)
	switch j.end {
	case byPanic:
		j.Pstore(at, "Panic#1 Part1\n<0>[5.1] Kernel panic - not syncing: Fatal exception\n")
	case byHardware:
		j.Log(at, "kernel", "BERT: Error records from previous boot:")
		j.Log(at, "kernel", "[Hardware Error]: event severity: fatal")
	}
	b := &bootTruth{incident: incident{at: n.bootedAt}, number: j.Number()}
	if !j.Volatile {
		b.reason = j.end
	}
	if b.unexpected() {
		w.note("the journal of %s shows the reason %s", n.name, b.reason)
	}
	j.history = append(j.history, b)
	j.boots = n.boots
	j.open = true
	j.changes++
}
