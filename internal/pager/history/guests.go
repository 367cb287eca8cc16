package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// fastestFailover is the least time from the loss of a node, as Prometheus sees it, until HA gives its guests another node.
const fastestFailover = 45 * time.Second

// A place is the node of a guest during a span.
type place struct {
	span
	node string
}

// A stay has the places of a guest, in order.
type stay []place

// at returns the node of the guest at a time, or the last one before it.
func (s stay) at(t time.Time) string {
	node := ""
	for _, p := range s {
		if node == "" || !p.from.After(t) {
			node = p.node
		}
	}
	return node
}

// movedAway reports whether the guest was on another node before HA could have moved it in an outage, or already when
// Prometheus first saw the outage.
func (s stay) movedAway(outage span, seen time.Time) bool {
	var last place
	for _, p := range s {
		early := p.from.Before(outage.from.Add(fastestFailover)) || p.from.Before(seen)
		if early && p.from.After(last.from) {
			last = p
		}
	}
	return last.node != "" && last.node != outage.label("node")
}

// leftBefore reports whether the guest was already on another node when an outage began. An exporter can still list it on its old
// node for one scrape, whereas a guest that was lost stays there until HA moves it.
func (s stay) leftBefore(outage span) bool {
	node := outage.label("node")
	has := func(p place, t time.Time) bool {
		notEnded := p.lasts || p.to.After(t)
		return !p.from.After(t) && notEnded
	}
	arrived := slices.ContainsFunc(s, func(p place) bool { return p.node != node && has(p, outage.from.Add(scrapeInterval)) })
	stayed := slices.ContainsFunc(s, func(p place) bool { return p.node == node && has(p, outage.from.Add(fastestFailover)) })
	return arrived && !stayed
}

// An absence is a time in which a guest did not run.
type absence struct {
	span
	id, name, before, after string // nodes before and after it
	ha                      bool
	moved                   time.Time // when it got another node, zero if it did not
	ranAgain                bool      // on that node
}

func compareVMIDs(a, b absence) int {
	first, _ := pve.ParseGuestID(a.id)
	second, _ := pve.ParseGuestID(b.id)
	return cmp.Compare(first.VMID, second.VMID)
}

// guests reports the guests of each cluster by itself, because clusters can have the same VMIDs and names of nodes.
func (b *builder) guests() error {
	scraped, err := b.readNodes(`group by (cluster) (up{job="proxmox"})`)
	if err != nil {
		return err
	}
	clusters := map[string]bool{}
	for _, s := range scraped {
		clusters[s.label("cluster")] = true
	}

	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		b.cluster = name
		if err := b.guestsOfCluster(); err != nil {
			return err
		}
	}
	return nil
}

// guestsOfCluster reports guests that did not run, as effects of the outage of their node where there was one, and guests that moved.
func (b *builder) guestsOfCluster() error {
	var outages []span
	for _, o := range b.outages {
		// A node that only a minority has missed, and that has not booted, can have been in the cluster all the time.
		unaffected := !b.clusterMissed(o) && b.powerDuring(o) == keptRunning
		if o.label("cluster") == b.cluster && !unaffected {
			outages = append(outages, o)
		}
	}

	facts, err := b.readGuests(b.ctx, outages, b.readLost)
	if err != nil {
		return err
	}

	stays, names, off := facts.stays, facts.names, slices.Clone(facts.off)
	var all []absence
	for i, node := range outages {
		mayBeOff := b.powerDuring(node) != keptRunning
		var lost []absence
		for _, g := range facts.lost[i] {
			id := g.id
			if b.step < fastestFailover && stays[id].leftBefore(node) { // with longer steps, a failover looks the same
				continue
			}
			if b.unseenBetween(node.from.Add(-b.step), node.from) && stays[id].movedAway(node, b.seenFrom(node.from)) {
				continue // Prometheus has not seen how it moved
			}

			a := absence{span: node, id: id, name: names[id], before: node.label("node"), after: node.label("node"), ha: g.ha}
			for _, p := range stays[id] {
				if p.node != a.before && p.from.After(a.from) && p.from.Before(a.to) {
					a.after, a.to, a.lasts = p.node, p.from, false
					a.moved = p.from
				}
			}
			if a.moved.IsZero() && mayBeOff {
				a.span = b.untilQuorum(a.span)
			}

			// For some minutes, Proxmox VE reports the guests of a lost node as running.
			var unrelated []span
			for _, s := range off {
				if !facts.continues(a, s) {
					unrelated = append(unrelated, s)
					continue
				}
				if mayBeOff {
					s, err = b.untilNextStatus(s, &facts)
					if err != nil {
						return err
					}
				}
				if s.to.After(a.to) {
					a.to, a.lasts = s.to, s.lasts
				}
			}
			off = unrelated

			if !a.moved.IsZero() {
				a.after = stays[id].at(a.to) // HA tries a further node if the start fails
				a.ranAgain = facts.ranAfter(id, a.to, b.step)
			}
			lost = append(lost, a)
		}
		b.lost(node, lost)
		all = append(all, lost...)
	}

	for i, s := range off {
		off[i], err = b.untilNextStatus(s, &facts)
		if err != nil {
			return err
		}
	}
	told := slices.Clone(all)
	silent, err := b.readNodes(`group by (cluster, node) (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0))`)
	if err != nil {
		return err
	}
	for _, s := range bridged(off, facts.stayedOff) {
		id := s.label("id")
		a := absence{span: s, id: id, name: names[id], before: stays[id].at(s.from.Add(-b.step))}
		all = append(all, a)
		if b.stopped(a, &facts, silent) {
			told = append(told, a)
		}
	}

	if err := b.otherAbsences(told); err != nil {
		return err
	}
	b.moves(stays, names, all)
	return nil
}

// stayedOff reports whether only the status of a guest was missing between two times in which it was off. After a longer pause, it is a
// new guest with the same ID.
func (f *guestFacts) stayedOff(pause span) bool {
	return pause.length() <= longestUnknown && !f.lastRun(pause.label("id"), pause.to).After(pause.from)
}

// stopped reports a guest that did not run while its node did, unless that was on purpose. silent are the times in which the
// exporter of a node did not answer, so that its tasks are unknown.
func (b *builder) stopped(a absence, facts *guestFacts, silent []span) (reported bool) {
	ran := facts.lastRun(a.id, a.from)
	const repeated = 30 * time.Second // for which a short restart of Prometheus repeats the last status
	byTask := slices.ContainsFunc(facts.stops[a.id], func(at time.Time) bool {
		return at.After(ran.Add(-together-repeated)) && at.Before(a.from.Add(together))
	})
	short := !a.lasts && a.to.Sub(a.from) < together
	moved := facts.stays[a.id].at(a.to) != a.before
	locked := during(facts.locks[a.id], a.span, b.step) // by a backup, or a migration with a restart
	// Prometheus repeats the last status while it does not run, so a task of that time seems to be too early.
	byTask = byTask || slices.ContainsFunc(facts.stops[a.id], func(at time.Time) bool { return b.unseenBetween(at, a.from) || b.unseenBetween(at, ran) })
	switch {
	case ran.IsZero(), a.before == "": // the guest never ran, or its node is unknown
		return false
	case byTask, during(b.switchedOff, a.span, together):
		return false
	case short && locked, short && moved:
		return false
	}

	// The node may have been gone before its task was scraped, and a reboot of the guest is a task that does not count as a stop.
	nodeWentOff := slices.ContainsFunc(slices.Concat(b.outages, silent), func(o span) bool {
		return o.label("node") == a.before && during([]span{o}, a.span, 2*together)
	})
	text := "%s on %s did not run, and no task had stopped it"
	switch {
	case b.mayHaveRunApart(a.before, a.span):
		text = "%s on %s was off or unreachable"
	case short, locked, nodeWentOff, during(b.withoutQuorum, a.span, b.step), a.from.Sub(ran) > together:
		text = "%s on %s did not run"
	}

	b.add("guest", a.span, text, a.name, a.before)
	b.events[len(b.events)-1].node = a.before
	b.events[len(b.events)-1].late = a.from.Sub(ran) > together
	return true
}

// otherAbsences reports the guests that were off for the rules, and that have no event yet: those that did not start after a stop
// on purpose, or that lost their node while they moved.
func (b *builder) otherAbsences(told []absence) error {
	halted := `label_replace(ALERTS{alertname=~"VMStoppedByError|VMPausedAfterMigration"}, "id", "qemu/$1", "vmid", "(.+)")`
	off, err := b.read(`group by (cluster, id) (quorate:guest_off` + b.allGuests() + ` unless on (cluster, id) ` + halted + `)`)
	if err != nil {
		return err
	}

	for _, s := range off {
		known := slices.ContainsFunc(told, func(a absence) bool { return a.id == s.label("id") && a.overlaps(s) })
		isShort := !s.lasts && s.length() < time.Minute
		if known || isShort || during(b.switchedOff, s, together) {
			continue
		}

		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		node, err := b.nodeOfOffGuest(s)
		if err != nil {
			return err
		}

		if b.mayHaveRunApart(node, s) {
			b.add("guest", s, "%s on %s was off or unreachable", name, node)
		} else {
			b.add("guest", s, "%s did not run", name)
		}
		b.events[len(b.events)-1].alone = true
	}
	return nil
}

// nodeOfOffGuest returns the node that the rule quorate:guest_off names at the start of a span.
func (b *builder) nodeOfOffGuest(s span) (string, error) {
	found, err := b.vector(b.ctx, fmt.Sprintf(`quorate:guest_off{cluster=%q, id=%q}`, s.label("cluster"), s.label("id")), s.from)
	if err != nil {
		return "", err
	}
	if len(found) == 0 {
		return "", nil
	}
	return string(found[0].Metric["node"]), nil
}

// halted reports VMs that QEMU did not run, although they had a process.
func (b *builder) halted() error {
	halted, err := b.readFault(fault{selector: metricname.QEMUVMHalted + `{status!~"paused|suspended"}`, value: 1, by: "cluster, vmid, status"})
	if err != nil {
		return err
	}
	for _, s := range halted {
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		b.add("guest", s, "QEMU had stopped %s with the status %s", name, s.label("status"))
		b.events[len(b.events)-1].alone = true
	}

	paused, err := b.read(`group by (cluster, vmid) (ALERTS{alertname="VMPausedAfterMigration"})`)
	if err != nil {
		return err
	}
	for _, s := range paused {
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		b.add("guest", s, "%s stayed paused after its migration", name)
		b.events[len(b.events)-1].alone = true
	}
	return nil
}

// lost reports the guests that went down with their node.
func (b *builder) lost(node span, guests []absence) {
	var back, off, inHA, failed []absence
	restarted := map[string][]absence{} // by their new node
	for _, a := range guests {
		switch {
		case a.ha && a.ranAgain && !a.lasts && a.to.Sub(a.moved) <= together:
			restarted[a.after] = append(restarted[a.after], a)
		case a.ha && !a.moved.IsZero():
			failed = append(failed, a)
		case a.ha:
			inHA = append(inHA, a)
		case a.lasts && !node.lasts:
			off = append(off, a)
		default:
			back = append(back, a)
		}
	}

	report := func(group []absence, kind, text string) {
		if len(group) == 0 {
			return
		}
		longest := slices.MaxFunc(group, func(a, b absence) int { return a.to.Compare(b.to) })
		var names []string
		for _, a := range slices.SortedFunc(slices.Values(group), compareVMIDs) {
			names = append(names, a.name)
		}
		b.add(kind, longest.span, text, strings.Join(names, ", "))
	}

	state := "guests off"
	switch b.powerDuring(node) {
	case keptRunning:
		state = "guests on the node, which kept running"
	case powerUnknown:
		state = "guests off or unreachable"
	}
	report(back, "guest", state+": %s (not under HA)")
	report(off, "guest", "guests still off: %s (not under HA)")
	report(inHA, "ha", state+": %s (under HA)")
	report(failed, "ha", "guests off: %s (HA moved them, but they did not start in time)")
	for _, to := range slices.Sorted(maps.Keys(restarted)) {
		report(restarted[to], "ha", "HA restarted %s on "+to)
	}
}

// moves reports migrations of guests that ran before and after them.
func (b *builder) moves(stays map[string]stay, names map[string]string, stopped []absence) {
	type way struct{ from, to string }
	moved := map[way][]place{}
	for _, id := range slices.Sorted(maps.Keys(stays)) {
		s := stays[id]
		slices.SortFunc(s, func(a, b place) int { return a.from.Compare(b.from) })
		for i := 1; i < len(s); i++ {
			if s[i].node != s[i-1].node && !slices.ContainsFunc(stopped, func(a absence) bool { return a.id == id && a.from.Before(s[i].from) && !a.to.Before(s[i].from) }) {
				w := way{s[i-1].node, s[i].node}
				moved[w] = append(moved[w], s[i])
			}
		}
	}

	byNodes := func(a, b way) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) }
	for _, w := range slices.SortedFunc(maps.Keys(moved), byNodes) {
		places := moved[w]
		slices.SortStableFunc(places, func(a, b place) int { return a.from.Compare(b.from) })
		for len(places) > 0 {
			// Guests that move one after the other are one event.
			n := 1
			for n < len(places) && places[n].from.Sub(places[n-1].from) < 2*together {
				n++
			}

			var guests []string
			for _, p := range places[:n] {
				if name := names[p.label("id")]; !slices.Contains(guests, name) {
					guests = append(guests, name)
				}
			}
			end := places[n-1].from
			b.events = append(b.events, Event{Start: places[0].from, End: &end, Kind: "migration", Cluster: places[0].label("cluster"),
				Text: fmt.Sprintf("%s moved from %s to %s", strings.Join(guests, ", "), w.from, w.to)})
			places = places[n:]
		}
	}
}
