package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// An HAManager has the parts of the HA manager's status that concern the maintenance mode. pve.HA does not contain them.
type HAManager struct {
	Requests map[string]struct {
		Maintenance pve.Int `json:"maintenance"`
	} `json:"node_request"`
	Services map[string]struct {
		Home string `json:"maintenance_node"` // node that the guest has left because of its maintenance
	} `json:"service_status"`
	Nodes map[string]pve.Text `json:"node_status"`

	withoutHA []string // the nodes in maintenance mode that the manager does not list
}

// Requested reports whether the maintenance of a node was requested.
func (m HAManager) Requested(node string) bool {
	return m.Requests[node].Maintenance.V == 1 || slices.Contains(m.withoutHA, node)
}

// ReadHAManager reads the status of the HA manager. For the nodes that it does not list, it reads Quorate's own record.
func ReadHAManager(ctx context.Context, c *operation.Cluster, reader string) (HAManager, error) {
	reply, err := pve.Read[struct {
		Manager HAManager `json:"manager_status"`
	}](ctx, c.Nodes.API(reader), "/cluster/ha/status/manager_status")
	m := reply.Manager
	isListed := func(node string) bool { return m.Nodes[node] != "" }
	if err != nil || len(slices.DeleteFunc(slices.Clone(c.Names), isListed)) == 0 {
		return m, err
	}

	own, err := c.ReadOwnMaintenance(ctx, reader)
	m.withoutHA = slices.DeleteFunc(own, isListed)
	return m, err
}

// setMaintenance asks the HA manager to switch the maintenance mode of a node on or off. If HA does not manage that node, the mode is
// kept in Quorate's own record. Repeating the request does no harm.
func setMaintenance(ctx context.Context, c *operation.Cluster, s cluster.State, node string, on bool) error {
	if isInOwnMaintenance(s, node) {
		if err := c.SetOwnMaintenance(ctx, s.SourceNode, node, on); err != nil || !isListedByHA(s, node) {
			return err
		}
	}

	err := c.Run(ctx, s.SourceNode, nodes.NodeMaintenance(node, on))
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok && strings.Contains(failed.Stderr, "not tracked by HA") {
		return c.SetOwnMaintenance(ctx, s.SourceNode, node, on)
	}
	return err
}

// isInOwnMaintenance reports whether the maintenance mode of a node is in Quorate's own record, and not in the HA manager.
func isInOwnMaintenance(s cluster.State, node string) bool {
	n, _ := s.Node(node)
	return n.HA == pve.HANodeMaintenance && !slices.Contains(s.HA.Nodes, pve.HANode{Name: node, State: pve.HANodeMaintenance})
}

func isListedByHA(s cluster.State, node string) bool {
	return slices.ContainsFunc(s.HA.Nodes, func(n pve.HANode) bool { return n.Name == node })
}

// passToHA moves the maintenance mode from Quorate's own record to the HA manager, if the cluster has got its first HA guest since
// the maintenance began. Only then does HA keep its guests away from the node.
func (e *enableRun) passToHA(ctx context.Context) error {
	if !isInOwnMaintenance(e.s, e.m.Node) || !isListedByHA(e.s, e.m.Node) {
		return nil
	}
	e.log.Change(e.m.Node, "put the node into the maintenance mode of HA too")
	if err := e.c.Run(ctx, e.s.SourceNode, nodes.NodeMaintenance(e.m.Node, true)); err != nil {
		return err
	}
	e.node.HA = pve.HANodeOnline // so that this run waits for the HA manager
	return e.c.SetOwnMaintenance(ctx, e.s.SourceNode, e.m.Node, false)
}

// waitHAState waits until the HA manager reports the state want for a node.
func waitHAState(ctx context.Context, c *operation.Cluster, node, want string, log *operation.EventLog) error {
	what := fmt.Sprintf("the HA state %q of %s", want, node)
	c = c.ShownIn(log, node)
	return c.WaitState(ctx, what, operation.PollEvery, haStateLimit, func(_ context.Context, s cluster.State) (bool, string, error) {
		n, _ := s.Node(node)
		if !n.Online && want == pve.HANodeMaintenance {
			return false, "", wentOfflineError(node)
		}
		isOnlineWithoutHA := n.HA == "" && want == pve.HANodeOnline
		return n.HA == want || isOnlineWithoutHA, fmt.Sprintf("it is %q, and a change can take 2 minutes", n.HA), nil
	})
}

func wentOfflineError(node string) error {
	return fmt.Errorf("%s went offline before its guests had left it; `quorate status` shows which of them are off", node)
}

// WaitReturn waits until the HA manager has ended the migrations after a maintenance.
func WaitReturn(ctx context.Context, c *operation.Cluster, limit time.Duration) error {
	watch := newMoveWatch(c, c.Log("maintenance"), func(pve.Task) bool { return true })
	return waitReturn(ctx, c, limit, watch, func(cluster.State) {})
}

// waitReturn waits until the HA manager has moved back all guests that have left their node for a maintenance. An HA rule can keep a
// guest on another node, so the wait also ends when no guest has moved for movesIdleLimit. progress is called with each new state.
func waitReturn(ctx context.Context, c *operation.Cluster, limit time.Duration, watch *moveWatch, progress func(cluster.State)) error {
	lastMove := c.Clock.Now()
	finished := func(ctx context.Context, s cluster.State) (bool, string, error) {
		m, err := ReadHAManager(ctx, c, s.SourceNode)
		if err != nil {
			return false, "", err
		}
		progress(s)

		moving, away := pendingReturns(s, m)
		if moving != nil {
			lastMove = c.Clock.Now()
		}
		expectsMoreMoves := away != nil && c.Clock.Now().Sub(lastMove) < movesIdleLimit
		done := moving == nil && !expectsMoreMoves
		state := "moving: " + strings.Join(moving, ", ")
		if moving == nil {
			state = strings.Join(away, ", ")
		}

		if done {
			watch.report(ctx, s)
			return true, state, nil
		}
		return false, state, watch.check(ctx, s, state)
	}

	return c.ShownIn(watch.log, "").WaitState(ctx, "HA migrations", operation.PollEvery, limit, finished)
}

// pendingReturns returns the names of the HA guests that are moving or starting. away has a sentence for each guest that could be back
// on its node but is not: the node is online, and its maintenance has ended.
func pendingReturns(s cluster.State, manager HAManager) (moving, away []string) {
	for _, service := range s.HA.Services {
		name := guestName(s.Guests, service.SID)
		isStarting := service.State == pve.HAServiceStarted && !service.Running
		if isStarting || service.State.Phase() == pve.HAMoving || service.State == pve.HAServiceRequestStartBalance {
			moving = append(moving, name)
		}

		home := manager.Services[service.SID].Home
		if n, _ := s.Node(home); n.Online && !manager.Requested(home) {
			away = append(away, name+" is not back on "+home)
		}
	}
	return moving, away
}

// busyServices returns a sentence for each HA guest that the HA manager still has to move away from the node of the request.
func busyServices(s cluster.State, m Request) (out []string) {
	for _, v := range s.HA.Services {
		id, _ := pve.ParseGuestID(v.SID)
		stays := slices.Contains(m.Leave, id.VMID)
		idle := slices.Contains([]pve.HAPhase{pve.HAUnmanaged, pve.HAOff, pve.HAHalted}, v.State.Phase())
		if v.Node == m.Node && !stays && !idle {
			out = append(out, guestName(s.Guests, v.SID)+" has the HA state "+string(v.State))
		}
	}
	return out
}
