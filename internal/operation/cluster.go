package operation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// A Cluster is the access to the cluster that a command works on, with the options of this run. NewCluster creates it.
type Cluster struct {
	Name    string   // the name of the cluster, as in the cluster file
	Names   []string // the names of the nodes, in the order of the cluster file
	Nodes   nodes.Set
	Clock   wait.Clock
	OnEvent func(ui.Event) // gets the progress; may be nil
	Wait    bool           // if another run is changing the cluster, wait for its end instead of refusing the operation
	Limit   time.Duration  // replaces TaskLimit if it is not 0
	OwnNode string         // the node on which this program runs, "" on another machine
	Job     Job

	Processes Processes // those of the machine on which this program runs; nil means LocalProcesses

	Prometheus string // URL of the user's Prometheus; if it is "", the status reads the alerts from the pagers

	AlertsFile *AlertsFile // that of an exporter on the machine where the command was typed; can be nil

	// Unguarded reaches the same nodes as Nodes, but allows changes even after the cluster lock was lost. Lock sets it, and makes Nodes
	// refuse such changes. So Unguarded is nil if this run has not taken the lock.
	Unguarded nodes.Set
	// LockOptional lets the operation continue without the cluster lock, with a warning, if the lock fails, for example without SSH.
	// It is still refused if another run has the lock, or if there is no quorum.
	LockOptional bool

	show func(line string) // reports the progress of a wait; ShownIn sets it
}

// NewCluster returns a Cluster with the required fields. The other fields are options, whose zero values are valid.
func NewCluster(name string, names []string, set nodes.Set, clock wait.Clock) *Cluster {
	return &Cluster{Name: name, Names: names, Nodes: set, Clock: clock}
}

// Members returns the member list of the cluster, as a node with quorum sees it. It does not ask the nodes in except. If nodes answer but
// none of them has quorum, the error wraps nodes.ErrNoQuorum.
func (c *Cluster) Members(ctx context.Context, except ...string) (pve.Members, error) {
	asked := slices.DeleteFunc(slices.Clone(c.Names), func(node string) bool { return slices.Contains(except, node) })
	found := cluster.Find(ctx, c.Name, asked, func(ctx context.Context, node string) (pve.Members, error) {
		return nodes.MembersAt(ctx, c.Nodes, node)
	})
	if found.Quorate.Node != "" || ctx.Err() != nil {
		return found.Quorate, ctx.Err()
	}

	if len(found.Without) > 0 {
		var withoutQuorum []string
		for _, m := range found.Without {
			withoutQuorum = append(withoutQuorum, m.Node)
		}
		where := strings.Join(withoutQuorum, ", ")
		return pve.Members{}, fmt.Errorf("%w on %s; `pvecm status` on a node shows which votes are missing", nodes.ErrNoQuorum, where)
	}
	return pve.Members{}, c.NotFound(found)
}

// NotFound returns the error for the case that cluster.Find has got no answer from a node of this cluster. If nodes of another cluster have
// answered, the error names them. Otherwise it has the error of each node.
func (c *Cluster) NotFound(f cluster.Found) error {
	var others []string
	for _, m := range f.Others {
		others = append(others, m.Node+" belongs to "+cluster.Named(m.Name))
	}
	switch {
	case len(c.Names) == 1 && others != nil && f.Others[0].Name == "":
		return fmt.Errorf("%s is not in a cluster, and this command works only in a cluster", f.Others[0].Node)
	case others != nil:
		return fmt.Errorf("no node of cluster %q found: %s; check the cluster file", c.Name, strings.Join(others, ", "))
	case f.Failed == nil:
		return errors.New("the cluster has no other node")
	}
	return fmt.Errorf("no node answers:\n%w", errors.Join(f.Failed...)) // each error names its node
}

// StateReader returns a nodes.StateReader for this cluster, with a time limit of one minute for each part of the state.
func (c *Cluster) StateReader() nodes.StateReader {
	return nodes.StateReader{Nodes: c.Nodes, Names: c.Names, Now: c.Clock.Now, Limit: time.Minute}
}

// ReadState reads the whole state from a node with quorum. It does not ask the nodes in except.
func (c *Cluster) ReadState(ctx context.Context, except ...string) (cluster.State, error) {
	m, err := c.Members(ctx, except...)
	if err != nil {
		return cluster.State{}, err
	}

	reader := c.StateReader()
	reader.First = true // stop at the first part that cannot be read
	s := reader.Read(ctx, m)
	for _, err := range s.Unread { // the error of any part fails the whole read
		return cluster.State{}, err
	}

	if isAnyNodeWithoutHA(s) { // otherwise, the one read in Begin is enough
		if err := c.completeMaintenance(ctx, &s); err != nil {
			return cluster.State{}, err
		}
	}
	return s, nil
}

// PollEvery is how often the state is read while an operation waits.
const PollEvery = 5 * time.Second

// Passing reports whether an error is temporary, so that a wait continues after it: a node can restart, and quorum can form again.
func Passing(err error) bool { return nodes.Passing(err) || errors.Is(err, nodes.ErrNoQuorum) }

// A StateCheck reports whether a wait is over. If it is not, state describes what is still missing, for the progress line.
type StateCheck func(context.Context, cluster.State) (done bool, state string, err error)

// WaitState reads the state of the cluster until check reports done, and shows the progress. what completes "waiting for …". Temporary
// errors do not end the wait. The nodes in except are not asked.
func (c *Cluster) WaitState(ctx context.Context, what string, every, limit time.Duration, check StateCheck, except ...string) error {
	p := wait.Poll{Clock: c.Clock, What: what, Every: every, Limit: limit, Again: Passing, Show: c.showWait()}
	defer c.Waiting(progress.Wait{For: what, Until: c.Clock.Now().Add(limit)})()
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		s, err := c.ReadState(ctx, except...)
		if err != nil {
			return false, "", err
		}
		return check(ctx, s)
	})
}

// Run runs commands on a node, until one fails.
func (c *Cluster) Run(ctx context.Context, node string, commands ...nodes.Command) error {
	_, err := nodes.Run(ctx, c.Nodes.Shell(node), commands...)
	return err
}

// Within calls do with a time limit.
func Within(ctx context.Context, limit time.Duration, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return do(ctx)
}

// cleanupLimit is the time that an operation gets after an interrupt or a timeout, to read the current state and to undo a change.
const cleanupLimit = 30 * time.Second

// AfterEnd returns a context for the cleanup after an interrupt or a timeout. It is valid for cleanupLimit, even if ctx has ended.
func AfterEnd(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), cleanupLimit)
}

// ReadStateWithin reads the state. After a temporary error, such as a restart of the API, it tries again until limit has passed.
func ReadStateWithin(ctx context.Context, c *Cluster, limit time.Duration) (s cluster.State, err error) {
	keep := func(_ context.Context, now cluster.State) (bool, string, error) {
		s = now
		return true, "", nil
	}
	err = c.WaitState(ctx, "the cluster to answer", PollEvery, limit, keep)
	return s, err
}
