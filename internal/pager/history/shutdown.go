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

		return slices.ContainsFunc(b.switchedOff, func(s span) bool {
			end := e.Start
			switch {
			case e.Lasts:
				end = b.to
			case e.End != nil:
				end = *e.End
			}
			limit := s.to.Add(together)
			ended := !end.After(limit) && (!e.Lasts || s.to.After(b.to))
			return (e.Cluster == "" || e.Cluster == s.label("cluster")) && !e.Start.Before(s.from.Add(-b.step)) && ended && e.Start.Before(s.to)
		})
	})
}
