package history

import (
	"slices"

	"github.com/quorate/quorate/internal/pager"
)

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
