package history

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// A power says whether a node was off during its outage, or kept running outside of the cluster.
type power int

const (
	wasOff power = iota
	keptRunning
	powerUnknown
)

// A seenBoot is the time in which a node reported one boot ID, by the clock of Prometheus.
type seenBoot struct {
	id          float64
	first, last time.Time
	reason      bootreason.Code
}

// bootsOf returns the boots of the node of a span, oldest first.
func (b *builder) bootsOf(node span) (all []seenBoot) {
	for _, s := range b.bootIDs {
		if !sameNode(s, node) {
			continue
		}
		i := slices.IndexFunc(all, func(o seenBoot) bool { return o.id == s.value })
		if i < 0 {
			i = len(all)
			all = append(all, seenBoot{id: s.value, first: s.from})
		}
		if s.to.After(all[i].last) {
			all[i].last = s.to
		}
		// The reason is unknown until the exporter can read the journal.
		if reason := bootreason.Code(s.label("reason")); reason != bootreason.Unknown {
			all[i].reason = reason
		}
	}
	return all
}

// powerDuring returns whether a node was off during an outage. It compares the boot ID that the node had when it was last in the cluster
// with its boot ID at the end of the outage. It does not use the boot time, because the node's clock can differ from that of Prometheus.
func (b *builder) powerDuring(outage span) power {
	if _, crashed := b.crashOf(outage); crashed {
		return wasOff
	}

	// Find the boot with which the node was last in the cluster, and the boot after it.
	boots := b.bootsOf(outage)
	online := b.lastOnline(outage)
	next := 0
	for next < len(boots) && boots[next].first.Before(online) {
		next++
	}
	if next == 0 {
		return powerUnknown
	}
	old := boots[next-1]

	// Check for a new boot ID first: after a restart of Prometheus, the old ID can be a repeated value.
	hasRebooted := next < len(boots) && boots[next].first.Sub(outage.to) <= detectionDelay+b.step
	if hasRebooted {
		return b.powerBetween(old, boots[next], outage)
	}

	oldIDOutlastsOutage := !old.last.Before(outage.to) && old.last.Sub(outage.from) > skewSteps*b.step
	if oldIDOutlastsOutage {
		return keptRunning
	}
	return powerUnknown
}

// powerBetween returns whether a node that has rebooted was off during an outage. old is the boot with which the node was last in the
// cluster, and next is the following one.
func (b *builder) powerBetween(old, next seenBoot, outage span) power {
	lostAgain := slices.ContainsFunc(b.outages, func(o span) bool {
		return sameNode(o, outage) && o.from.After(outage.from) && o.from.Before(next.first)
	})
	switch {
	case next.first.Before(outage.from), outage.from.Sub(old.last) > detectionDelay+b.step, lostAgain:
		return powerUnknown // the reboot can have been before or after this outage
	case next.reason == bootreason.Watchdog, b.ranAfterLoss(outage):
		return powerUnknown // the node kept running for a part of the outage
	}
	return wasOff
}

// lastOnline returns the last step before an outage at which its node was in the cluster. It is zero if there was none.
func (b *builder) lastOnline(outage span) (last time.Time) {
	for _, s := range b.online {
		if sameNode(s, outage) && s.from.Before(outage.from) {
			last = earlier(s.to, outage.from).Add(-b.step)
		}
	}
	return last
}

// ranAfterLoss reports whether a node still answered, without a new boot, after the cluster had lost it.
func (b *builder) ranAfterLoss(outage span) bool {
	return slices.ContainsFunc(b.bootIDs, func(s span) bool {
		return sameNode(s, outage) && s.from.Before(outage.from) && s.to.Sub(outage.from) > skewSteps*b.step
	})
}

// mayHaveRunIsolated reports whether a node was out of the cluster at the start of a span, and is not known to have been off. Its guests
// may then have kept running, although Proxmox VE had no status for them.
func (b *builder) mayHaveRunIsolated(node string, s span) bool {
	return slices.ContainsFunc(b.outages, func(o span) bool {
		return o.label("node") == node && startsDuring([]span{o}, s, 0) && b.powerDuring(o) != wasOff
	})
}
