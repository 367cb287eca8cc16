package op

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// ClusterAt returns the cluster as one node sees it.
func (o *Op) ClusterAt(node string) (pve.Members, error) {
	return nodes.MembersAt(o.Ctx, o.Nodes, node)
}

// Cluster returns the cluster as a node with quorum sees it. If there is no cluster yet, it returns the view of the first node of the
// cluster file, which will create the cluster. Steps can create objects on that node already, because the nodes that join later take over
// its /etc/pve.
func (o *Op) Cluster() (pve.Members, error) { return o.findCluster(o.Ctx) }

func (e *Env) findCluster(ctx context.Context) (pve.Members, error) {
	names := e.Names()

	// The node that had quorum last time is asked first.
	order := slices.Clone(names)
	reader, _ := e.reader.Load().(string)
	if i := slices.Index(names, reader); i > 0 {
		order = slices.Delete(order, i, i+1)
		order = slices.Insert(order, 0, reader)
	}
	f := cluster.Find(ctx, e.Name(), order, func(ctx context.Context, node string) (pve.Members, error) {
		return nodes.MembersAt(ctx, e.Nodes, node)
	})

	// f.Others are the answers of the nodes that are not in this cluster. first is the index of the answer of the first node of the cluster
	// file, or -1.
	first := slices.IndexFunc(f.Others, func(m pve.Members) bool { return m.Node == names[0] })
	switch {
	case f.Quorate.Node != "":
		e.reader.Store(f.Quorate.Node)
		return f.Quorate, nil
	case f.Without != nil: // no member has quorum: reads work, but a change will fail
		return f.Without[0], nil
	case f.Failed != nil || first < 0: // the cluster may exist on the nodes that did not answer
		return pve.Members{}, errors.Join(f.Failed...)
	}
	return f.Others[first], nil
}

// IsOff returns whether err, the error of a read from a node, means that the node is offline. That needs two things: err is an error of the
// connection, and the cluster reports the node offline. A lost connection alone is not enough, because the node may still be running.
func (o *Op) IsOff(node string, err error) bool {
	if !nodes.Unreachable(err) {
		return false
	}
	m, err := o.Cluster()
	listed, online := m.Has(node)
	return err == nil && listed && !online
}

// Connect checks that all nodes answer, except for the members that are offline, which it puts into Env.Offline.
//
// After an interrupted run, a node can still be joining: its API restarts and refuses the old login.
// If patient is true, Connect waits for a node in this state.
func (e *Env) Connect(ctx context.Context, patient bool) error {
	names := e.Names()
	policy := wait.Policy{Clock: e.Clock, Tries: 1, Pauses: []time.Duration{2 * time.Second}, Again: nodes.Repeatable}
	if patient {
		policy.Tries = 4
	}

	o := &Op{Env: e, Ctx: ctx}
	failed, offline := o.askAll(policy)
	if err := ctx.Err(); errors.Is(err, context.Canceled) {
		return err
	}
	if e.Log != nil && len(offline) > 0 {
		e.Log.DebugContext(ctx, "skipping nodes, because the cluster reports them offline and they do not answer or have no quorum", "nodes", offline)
	}
	e.Offline = offline
	e.Nodes = nodes.WithoutOffline(e.Nodes, offline)

	member := slices.Index(failed, nil) // the first node that has answered, or -1
	var errs []error
	for i, err := range failed {
		if slices.Contains(offline, names[i]) {
			continue
		}
		if patient && member >= 0 && err != nil && nodes.Awaitable(err) {
			err = o.waitForMember(names[member], names[i], err)
		}
		// If all nodes have the same problem, such as unknown host keys, one message is enough.
		if err != nil && !slices.ContainsFunc(errs, func(had error) bool { return had.Error() == err.Error() }) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Answers returns an error if the API of a node does not answer.
func (o *Op) Answers(node string) error {
	_, err := Read[pve.Version](o, node, "/version")
	return err
}

// waitForMember waits until node answers. failed is the error of its first read, and member is another node that has answered. If member
// does not list node in the cluster, there is no wait. The result is the last error of node, or nil when it answers.
func (o *Op) waitForMember(member, node string, failed error) error {
	m, err := o.ClusterAt(member)
	if listed, _ := m.Has(node); err != nil || !listed {
		return failed
	}
	if o.RepairJoin {
		return nil // --repair-join handles a node that does not answer
	}
	// After a timeout, the last error of the node is returned, because it says more than the timeout.
	_ = o.Wait(node+" to answer", AnswerLimit, func(o *Op) (bool, string, error) {
		failed = o.Answers(node)
		return true, "", failed
	})
	return failed
}

// PVERelease returns the release of Proxmox VE on a node.
func (o *Op) PVERelease(node string) (major, minor int, err error) {
	release, err := Read[pve.Version](o, node, "/version")
	if err != nil {
		return 0, 0, err
	}
	if major, minor = release.Numbers(); major == 0 {
		return 0, 0, fmt.Errorf("%s: %q is not a version of Proxmox VE", node, release.Version)
	}
	return major, minor, nil
}

// State reads the state of the cluster from a node with quorum.
func (e *Env) State(ctx context.Context) (cluster.State, error) {
	m, err := e.findCluster(ctx)
	if err != nil {
		return cluster.State{}, err
	}
	s := nodes.StateReader{Nodes: e.Nodes, Names: e.Names(), Now: e.Clock.Now, Limit: time.Minute}.Read(ctx, m)

	// A maintenance without HA explains the flag noout of its node. Reading it needs SSH, so only such a flag is a reason for that.
	if s.Ceph.Runs() && len(s.Ceph.GroupFlags) > 0 {
		c := operation.NewCluster(e.Name(), e.Names(), e.Nodes, e.Clock)
		err := operation.Within(ctx, time.Minute, func(ctx context.Context) error { return c.AddOwnMaintenance(ctx, &s) })
		if err != nil && e.Log != nil {
			e.Log.Debug("no maintenance excuses the flags of OSDs, because it cannot be read", "err", err)
		}
	}
	return s, nil
}
