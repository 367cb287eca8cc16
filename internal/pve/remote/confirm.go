package remote

import (
	"context"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// statusLifetime is how long an answer to /cluster/status can be confirmed. So long, the addresses of the nodes and the version of
	// corosync.conf can be old. It is above checkInterval, so that with one URL the checks renew the answer.
	statusLifetime = 70 * time.Second
	// confirmTimeout leaves enough of viewTimeout for /cluster/status.
	confirmTimeout = time.Second
)

// A knownStatus is the last answer to /cluster/status at a URL, if it can be confirmed.
type knownStatus struct {
	members pve.Members
	at      time.Time // zero if there is none
}

// readOrConfirm fills in a view. It reads /cluster/status, unless cheaper requests show that the last answer still holds.
// That request goes through pvedaemon, and pveproxy then closes the connection, so it costs about four times as much.
func (c *Cluster) readOrConfirm(ctx context.Context, v *View) error {
	e := c.endpoints[v.index]
	c.mu.Lock()
	known := e.status
	isUsable := time.Since(known.at) < statusLifetime && known.at.After(c.failedAt)
	c.mu.Unlock()

	if isUsable && c.confirm(ctx, v, known.members) {
		return nil
	}
	return c.readStatus(ctx, v)
}

// readStatus fills in a view from /cluster/status. An answer without quorum is not kept, because it does not show which nodes are online.
// Neither is that of a slow node, whose confirmation would time out.
func (c *Cluster) readStatus(ctx context.Context, v *View) error {
	began := time.Now()
	err := v.read(ctx)

	var known knownStatus
	if err == nil && v.Quorate && time.Since(began) < headStart {
		known = knownStatus{members: v.Members, at: began}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.endpoints[v.index].status = known
	return err
}

// confirm takes over members, if the same node answers, it has quorum, and the same nodes are online and offline. After an error it
// returns false, and /cluster/status decides.
func (c *Cluster) confirm(ctx context.Context, v *View, members pve.Members) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()

	ha, err := pve.ReadHACurrent(ctx, v.Client)
	if err != nil {
		return false
	}
	node, isQuorate := ha.Quorum()
	if node != "" && node != members.Node {
		c.noteShared(v.index)
	}
	if node != members.Node || !isQuorate {
		return false
	}

	online, err := pve.ReadOnlineNodes(ctx, v.Client)
	if err != nil || !maps.Equal(online, members.OnlineNodes()) {
		return false
	}

	v.Members = members
	v.Quorate = true
	v.ha = ha
	return true
}

// isConfirmed reports whether the view was made without /cluster/status. It does not show then that the node's pvedaemon works.
func (v View) isConfirmed() bool { return v.ha != nil }
