package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// An HAManager is a part of the status of the HA manager that pve.HA does not have.
type HAManager struct {
	Requests map[string]struct {
		Maintenance pve.Int `json:"maintenance"`
	} `json:"node_request"`
	Services map[string]struct {
		Home string `json:"maintenance_node"` // node that the guest has left because of its maintenance
	} `json:"service_status"`
}

// Requested reports whether the maintenance of a node was requested.
func (m HAManager) Requested(node string) bool { return m.Requests[node].Maintenance.V == 1 }

// ReadHAManager reads the status of the HA manager.
func ReadHAManager(ctx context.Context, c *operation.Cluster, reader string) (HAManager, error) {
	reply, err := pve.Read[struct {
		Manager HAManager `json:"manager_status"`
	}](ctx, c.Nodes.API(reader), "/cluster/ha/status/manager_status")
	return reply.Manager, err
}

// setMaintenance sends a request to the HA manager. A second request has no effect.
func setMaintenance(ctx context.Context, c *operation.Cluster, s cluster.State, node string, on bool) error {
	return c.Run(ctx, s.Reader, nodes.NodeMaintenance(node, on))
}

// waitHAState waits until a node has a state in the HA manager.
func waitHAState(ctx context.Context, c *operation.Cluster, node, want string, log *operation.EventLog) error {
	what := fmt.Sprintf("the HA state %q of %s", want, node)
	c = c.ShownIn(log, node)
	return c.WaitState(ctx, what, operation.PollEvery, haStateLimit, func(_ context.Context, s cluster.State) (bool, string, error) {
		n, _ := s.Node(node)
		if !n.Online && want == pve.HANodeMaintenance {
			return false, "", wentOffline(node)
		}
		return n.HA == want, fmt.Sprintf("it is %q, and a change can take 2 minutes", n.HA), nil
	})
}

func wentOffline(node string) error {
	return fmt.Errorf("%s went offline before its guests had left it; `quorate status` shows which of them are off", node)
}

// WaitReturn waits until the HA manager has ended the migrations after a maintenance.
func WaitReturn(ctx context.Context, c *operation.Cluster, limit time.Duration) error {
	watch := newMoveWatch(c, c.Log("maintenance"), func(pve.Task) bool { return true })
	return waitReturn(ctx, c, limit, watch, func(cluster.State) {})
}

// waitReturn waits until the HA manager has moved all guests back that have left their node for maintenance. Its rules can
// prefer another node for a guest, so it also ends when the HA manager has moved nothing for some time.
func waitReturn(ctx context.Context, c *operation.Cluster, limit time.Duration, watch *moveWatch, progress func(cluster.State)) error {
	lastMove := c.Clock.Now()
	finished := func(ctx context.Context, s cluster.State) (bool, string, error) {
		m, err := ReadHAManager(ctx, c, s.Reader)
		if err != nil {
			return false, "", err
		}
		progress(s)

		var moving, away []string
		for _, v := range s.HA.Services {
			starts := v.State == pve.HAServiceStarted && !v.Running
			if starts || v.State.Phase() == pve.HAMoving || v.State == pve.HAServiceRequestStartBalance {
				moving = append(moving, named(s.Guests, v.SID))
			}
			home := m.Services[v.SID].Home
			n, _ := s.Node(home)
			if n.Online && !m.Requested(home) {
				away = append(away, named(s.Guests, v.SID)+" is not back on "+home)
			}
		}

		if moving != nil {
			lastMove = c.Clock.Now()
		}
		expectsMoreMoves := away != nil && c.Clock.Now().Sub(lastMove) < movesPause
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

// busyServices are the HA guests that the HA manager still has to move away from a node.
func busyServices(s cluster.State, m Request) (out []string) {
	for _, v := range s.HA.Services {
		id, _ := pve.ParseGuestID(v.SID)
		stays := slices.Contains(m.Leave, id.VMID)
		idle := slices.Contains([]pve.HAPhase{pve.HAUnmanaged, pve.HAOff, pve.HAHalted}, v.State.Phase())
		if v.Node == m.Node && !stays && !idle {
			out = append(out, named(s.Guests, v.SID)+" has the HA state "+string(v.State))
		}
	}
	return out
}
