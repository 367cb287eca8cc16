package audit

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
)

// checkQDevice adds a finding if the server of the quorum device (corosync-qnetd) runs on a node or in a guest of this cluster.
func (r *Report) checkQDevice(ctx context.Context, set nodes.Set, inventory nodes.Inventory, s cluster.State) {
	if s.Votes == nil || !s.Votes.QDevice {
		return
	}
	server := inventory.QDevice.Or(nil)["QNetd host"] // HOST:PORT; an IPv6 address has no brackets, so cut at the last colon
	host := server[:max(strings.LastIndexByte(server, ':'), 0)]
	if host == "" {
		r.notRead("where the quorum device runs: corosync-qdevice on %s reports no server", inventory.SourceNode)
		return
	}
	shell := nodes.WithTimeout(set.Shell(inventory.SourceNode), time.Minute)
	switch node, guest, err := nodes.Locate(ctx, shell, host, inventory.Nodes, s.Guests); {
	case err != nil:
		r.notRead("where the quorum device %s runs: %v", host, err)
	case guest != nil:
		r.add(QDeviceInsideCluster, "", "the quorum device %s runs in %s on %s", host, guest, node)
	case node != "":
		r.add(QDeviceInsideCluster, "", "the quorum device %s runs on the node %s", host, node)
	}
}
