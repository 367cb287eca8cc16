package drill

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// checkNodeDown returns the forecast, and a *RefusedError if the drill must not start.
func checkNodeDown(ctx context.Context, c *operation.Cluster, s cluster.State, n NodeDown, w way) (cluster.Loss, error) {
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
			reasons = append(reasons, w.nodeReasons(ctx, c, n.Node)...)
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

// guestReasons are the reasons that come from the guests of the node.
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

// ownNodeReasons is a reason if the drill runs on the node that it disturbs. It could end with that node, without a report and
// without cleaning up.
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

// sshReasons is a reason if a node does not answer over SSH.
func sshReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	if err := c.Run(ctx, node, nodes.BootID()); err != nil {
		return operation.Because(operation.NoSSH, "the drill needs SSH to %s: %v", node, err)
	}
	return nil
}

// nftReasons is a reason if a node does not have the program that blocks corosync.
func nftReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	if err := c.Run(ctx, node, nodes.Query("nft", "--version")); err != nil {
		return operation.Because(operation.NoNFT, "the drill needs nft on %s; install it with `apt install nftables` (%v)", node, err)
	}
	return nil
}

// isolateReasons are the reasons why corosync of a node cannot be blocked.
func isolateReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	return slices.Concat(nftReasons(ctx, c, node), qdevicePortReasons(ctx, c, node))
}

// qdevicePortReasons is a reason if the rules that isolate a node would leave it connected to the quorum device.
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

// disconnectReasons is a reason if a node cannot load the rules that block all its networks, or if they would affect other nodes.
func disconnectReasons(ctx context.Context, c *operation.Cluster, node string) operation.Reasons {
	if reasons := nftReasons(ctx, c, node); reasons != nil {
		return reasons
	}
	if err := c.Run(ctx, node, nodes.CheckDisconnect()); err != nil {
		return operation.Because(operation.NoNFT, "%s cannot load the firewall rules of the drill; use --way isolate instead (%v)", node, err)
	}
	return transitReasons(ctx, c, node)
}
