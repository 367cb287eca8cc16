package relay

import (
	"context"
	"fmt"
	"time"
)

// After a restart of the pager, each alert that still fires has a new start.
const (
	// refiresIn is the time after the restart in which such an alert fires again. It is longer than `for` of most rules.
	refiresIn = 20 * time.Minute
	// peersBootIn is the time by which the other pagers can start later after an outage.
	peersBootIn = time.Minute
)

// firesAfterRestart returns whether the receiver got the start of an alert before the restart of this relay, and no end since.
func (e *evidence) firesAfterRestart(a Alert, state receiverState) bool {
	started := e.relay.startedAt
	return a.hasEnd() && state.isOpen() && state.start.Before(started) && a.StartsAt.Before(started.Add(refiresIn))
}

// isSameFault returns whether such an alert is about the fault of the message at a time. Without evidence, the result is false.
func (e *evidence) isSameFault(ctx context.Context, a Alert, sentAt time.Time) bool {
	ago := int(e.now.Sub(sentAt).Seconds())
	// The pager on a node that has gone since the message may have sent an end.
	const sameNodes = `group(present_over_time(up{job="proxmox"}[30s]))
		unless on () (up{job="proxmox"} == 0 unless min_over_time(up{job="proxmox"}[1m] offset %ds) == 0)`
	query := fmt.Sprintf(sameNodes, max(ago-int(lastScrapes.Seconds()), 1))
	switch cluster := a.Labels["cluster"]; {
	case a.isAboutOutage():
		query += fmt.Sprintf(` unless on () max_over_time(quorate:cluster_quorate{cluster=%q}[%ds]) == 1`, cluster, max(ago, 1))
	case a.isAboutLostNode():
		query += fmt.Sprintf(` and on () quorate:node_offline:since{cluster=%q, node=%q} <= %d`, cluster, a.Labels["node"], sentAt.Unix())
	}
	same, err := e.query(ctx, query, e.now)
	return err == nil && len(same) > 0
}

// waitsForPeers returns whether an alert is probably known, and the pagers that can confirm it may still boot.
func (e *evidence) waitsForPeers(a Alert, state receiverState) bool {
	return !a.isUrgent() && e.firesAfterRestart(a, state) && e.now.Sub(e.relay.startedAt) < peersBootIn
}
