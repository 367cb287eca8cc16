package relay

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/quorate/quorate/collector"
)

// EventSubject is that of the alerts about something that has happened. They end after some time, and that solves nothing.
const EventSubject = "boot"

// bootLasts is longer than the alert about a boot fires.
const bootLasts = 2 * time.Hour

// A bootMessage is the message about one boot to one receiver.
type bootMessage struct{ receiver, node, boot string }

func bootMessageOf(t receiver, a Alert) bootMessage {
	return bootMessage{receiver: t.path, node: a.Labels["node"], boot: a.Labels["boot"]}
}

// isOldEvent returns whether an alert is the end of an event, or a boot that the receiver knows. Alertmanager forgets what it has
// sent when it restarts, and when Prometheus is off for some minutes. If Prometheus does not answer, a boot is sent again.
func (e *evidence) isOldEvent(ctx context.Context, t receiver, a Alert) bool {
	switch {
	case a.Labels["subject"] != EventSubject:
		return false
	case a.Status != "firing":
		return true
	case a.Labels["boot"] == "":
		return false
	}
	m := bootMessageOf(t, a)
	e.relay.mu.Lock()
	_, sent := e.relay.boots[m]
	e.relay.mu.Unlock()
	if sent {
		return true
	}
	const record = `present_over_time(quorate_pager_boot_sent_timestamp_seconds{to=%q, node=%q, boot=%q}[%ds])`
	records, err := e.query(ctx, fmt.Sprintf(record, m.receiver, m.node, m.boot, int(bootLasts.Seconds())), e.now)
	return err == nil && len(records) > 0
}

// noteBoot notes that a receiver has got an alert, if that is about a boot. The caller holds r.mu.
func (r *Relay) noteBoot(t receiver, a Alert) {
	if a.Labels["subject"] != EventSubject || a.Labels["boot"] == "" {
		return
	}
	r.boots[bootMessageOf(t, a)] = r.Now()
}

// sentBoots returns the recent messages about boots. The caller holds r.mu.
func (r *Relay) sentBoots() (all []collector.PagerMessage) {
	maps.DeleteFunc(r.boots, func(_ bootMessage, at time.Time) bool { return r.Now().Sub(at) > bootLasts })
	for m, at := range r.boots {
		all = append(all, collector.PagerMessage{At: at, Boot: &collector.SentBoot{To: m.receiver, Node: m.node, Number: m.boot}})
	}
	return all
}
