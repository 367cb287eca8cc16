package history

import (
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// A crash is the end of a boot without a known shutdown. Its span lasts from the last answer of that boot until the first one of the next.
type crash struct {
	span
	began      time.Time // the first answer of the boot that has ended
	booted     time.Time // the start of the next boot
	byWatchdog bool
}

// findCrashes returns the crashes of all nodes, for which Prometheus has seen both boots.
func (b *builder) findCrashes() (all []crash) {
	var nodes []span
	for _, s := range b.bootIDs {
		if !slices.ContainsFunc(nodes, func(n span) bool { return sameNode(n, s) }) {
			nodes = append(nodes, span{labels: model.Metric{"cluster": s.labels["cluster"], "node": s.labels["node"]}})
		}
	}

	for _, node := range nodes {
		boots := b.bootsOf(node)
		for i := 1; i < len(boots); i++ {
			old, next := boots[i-1], boots[i]
			// The boot time comes from the clock of the node, which can be wrong. It cannot be later than the first scrape.
			key := bootKey{node.label("cluster"), node.label("node"), next.id}
			booted := earlier(b.bootTimes[key], next.first)
			if next.reason == bootreason.Orderly || !booted.After(old.first) {
				continue
			}

			c := crash{span: node, began: old.first, booted: booted, byWatchdog: next.reason == bootreason.Watchdog}
			c.from = b.lastAnswer(node, old.id, booted)
			c.to = next.first
			all = append(all, c)
		}
	}
	return all
}

// lastAnswer returns the end of the last time before a limit in which a node reported a boot ID. After its own restart, Prometheus
// repeats an old ID.
func (b *builder) lastAnswer(node span, id float64, limit time.Time) (last time.Time) {
	for _, s := range b.bootIDs {
		if sameNode(s, node) && s.value == id && s.from.Before(limit) && s.to.After(last) {
			last = s.to
		}
	}
	return earlier(last, limit)
}

// resetAtStartOf returns the reset with which an outage began, if its node had answered without quorum until then.
func (b *builder) resetAtStartOf(l loss, crashes []crash) (crash, bool) {
	for _, c := range crashes {
		if !sameNode(c.span, l.span) || !l.seen.startsNear(c.from, skewSteps*b.step) {
			continue
		}
		if q, found := b.quorumLossBeforeReset(c); found && startsDuring([]span{q}, l.span, scrapeInterval) {
			return c, true
		}
	}
	return crash{}, false
}

// quorumLossBeforeReset returns the loss of quorum after which a node answered until its watchdog was due. Its last answer then has the time
// of the reset. A node that fell silent with the loss can have run for another minute.
func (b *builder) quorumLossBeforeReset(c crash) (span, bool) {
	const earliest, latest = 45 * time.Second, 2 * time.Minute // the watchdog expires after 60 s
	for _, q := range b.quorumLosses {
		ranOn := c.from.Sub(q.from)
		if c.byWatchdog && q.label("cluster") == c.label("cluster") && ranOn >= earliest && ranOn <= latest {
			return q, true
		}
	}
	return span{}, false
}

// addUnseenCrashes reports the crashes that are part of no outage: the node was back at once, or the last pager was off with it.
func (b *builder) addUnseenCrashes(crashes []crash) {
	for _, c := range crashes {
		around := span{from: c.from.Add(-b.step), to: c.to.Add(b.step)}
		isReported := slices.ContainsFunc(b.outages, func(o span) bool { return sameNode(o, c.span) && o.overlaps(around) })
		if isReported || startsDuring(b.switchedOff, c.span, 0) {
			continue
		}

		// The node can have run for any part of a long time without data.
		_, wasDue := b.quorumLossBeforeReset(c)
		isLate := !wasDue && c.booted.Sub(c.from) > detectionDelay
		off := c.span
		if isLate {
			off.from = c.booted
		}
		b.addCrash(c, off)
		b.lastEvent().maybeEarlier = isLate
	}
}

// addCrash reports the time in which a node was off after a crash.
func (b *builder) addCrash(c crash, off span) {
	text := "%s was off until its next boot"
	if c.byWatchdog {
		text = "%s was reset by the HA watchdog"
	}
	b.add("node", off, text, off.label("node"))
	b.outages = append(b.outages, off)

	// Without quorum, the exporters do not report which guests are under HA.
	o := crashOutage{span: off, lastStatus: c.from.Add(-b.step)}
	if online := b.lastOnline(c.span); !online.IsZero() {
		o.lastStatus = online
		o.neverJoined = online.Before(c.began.Add(-detectionDelay))
	}
	b.crashOutages = append(b.crashOutages, o)
}

// A crashOutage is an outage that began with a crash, so its node was off from its start.
type crashOutage struct {
	span
	lastStatus  time.Time // of the guests of the node
	neverJoined bool      // the boot that has ended had no quorum, so it ran no guests
}

// crashOf returns the crash with which an outage began.
func (b *builder) crashOf(outage span) (crashOutage, bool) {
	for _, o := range b.crashOutages {
		if sameNode(o.span, outage) && o.from.Equal(outage.from) {
			return o, true
		}
	}
	return crashOutage{}, false
}
