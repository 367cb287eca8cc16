package history

import (
	"slices"

	"github.com/quorate/quorate/internal/pager"
)

// withoutShutdownEffects returns the events without those that are part of a `quorate shutdown`: they began and ended with it. What
// is still missing after the start stays, and so do failed tasks and other alerts.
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
