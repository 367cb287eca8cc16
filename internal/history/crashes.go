package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// A crash is a reboot of a node for which no orderly shutdown is known. Its span lasts from the last scrape with the old boot ID until the
// first scrape with the new one.
type crash struct {
	span
	began      time.Time // the first scrape with the old boot ID
	booted     time.Time // the time of the boot after the crash
	byWatchdog bool
}

// findCrashes returns the crashes of all nodes. It finds a crash only if Prometheus has the boot IDs from before and after it.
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
			// The boot time comes from the clock of the node, which can be wrong. So limit it to the first scrape with the new boot ID.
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

// lastAnswer returns the time until which a node reported the boot ID id, but at most limit. The limit is needed because Prometheus can
// repeat an old ID after its own restart.
func (b *builder) lastAnswer(node span, id float64, limit time.Time) (last time.Time) {
	for _, s := range b.bootIDs {
		if sameNode(s, node) && s.value == id && s.from.Before(limit) && s.to.After(last) {
			last = s.to
		}
	}
	return earlier(last, limit)
}

// resetAtStartOf returns the crash with which an outage began, if that crash was a watchdog reset after a loss of quorum. Such a node keeps
// answering until the reset, so Prometheus first sees its outage at the reset.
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

// quorumLossBeforeReset returns the loss of quorum that led to a watchdog reset. It finds one only if the node answered until its watchdog
// was due, because only then is the node's last scrape the time of the reset. A node that stopped answering at the loss can have run for
// another minute.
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

// addUnseenCrashes adds events for the crashes that belong to no known outage. That happens if the node was back before the cluster missed
// it, or if no pager ran while it was off.
func (b *builder) addUnseenCrashes(crashes []crash) error {
	for _, c := range crashes {
		around := span{from: c.from.Add(-b.step), to: c.to.Add(b.step)}
		isReported := slices.ContainsFunc(b.outages, func(o span) bool { return sameNode(o, c.span) && o.overlaps(around) })
		if isReported || startsDuring(b.switchedOff, c.span, 0) {
			continue
		}

		// If there is no data for a long time before the boot, the time of the crash is unknown. The event then starts at the boot, and
		// says that it may have happened earlier.
		_, wasDue := b.quorumLossBeforeReset(c)
		isLate := !wasDue && c.booted.Sub(c.from) > detectionDelay
		off, err := b.sinceLastScrape(c)
		if err != nil {
			return err
		}
		if isLate {
			off.from = c.booted
		}
		b.addCrash(c, off)
		b.lastEvent().maybeEarlier = isLate
	}
	return nil
}

// sinceLastScrape returns the time in which a node was off after a crash. If Prometheus was reset too, it repeats the old
// boot ID for two steps, so the node can seem to answer until its boot. The crash then begins at the first missing scrape.
func (b *builder) sinceLastScrape(c crash) (span, error) {
	off := c.span
	if c.from.Before(c.booted) {
		return off, nil
	}

	expr := fmt.Sprintf(`max(timestamp(quorate_boot_id{cluster=%q, node=%q}))`, c.label("cluster"), c.label("node"))
	found, err := b.vector(b.ctx, expr, c.booted)
	if err != nil || len(found) == 0 {
		return off, err
	}

	missed := time.Unix(int64(found[0].Value), 0).Add(scrapeInterval)
	if off.startsNear(missed, skewSteps*scrapeInterval) {
		off.from = earlier(off.from, missed)
	}
	return off, nil
}

// addCrash adds the event and the outage for the time off, in which a node was down after a crash.
func (b *builder) addCrash(c crash, off span) {
	text := "%s was off until its next boot"
	if c.byWatchdog {
		text = "%s was reset by the HA watchdog"
	}
	b.add("node", off, text, off.label("node"))
	b.lastEvent().IsCrash = true
	b.outages = append(b.outages, off)

	// Choose the time at which to read the status of the guests later: the last one at which the node was in the cluster. A later time
	// would not do, because without quorum the exporters do not report which guests are under HA.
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
	lastStatus  time.Time // the time at which to read which guests ran on the node
	neverJoined bool      // the node never had quorum between its boot and the crash, so it ran no guests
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
