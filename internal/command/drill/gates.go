package drill

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// checkNodeDown runs the safety checks of a node drill, and returns the forecast for the loss of the node. The error is a *RefusedError if
// the drill must not start.
func checkNodeDown(ctx context.Context, c *operation.Cluster, s cluster.State, n NodeDown, w way) (forecast.Loss, error) {
	reasons, loss, err := c.CrashReasons(ctx, s, n.Node, n.Accept...)
	if err != nil {
		return loss, err
	}

	if _, exists := s.Node(n.Node); exists {
		tasks, err := c.TaskReasons(ctx, s, n.Node, n.Accept)
		if err != nil {
			return loss, err
		}
		reasons = slices.Concat(ownNodeReasons(c, s, n.Node), reasons, n.guestReasons(s), tasks)
		if _, err := c.Members(ctx, n.Node); err != nil {
			reasons.Add(operation.NoObserver, "no other node can observe the drill: %v", err)
		}

		if !w.byHand {
			reasons = append(reasons, sshReasons(ctx, c, n.Node)...)
		}
		if w.nodeReasons != nil {
			reasons = append(reasons, w.nodeReasons(ctx, c, n)...)
		}

		if w.orderly {
			more, err := n.shutdownReasons(ctx, c, s)
			if err != nil {
				return loss, err
			}
			reasons = append(reasons, more...)
		}
		reasons = append(reasons, operation.ProbeReasons(ctx, n.Probe)...)
	}

	return loss, cmp.Or(ctx.Err(), operation.Refuse("take "+n.Node+" down", reasons))
}

// guestReasons returns the reasons to refuse the drill that come from the node's guests: guests without HA would stay off, there is no HA
// guest to fail over, or a guest is locked.
func (n NodeDown) guestReasons(s cluster.State) (reasons operation.Reasons) {
	haGuests := s.HAGuests(n.Node)
	var withoutHA []string
	for _, g := range s.Running(n.Node) {
		if !slices.Contains(haGuests, g) {
			withoutHA = append(withoutHA, g.String())
		}
	}
	if withoutHA != nil && !n.LoseGuests {
		reasons.Add(operation.GuestsWithoutHA,
			"HA does not restart these guests, so they stay off until %s is back: %s; move or stop them, or use --lose-guests",
			n.Node, strings.Join(withoutHA, ", "))
	}

	hasRealHAGuest := slices.ContainsFunc(haGuests, func(g pve.Guest) bool { return !isDrillVM(g) })
	if !n.Any && !n.VM && !hasRealHAGuest {
		reasons.Add(operation.NoHAGuest,
			"no HA guest runs on %s, so no failover can be tested; use --vm to create a test VM, or --any to continue without one", n.Node)
	}

	for _, g := range s.Guests {
		isLeftoverTestVM := isDrillVM(g) && g.Lock.IsOfMigration() // the drill unlocks and removes it
		if g.Node == n.Node && g.Lock.IsSet() && !isLeftoverTestVM {
			reasons = append(reasons, operation.UnlessAccepted(n.Accept, operation.AcceptTasks,
				operation.GuestLocked, "%s", operation.LockedText(g))...)
		}
	}
	return reasons
}

// ownNodeReasons refuses a drill of the node on which this program runs. The program could die with that node, without a report and without
// cleaning up.
func ownNodeReasons(c *operation.Cluster, s cluster.State, node string) operation.Reasons {
	if node != c.OwnNode {
		return nil
	}
	where := "another machine"
	if i := slices.IndexFunc(s.Nodes, func(n cluster.Node) bool { return n.Online && n.Name != node }); i >= 0 {
		where = s.Nodes[i].Name
	}
	return operation.Because(operation.OwnNode, "this command runs on %s, so it cannot observe a failure of that node; run it on %s", node, where)
}

// sshReasons refuses the drill if a node does not answer over SSH.
func sshReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	if err := c.Run(ctx, node, nodes.BootID()); err != nil {
		return operation.Because(operation.NoSSH, "the drill needs SSH to %s: %v", node, err)
	}
	return nil
}

// nftReasons refuses the drill if a node has no nft, which the drill uses to block traffic.
func nftReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	if err := c.Run(ctx, node, nodes.Query("nft", "--version")); err != nil {
		return operation.Because(operation.NoNFT, "the drill needs nft on %s; install it with `apt install nftables` (%v)", node, err)
	}
	return nil
}

// isolateReasons returns the reasons to refuse WayIsolate, which blocks the corosync traffic of a node.
func isolateReasons(ctx context.Context, c *operation.Cluster, n NodeDown) operation.Reasons {
	return slices.Concat(nftReasons(ctx, c, n.Node), qdevicePortReasons(ctx, c, n.Node))
}

// qdevicePortReasons refuses WayIsolate if the quorum device uses a port other than the default. The drill's firewall rules block only the
// default port, so the isolated node could still get the vote of the device.
func qdevicePortReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	device, err := pve.ReadQDevice(ctx, c.Nodes.API(node))
	if err != nil {
		return operation.Because(operation.LossUnknown, "it is unknown whether %s uses a quorum device: %v", node, err)
	}
	if host := device["QNetd host"]; host != "" && !strings.HasSuffix(host, ":"+nodes.QDevicePort) {
		return operation.Because(cluster.QuorumWouldBeLost,
			"the quorum device %s does not use port %s, so %s would still reach it and could get its vote; use --way disconnect instead",
			host, nodes.QDevicePort, node)
	}
	return nil
}

// disconnectReasons refuses WayDisconnect if the node cannot load the firewall rules that block all its networks, or if those rules could
// cut off other nodes too.
func disconnectReasons(ctx context.Context, c *operation.Cluster, n NodeDown) operation.Reasons {
	if reasons := nftReasons(ctx, c, n.Node); reasons != nil {
		return reasons
	}
	if err := c.Run(ctx, n.Node, nodes.CheckDisconnect()); err != nil {
		return operation.Because(operation.NoNFT, "%s cannot load the firewall rules of the drill; use --way isolate instead (%v)", n.Node, err)
	}
	return transitReasons(ctx, c, n.Node, n.Accept)
}
