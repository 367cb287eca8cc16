package history

import (
	"fmt"
	"slices"
	"time"
)

// restartLoopPause is the longest pause between two restarts of a guest that are shown as one event.
const restartLoopPause = 10 * time.Minute

// restartsQuery returns when a guest was last restarted after it had ended by itself, as in a crash. "By itself" means that no task had
// stopped it. The exporters take this from the task log.
const restartsQuery = `max by (cluster, node, id) (
	quorate_guest_restart_timestamp_seconds * on (cluster, instance) group_left (node) group by (cluster, instance, node) (quorate:instance_node)
)`

// addHARestarts adds events for guests that HA started again on the same node. Such a restart takes seconds, so often no scrape shows the
// guest as off.
func (b *builder) addHARestarts() error {
	starts, err := b.readTimestamps(restartsQuery)
	if err != nil {
		return err
	}
	slices.SortStableFunc(starts, func(x, y span) int { return x.from.Compare(y.from) })
	for i := range starts {
		starts[i].to = starts[i].from
	}

	for _, s := range bridgePauses(starts, func(pause span) bool { return pause.length() <= restartLoopPause }) {
		underHA, err := b.wasUnderHA(s)
		if err != nil {
			return err
		}
		if !underHA {
			continue
		}
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return err
		}

		text := "HA restarted %s on %s after it had ended without a task"
		if s.length() > 0 {
			text = "HA restarted %s on %s several times after it had ended without a task"
		}
		b.add("ha", s, text, name, s.label("node"))
		b.lastEvent().independent = true
	}
	return nil
}

// wasUnderHA reports whether the guest of a span had the requested HA state "started" around the start of the span.
func (b *builder) wasUnderHA(s span) (bool, error) {
	expr := fmt.Sprintf(`max_over_time(pve_ha_requested_state{cluster=%q, id=%q, state="started"}[5m]) == 1`, s.label("cluster"), s.label("id"))
	found, err := b.vector(b.ctx, expr, earlier(s.from.Add(time.Minute), b.to))
	if err != nil {
		return false, err
	}
	return len(found) > 0, nil
}
