package silences

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// endAcknowledgements ends each one that could hide another fault than the one that a person has seen. Prometheus repeats the end of
// an alert for 15 minutes, so Alertmanager then sends that end.
func (k *Keeper) endAcknowledgements(ctx context.Context, s *stack, now time.Time, alerts []prom.Alert, current []prom.Silence) {
	checkedAt := map[string]time.Time{}
	for _, silence := range current {
		ack, is := AsAcknowledgement(silence)
		if !is || ack.Labels()["cluster"] != s.cluster {
			continue
		}

		since, wasChecked := k.checkedAt[ack.IDs[0]]
		if !wasChecked {
			since = ack.Begins
		}
		reason, err := k.reasonToEnd(ctx, s, ack, since, now, alerts)
		if err == nil && reason == "" {
			checkedAt[ack.IDs[0]] = now
			continue
		}
		checkedAt[ack.IDs[0]] = since

		if err != nil {
			// After a start of the exporter, Prometheus may be starting too.
			if now.Sub(later(since, k.startedAt.Add(k.clockOffset))) < maxBlindTime {
				k.cfg.Log.Debug("an acknowledgement is not checked", "id", ack.ID(), "err", err)
				continue
			}
			reason = "Prometheus does not say whether its fault lasts: " + err.Error()
		}
		if err := s.EndSilence(ctx, silence); err != nil {
			k.cfg.Log.Warn("cannot end an acknowledgement; trying again", "id", ack.ID(), "err", err)
			continue
		}
		k.cfg.Log.Info("ended an acknowledgement", "id", ack.ID(), "of", ack.Summary, "reason", reason)
	}
	k.checkedAt = checkedAt
}

// reasonToEnd returns "" if the fault has lasted since a time, and is not worse. That Alertmanager lacks the alert proves nothing, because
// it does so after its own restart, and after that of Prometheus.
func (k *Keeper) reasonToEnd(ctx context.Context, s *stack, ack Acknowledgement, since, now time.Time, alerts []prom.Alert) (string, error) {
	past, err := s.readPast(ctx, ack.Labels(), since, now, k.cfg.Interval)
	if err != nil {
		return "", err
	}
	switch {
	case slices.ContainsFunc(past, func(m moment) bool { return m.isBlind }):
		return "Prometheus has had no data of the cluster, so the fault can be a new one", nil
	case slices.ContainsFunc(past, func(m moment) bool { return !m.isActive }):
		return "its fault has ended", nil
	}

	i := slices.IndexFunc(alerts, func(a prom.Alert) bool { return ack.Selects(a.Labels) })
	if i < 0 {
		return "", nil
	}
	if isWorse, err := s.isWorse(ctx, ack, alerts[i], k.cfg.Interval); !isWorse {
		return "", err
	}
	return "its fault has changed or spread", nil
}

// durations matches those in a summary, such as "6d 23h 5m 3s".
var durations = lazyregexp.New(`( ?\b[\d.]+(d|h|m|s|ms)\b)+`)

// isWorse reports whether an alert says more than when it was acknowledged. A fault of a higher severity, or of another object, has other
// labels. But some alerts stand for many objects, and some summaries change, as from "expires soon" to "has expired".
func (s *stack) isWorse(ctx context.Context, ack Acknowledgement, a prom.Alert, interval time.Duration) (bool, error) {
	if durations.ReplaceAllString(summaryOf(a), "") != durations.ReplaceAllString(ack.Summary, "") {
		return true, nil
	}

	objects := objectsOf(a.Labels)
	if objects == "" {
		return false, nil
	}
	recent := fmt.Sprintf("(%s)[2m:%dms]", objects, interval.Milliseconds())
	added, err := s.Query(ctx, fmt.Sprintf("last_over_time(%[1]s) unless last_over_time(%[1]s @ %[2]d)", recent, ack.Begins.Unix()), time.Time{})
	return len(added) > 0, err
}

// objectsOf returns a query with a series for each guest, node or other object that an alert stands for, or "" if its labels name that.
func objectsOf(labels map[string]string) string {
	const affected = `group by (id) (quorate_guest_affected_info{%s})`
	switch labels["alertname"] {
	case "ClusterQuorumLost":
		return `max by (node) (corosync_member_up) == 0 or max by (id) (pve_up{id=~"node/.+"}) == 0`
	case "CorosyncLinkDown":
		return fmt.Sprintf(`group by (instance, peer) (quorate_alert_value{alert="CorosyncLinkDown", link=%q})`, labels["link"])
	case "CephOSDFlapping":
		return fmt.Sprintf(`group by (ceph_daemon) (quorate_osd_flapping{osd_host=%q} > 0)`, labels["node"])
	case "CephPGsInactive":
		return fmt.Sprintf(affected, `cause=~"pgs_inactive|too_few_osds"`)
	case "CephPoolFull":
		return fmt.Sprintf(affected, `cause="osd_full"`)
	case "CephNodeCutOff":
		return fmt.Sprintf(affected, fmt.Sprintf(`effect="monitors", node=%q`, labels["node"]))
	case "GuestStorageLost":
		return `group by (id) (quorate_alert_value{alert="GuestStorageLost"})`
	case "GuestNotBackedUp":
		return `group by (id) (quorate_guest_not_backed_up_info)`
	case "StorageUnavailable":
		return fmt.Sprintf(`group by (node) (quorate_alert_value{alert="StorageUnavailable", storage=%q} > 0)`, labels["storage"])
	case "QuorateSourceDown":
		return fmt.Sprintf(`group by (instance, node) (quorate_source_node_failed{source=%[1]q} or quorate_source_up{source=%[1]q} == 0)`, labels["source"])
	}
	return ""
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
