package runner

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// A Connection is the access from this node to all nodes of its cluster.
type Connection struct {
	ClusterName string
	NodeNames   []string
	Fleet       *nodes.Fleet
}

// A ConnectFunc logs in with the SSH key of root on this node. It needs neither a person nor an ssh-agent.
type ConnectFunc func(ctx context.Context, transport string) (Connection, error)

// A Login connects a unit to the cluster. It makes a new connection for each attempt of the operation, and closes the previous one.
type Login struct {
	connect      ConnectFunc
	localMembers MembersReader
	// lastFleet holds the fleet of the last attempt. It is a channel because Close can run while an attempt still connects.
	lastFleet chan *nodes.Fleet
}

// NewLogin returns a Login that has not connected yet.
func NewLogin(connect ConnectFunc, localMembers MembersReader) *Login {
	return &Login{connect: connect, localMembers: localMembers, lastFleet: make(chan *nodes.Fleet, 1)}
}

// Close closes the connection of the last attempt, if there is one.
func (l *Login) Close() {
	select {
	case fleet := <-l.lastFleet:
		_ = fleet.Close() // it always returns nil
	default:
	}
}

// openCluster replaces the connection of the last attempt with a new one.
func (l *Login) openCluster(ctx context.Context, transport string) (*operation.Cluster, error) {
	connection, err := l.connect(ctx, transport)
	if err != nil {
		return nil, err
	}
	l.Close()
	l.lastFleet <- connection.Fleet

	c := operation.NewCluster(connection.ClusterName, connection.NodeNames, connection.Fleet, wait.WallClock{})
	c.OwnNode = OwnNode(ctx, l.localMembers, c.Name, c.Names)
	return c, nil
}

// Work returns the function that a unit runs for a request. That function logs in, looks up r.Name in operations, and runs that operation.
func (l *Login) Work(r Request, operations []AnyOperation) Work {
	return func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		i := slices.IndexFunc(operations, func(o AnyOperation) bool { return o.hasName(r.Name) })
		if i < 0 {
			return nil, fmt.Errorf("this version of quorate cannot run the operation %q", r.Name)
		}

		if job.Resumed && r.AtBoot {
			if err := l.checkQuorum(ctx); err != nil {
				return nil, err
			}
		}
		c, err := l.openCluster(ctx, r.Transport)
		if err != nil {
			return nil, err
		}

		c.Names = r.Nodes
		c.Wait = r.Wait || job.Resumed
		c.AlertsFile = r.AlertsFile
		c.Job = job
		c.OnEvent = onEvent
		return operations[i].doJSON(ctx, c, r.Options)
	}
}

// checkQuorum returns an error if this node has no quorum. After a boot, a unit must wait for quorum before it connects, because the list
// of members lacks the addresses of some nodes until then.
func (l *Login) checkQuorum(ctx context.Context) error {
	m, err := l.localMembers(ctx, 30*time.Second)
	if err != nil {
		return err
	}
	if !m.Quorate {
		return fmt.Errorf("%w on %s", nodes.ErrNoQuorum, m.Node)
	}
	return nil
}

// checkLimit is the time limit of Login.Check. It must be below commandLimit, because the client waits only that long for
// `quorate operation check`.
const checkLimit = 12 * time.Second

// Check logs in to all nodes that are online, to find out whether a unit on this node could do its work.
func (l *Login) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()

	m, err := l.localMembers(ctx, time.Minute)
	if err != nil {
		return err
	}
	c, err := l.openCluster(ctx, nodes.ViaSSH)
	if err != nil {
		return err
	}

	return parallel.Each(m.Nodes, func(n pve.Member) error {
		if !n.Online.V {
			return nil
		}
		_, err := nodes.Run(ctx, c.Nodes.Shell(n.Name), nodes.BootID())
		return err
	})
}
