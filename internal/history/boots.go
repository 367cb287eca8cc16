package history

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A bootKey identifies a boot.
type bootKey struct {
	cluster, node string
	number        float64 // the boot ID
}

// addBoots adds an event for each boot of a node, with its reason. That includes boots so fast that the cluster did not miss the node.
func (b *builder) addBoots() error {
	read := func(metric string) ([]span, error) {
		return b.queryEach(b.whileRunning("max by (cluster, node, reason, before, journal) (" + metric + " unless on (cluster, job, instance) (up == 0))"))
	}
	times, err := read(metricname.BootTimestamp)
	if err != nil {
		return err
	}
	b.bootIDs, err = read(metricname.BootID)
	if err != nil {
		return err
	}

	b.bootTimes = map[bootKey]time.Time{}
	reported := map[bootKey]int{} // index in b.events
	for _, s := range b.bootIDs {
		at := bootTime(s, times)
		why := bootreason.SummaryOf(s.label("reason"), s.label("before"), s.label("journal"))
		if at.Before(b.from) || !why.Valid() {
			continue
		}

		e := Event{
			Start:       at,
			Kind:        "boot",
			Cluster:     s.label("cluster"),
			Text:        why.BootOf(s.label("node")),
			node:        s.label("node"),
			independent: true,
		}

		// One boot appears several times in b.bootIDs: once for each pager, and again if its reason changes. It gets only one event.
		key := bootKey{e.Cluster, e.node, s.value}
		i, known := reported[key]
		switch {
		case !known:
			i = len(b.events)
			reported[key] = i
			b.events = append(b.events, e)
		case why.Journal == bootreason.JournalRead:
			// Replace the event, because the exporter may have reported the first reason before it could read the journal.
			b.events[i] = e
		}
		b.bootTimes[key] = b.events[i].Start
	}
	return nil
}

// bootTime returns the boot time that a node reported together with a boot ID, or the zero time. It takes the last value, because the
// reported time changes when the clock of the node is set.
func bootTime(bootID span, times []span) (at time.Time) {
	for _, t := range times {
		if t.pager == bootID.pager && t.labels.Equal(bootID.labels) && t.overlaps(bootID) {
			at = time.Unix(int64(t.value), 0)
		}
	}
	return at
}

// addIncidents adds events for HA watchdogs that nearly expired, and for guests that the kernel killed for lack of memory.
func (b *builder) addIncidents() error {
	nearMisses, err := b.readTimestamps("max by (cluster, node) (" + metricname.WatchdogNearMissTimestamp + ")")
	if err != nil {
		return err
	}
	for _, s := range nearMisses {
		b.addInstant("boot", s, "the HA watchdog of "+s.label("node")+" nearly expired")
	}

	kills, err := b.readTimestamps("max by (cluster, node, id) (" + metricname.GuestOOMKillTimestamp + ")")
	if err != nil {
		return err
	}
	for _, s := range kills {
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}
		b.addInstant("guest", s, "the kernel of "+s.label("node")+" killed "+name+" for lack of memory")
	}
	return nil
}

// readTimestamps reads a timestamp metric from all pagers, and returns a span that starts at each distinct value in the period. Values up
// to 2 s apart count as one, because an adjustment of the node's clock shifts them.
func (b *builder) readTimestamps(expr string) ([]span, error) {
	runs, err := b.queryEach(expr)
	if err != nil {
		return nil, err
	}

	var all []span
	for _, s := range runs {
		s.from = time.Unix(int64(s.value), 0)
		known := slices.ContainsFunc(all, func(o span) bool { return o.startsNear(s.from, 2*time.Second) && o.labels.Equal(s.labels) })
		if !known && !s.from.Before(b.from) {
			all = append(all, s)
		}
	}
	return all, nil
}

// addInstant adds an event without duration at the start of s. It is never shown as an effect of a lost node.
func (b *builder) addInstant(kind string, s span, text string) {
	b.events = append(b.events, Event{Start: s.from, Kind: kind, Cluster: s.label("cluster"), Text: text, node: s.label("node"), independent: true})
}
