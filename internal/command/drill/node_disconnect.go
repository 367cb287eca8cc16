package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

const carriesTraffic cluster.Code = "CarriesTraffic"

// acceptForwarding is the value of --accept for a node that forwards packets only for its guests.
const acceptForwarding = "forwarding"

// transitSettings matches the configuration lines that turn on STP for a bridge, or the routing protocols IS-IS and OpenFabric.
// Examples are "bridge-stp on" and "router openfabric 1". The packets of these protocols are not IP. A node with such a line may
// forward traffic between other nodes.
const transitSettings = `^[[:space:]]*((bridge|mstpctl)[-_]stp[[:space:]]+(on|yes|1)|router[[:space:]]+(openfabric|isis))|^[^#]*stp_enable=true`

// transitReasons refuses WayDisconnect if other nodes may reach each other through this node. The drill's firewall rules would drop the
// forwarded traffic, but not the packets of STP and IS-IS. The other nodes would then see a working path, and not switch to another one.
// With static routes, they have no other path.
func transitReasons(ctx context.Context, c *operation.Cluster, node string, accept []string) operation.Reasons {
	setting, settingErr := firstMatch(ctx, c, node, transitSettings, "/etc/network/interfaces", "/etc/network/interfaces.d", "/etc/frr/frr.conf")
	forwards, forwardsErr := firstMatch(ctx, c, node, "^1$", "--include=forwarding", "/proc/sys/net/ipv4/conf", "/proc/sys/net/ipv6/conf")

	switch err := cmp.Or(settingErr, forwardsErr); {
	case err != nil:
		return operation.Because(carriesTraffic, "it is unknown whether other nodes reach each other through %s: %v", node, err)
	case setting != "":
		return operation.Because(carriesTraffic,
			"%s has the network setting %q, so other nodes may reach each other through it, and the drill would cut them off too; use another --way",
			node, setting)
	case forwards != "":
		return operation.UnlessAccepted(accept, acceptForwarding, carriesTraffic,
			"%s forwards IP packets, so other nodes may reach each other through it, and the drill would cut them off too; "+
				"use another --way, unless it forwards only for its guests", node)
	}
	return nil
}

// firstMatch returns the first line of the files on a node that matches a pattern, or "". Files that do not exist are skipped.
func firstMatch(ctx context.Context, c *operation.Cluster, node, pattern string, files ...string) (string, error) {
	out, err := nodes.Run(ctx, c.Nodes.Shell(node), nodes.Query(append([]string{"grep", "-RhsE", pattern}, files...)...))
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok && failed.Stderr == "" {
		// grep exits with 1 if no line matches, and with 2 if a file does not exist.
		if failed.Code == 1 || failed.Code == 2 {
			err = nil
		}
	}
	line, _, _ := strings.Cut(strings.TrimSpace(out), "\n")
	return line, err
}

// readBootID returns a value that changes when the node boots.
func (d *nodeDrill) readBootID(ctx context.Context) (string, error) {
	out, err := nodes.Run(ctx, nodes.WithTimeout(d.c.Nodes.Shell(d.Node), bootIDLimit), nodes.BootID())
	return strings.TrimSpace(out), err
}

// checkWatchdog checks that the watchdog has reset a node that was cut off, if HA has started the node's guests on other nodes. HA
// does not verify that reset, and without it the guests could run twice. So a missing reset fails the drill. An unchanged boot ID
// shows that there was no reset.
func (d *nodeDrill) checkWatchdog(ctx context.Context) {
	guestMoved := false
	for _, s := range d.running {
		if s.Node != d.Node {
			guestMoved = true
		}
	}
	if !d.way.needsWatchdog || !guestMoved || !d.hasSeen(phaseBack) {
		return
	}

	r := d.report
	switch id, err := d.readBootID(ctx); {
	case err != nil:
		r.Failed = append(r.Failed, fmt.Sprintf("it is unknown whether the watchdog has reset %s: %v", d.Node, err))
	case id == d.bootID:
		r.Failed = append(r.Failed, fmt.Sprintf(
			"the watchdog did not reset %s, so its HA guests may run twice and damage their disks; reset this node now, and check its watchdog", d.Node))
	}
}
