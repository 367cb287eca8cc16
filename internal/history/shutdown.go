package history

import (
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
)

// addShutdowns adds one event for each `quorate shutdown`, from its start until all guests ran again.
func (b *builder) addShutdowns() error {
	parts, err := b.read(`max by (cluster) (quorate_shutdown_timestamp_seconds{state="off"})`)
	if err != nil {
		return err
	}

	// The metric has no data while the pagers are off, so one shutdown has several parts. The value is the start of the shutdown. If the
	// cluster is switched off again before its start has ended, the value changes, but the outage is still the same.
	var shutdowns []span
	for _, part := range parts {
		began := time.Unix(int64(part.value), 0)
		i := slices.IndexFunc(shutdowns, func(s span) bool { return !began.After(s.to) && s.labels.Equal(part.labels) })
		if i < 0 {
			part.from = began
			shutdowns = append(shutdowns, part)
			continue
		}
		shutdowns[i].to = part.to
		shutdowns[i].lasts = part.lasts
	}

	for _, s := range shutdowns {
		b.add("shutdown", s, "the cluster was switched off by `quorate shutdown`, until all guests ran again")

		off := span{labels: model.Metric{"cluster": s.labels["cluster"]}, from: s.from, to: s.to}
		if s.lasts {
			off.to = b.to.Add(b.step)
		}
		b.switchedOff = append(b.switchedOff, off)
	}
	return nil
}

// withoutShutdownEffects returns the events without those that began and ended within a `quorate shutdown`, and without the alerts that
// announce the shutdown. Faults that outlast the shutdown stay, and so do failed tasks, migrations and alerts that were sent.
func (b *builder) withoutShutdownEffects() []Event {
	return slices.DeleteFunc(b.events, func(e Event) bool {
		if e.alert == pager.ShutdownAlert || e.alert == pager.StartedAlert {
			return len(b.switchedOff) > 0
		}
		if slices.Contains([]string{"shutdown", "task", "migration"}, e.Kind) || e.sent {
			return false
		}

		return slices.ContainsFunc(b.switchedOff, func(shutdown span) bool { return b.isWithinShutdown(e, shutdown) })
	})
}

// isWithinShutdown reports whether an event began during a `quorate shutdown` of its cluster, and did not outlast the shutdown.
func (b *builder) isWithinShutdown(e Event, shutdown span) bool {
	if e.Cluster != "" && e.Cluster != shutdown.label("cluster") {
		return false
	}
	if e.Start.Before(shutdown.from.Add(-b.step)) || !e.Start.Before(shutdown.to) {
		return false
	}

	switch {
	case e.Lasts:
		return shutdown.to.After(b.to) // the shutdown is not over either
	case e.End != nil:
		return !e.End.After(shutdown.to.Add(detectionDelay))
	}
	return true // the event has no duration
}
