package status

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/text/human"
)

// Timeouts of Read. They are short, because a person waits for the result.
const (
	nodeTimeout = 10 * time.Second // for the answer of one node
	partTimeout = 20 * time.Second // for one part of the state
)

// Read reads the state of the cluster. It fails only if no node answers, if the API refuses the login, if the nodes belong to another
// cluster, or if ctx ends. The Ceph health checks in accept do not count as problems.
func Read(ctx context.Context, c *operation.Cluster, accept ...string) (*Report, error) {
	return readReport(ctx, c, readRisks, accept)
}

// readReport implements Read. Its last read is readMore, which adds the data for the risks. That read is skipped unless HA, the guests
// and Ceph could be read.
func readReport(ctx context.Context, c *operation.Cluster, readMore riskReader, accept []string) (*Report, error) {
	r := &Report{At: c.Clock.Now(), Cluster: c.Name, Answers: make([]cluster.Answer, len(c.Names))}

	// Ask all nodes at the same time, and choose one with quorum. The state of the cluster is read from that node.
	members := make([]pve.Members, len(c.Names))
	errs := make([]error, len(c.Names))
	_ = parallel.Each(c.Names, func(node string) error {
		i := slices.Index(c.Names, node)
		r.Answers[i], members[i], errs[i] = askNode(ctx, c, node)
		return nil // a node that does not answer is part of the status
	})
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	found := cluster.Find(ctx, c.Name, largestPartitionFirst(r.Answers), func(_ context.Context, n string) (pve.Members, error) {
		i := slices.Index(c.Names, n)
		return members[i], errs[i]
	})
	if firstReadable(r.Answers, c.Name) < 0 {
		return nil, c.NotFound(found)
	}

	// If no API accepts the login, return an error. A report would show a wrong login as a problem of the cluster.
	refused := slices.IndexFunc(errs, func(err error) bool { return pve.IsKind(err, pve.Unauthorized) || pve.IsKind(err, pve.Forbidden) })
	if refused >= 0 && !slices.ContainsFunc(r.Answers, func(a cluster.Answer) bool { return a.API }) {
		return nil, fmt.Errorf("the API refuses the login: %w", errs[refused])
	}

	// Read the state of the cluster, and then add what only the single nodes know.
	r.SourceNode = found.Quorate.Node
	if r.SourceNode != "" {
		readWithQuorum(ctx, c, r, found.Quorate)
	} else {
		readWithoutQuorum(ctx, c, r)
	}
	r.state.Answers = r.Answers

	readOperations(ctx, c, r)
	readStart(ctx, c, r)
	readFromNodes(ctx, c, r)
	r.readOptional(ctx, "how the spare nodes have left", func(ctx context.Context) error { return readSpares(ctx, c, &r.state) })
	r.readOptional(ctx, "why guests did not start", func(ctx context.Context) error { return readFailedStarts(ctx, c, &r.state) })
	var unread []string
	if r.SourceNode != "" && r.state.HA != nil && r.state.Guests != nil && r.state.Ceph != nil {
		unread = readMore(ctx, c, &r.state)
	}

	r.fill(accept)
	r.linkRunbooks(members)
	r.Next = append(r.Next, unread...)
	return r, ctx.Err()
}

// isReadable reports whether more can be read from a node: SSH works, or its API answers as a member of the cluster.
func isReadable(a cluster.Answer, clusterName string) bool {
	answersAsMember := a.API && a.Cluster == clusterName
	return a.SSH || answersAsMember
}

// firstReadable returns the index of the first node from which more can be read, or -1.
func firstReadable(answers []cluster.Answer, clusterName string) int {
	return slices.IndexFunc(answers, func(a cluster.Answer) bool { return isReadable(a, clusterName) })
}

// largestPartitionFirst orders the nodes by how many members they see, the most first. A node that sees only itself can have quorum too, if
// that was forced with `pvecm expected`. With this order, the state is read from a larger partition with quorum instead, if there is one.
func largestPartitionFirst(answers []cluster.Answer) (names []string) {
	byReach := func(a, b cluster.Answer) int { return len(b.Reaches) - len(a.Reaches) }
	for _, a := range slices.SortedStableFunc(slices.Values(answers), byReach) {
		names = append(names, a.Node)
	}
	return names
}

// askNode asks a node which members it sees. If its API does not answer, it reads over SSH whether the node has quorum.
func askNode(ctx context.Context, c *operation.Cluster, node string) (a cluster.Answer, m pve.Members, err error) {
	a.Node = node
	err = operation.Within(ctx, nodeTimeout, func(ctx context.Context) (err error) {
		m, err = nodes.MembersAt(ctx, c.Nodes, node)
		return err
	})
	if err == nil {
		a.API = true
		a.Quorate = &m.Quorate
		a.Cluster = m.Name
		for _, n := range m.Nodes {
			if n.Online.V {
				a.Reaches = append(a.Reaches, n.Name)
			}
		}
		slices.SortFunc(a.Reaches, human.CompareNames)
		return a, m, nil
	}

	a.Error = err.Error()
	sshErr := operation.Within(ctx, nodeTimeout, func(ctx context.Context) error {
		text, err := nodes.ReadQuorumStatus(ctx, c.Nodes.Shell(node))
		if quorate, known := votequorum.ParseQuorate(text); known {
			a.Quorate = &quorate
		}
		return err
	})
	a.SSH = nodes.RunsCommands(ctx, c.Nodes.Shell(node), sshErr) // true even if corosync is stopped or hangs
	return a, m, errors.Join(err, sshErr)
}

// readOptional calls do with a timeout, for a value that the health does not depend on. An error is only added to NotRead.
func (r *Report) readOptional(ctx context.Context, what string, do func(context.Context) error) {
	if err := operation.Within(ctx, partTimeout, do); err != nil {
		r.NotRead = append(r.NotRead, what+": "+err.Error())
	}
}

// readWithQuorum reads all parts of the state from a node with quorum.
func readWithQuorum(ctx context.Context, c *operation.Cluster, r *Report, m pve.Members) {
	reader := c.StateReader()
	reader.Limit = partTimeout
	r.state = reader.Read(ctx, m)
	r.state.Answers = r.Answers

	r.readOptional(ctx, "the maintenance mode", func(ctx context.Context) error { return c.AddOwnMaintenance(ctx, &r.state) })
	r.readOptional(ctx, "tasks", func(ctx context.Context) error { return readTasks(ctx, c, r) })
	r.state.Unread[cluster.PartStopped] = operation.Within(ctx, partTimeout, func(ctx context.Context) error {
		return readCrashed(ctx, c, &r.state)
	})
	r.readOptional(ctx, "guests that an operation has left off", func(ctx context.Context) error { return readLeftOff(ctx, c, &r.state) })
	r.readOptional(ctx, "names of guests", func(ctx context.Context) error { return readNames(ctx, c, &r.state, r.SourceNode) })
	r.readOptional(ctx, "the state of `quorate shutdown`", func(ctx context.Context) (err error) {
		r.state.Shutdown, err = shutdown.Began(ctx, c, r.SourceNode)
		return err
	})

	r.readOptional(ctx, "the last drills", func(ctx context.Context) error { return readDrills(ctx, c.Nodes.Shell(r.SourceNode), r) })
	r.readOptional(ctx, "corosync links", func(ctx context.Context) error {
		links, err := c.ReadLinks(ctx, r.SourceNode)
		for _, l := range links {
			if !l.Connected {
				r.state.Links = append(r.state.Links, l.Link)
			}
		}
		return err
	})

	awaitPGProgress(ctx, c, &r.state)
	c.ReadAllNeeded(ctx, r.state)
}

// readWithoutQuorum reads what each node reports about itself, and the state of Ceph. It does not read HA and the state of other nodes:
// without quorum, those values are from the time at which quorum was lost.
func readWithoutQuorum(ctx context.Context, c *operation.Cluster, r *Report) {
	r.state = cluster.State{At: r.At, Name: c.Name, Unread: map[cluster.Part]error{cluster.PartCeph: errors.New("no API answers")}}
	anyReports := func(quorate bool) bool {
		return slices.ContainsFunc(r.Answers, func(a cluster.Answer) bool { return a.Quorate != nil && *a.Quorate == quorate })
	}
	switch {
	case anyReports(true): // over SSH, or in another cluster
	case anyReports(false):
		r.state.Quorate = new(false)
	default:
		r.state.Unread[cluster.PartQuorum] = errors.New("no API and no corosync answers; run `pvecm status` on a node")
	}

	for i := range r.Answers {
		a := &r.Answers[i]
		if !a.API || a.Cluster != c.Name {
			continue
		}
		r.readOptional(ctx, "guests of "+a.Node, func(ctx context.Context) error {
			guests, err := c.RunningOn(ctx, a.Node, a.Node)
			if err == nil {
				a.Guests = new(len(guests))
			}
			return err
		})

		if r.state.Guests == nil { // the list is needed to name the guests of the nodes that do not answer
			r.readOptional(ctx, "guests of the cluster", func(ctx context.Context) error {
				guests, err := pve.ReadGuests(ctx, c.Nodes.API(a.Node))
				if err != nil {
					return err
				}
				r.state.SetGuests(guests)
				return readNames(ctx, c, &r.state, a.Node)
			})
		}

		// Try each node until Ceph answers. ReadCeph asks the node in r.state.SourceNode, so set that field only for this call.
		if r.state.Ceph == nil || r.state.Ceph.Silent {
			r.state.SourceNode = a.Node
			r.state.Unread[cluster.PartCeph] = operation.Within(ctx, partTimeout, func(ctx context.Context) error {
				return c.StateReader().ReadCeph(ctx, &r.state)
			})
			r.state.SourceNode = ""
		}
	}
}

// readTasks reads the tasks that run, and those that have failed in the last 24 hours.
func readTasks(ctx context.Context, c *operation.Cluster, r *Report) error {
	rows, err := c.ClusterTasks(ctx, r.SourceNode)
	if err != nil {
		return err
	}

	selected := nodestatus.SelectTasks(rows, r.At)
	r.Running = selected.Running
	r.Failed = selected.Failed
	readMigrations(ctx, c, r, rows)

	// Count the running tasks of each node. They show whether the lock of a guest is left over.
	r.state.Locking = map[string]pve.LockingTasks{}
	for _, n := range r.state.Nodes {
		var tasks pve.LockingTasks
		for _, t := range r.Running {
			if t.Node == n.Name {
				tasks.Add(pve.TaskType(t.Type))
			}
		}
		r.state.Locking[n.Name] = tasks
	}
	return nil
}
