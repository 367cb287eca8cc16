package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// clusterTasksTimeout limits the read of /cluster/tasks, so that the rest of a scrape arrives in time.
	clusterTasksTimeout = 3 * time.Second
	// nodeWait is how long a scrape waits for a node that is asked for its tasks or a log. The read continues after that.
	nodeWait = time.Second
	// roundInterval is the time between two rounds of requests in the background.
	roundInterval = 5 * time.Second
	// idleAfter is the time without a scrape after which the rounds pause, because they do not know which nodes are online.
	idleAfter = 2 * time.Minute
	// lastingFailure is the time after which failed reads are more than one bad answer.
	lastingFailure = time.Minute
)

// The names of the sources.
const (
	taskSource        = "tasks"
	logSource         = "task_logs"
	replicationSource = "replication"
)

// A ClusterWatch reads through the API what the exporters on the nodes read from their files: tasks, boots, backups, replication jobs,
// subscriptions, and the configurations of the guests. It has a TaskWatch and a BackupTracker for each node. It is safe for concurrent use.
type ClusterWatch struct {
	api     pve.API
	now     func() time.Time
	log     *slog.Logger
	stats   *source.Stats
	changes *source.ChangeLog
	configs guestConfigs
	pauses  pauseWatch

	lastBackups  lastBackups
	withoutDisks lastBackups // those that have no disk
	backupStarts lastBackups // has the starts of the tasks in place of their ends
	replications slowFact[[]configuredReplication]
	schedules    *apiSchedules
	failover     *apiFailover // nil without EnableForecast
	hasQuorum    atomic.Bool  // the last scrape has called Read, not Skip

	mu        sync.Mutex
	nodes     map[string]*nodeWatch
	members   pve.Members
	resources []pve.Resource
	readAt    time.Time
	listings  uint64    // the number of calls of Read
	failsAt   time.Time // since when each read has had an error; zero if the last had none

	savedBackups map[string]json.RawMessage // of the nodes that have no watch yet
}

// A ClusterView is the result of ClusterWatch.Read.
type ClusterView struct {
	Nodes map[string]NodeView
	// Guests has the configurations that were read. The caller must not change it.
	Guests map[pve.GuestID]pve.GuestUse
	// Outdated has those of Guests whose last read has failed.
	Outdated map[pve.GuestID]bool
	// Migrations has the running migrations of the online nodes, with the times of their clocks.
	Migrations []pve.Task
	// Paused has the VMs for which this reading shows that a migration has left them paused. StillPaused follows them from then on.
	Paused []PausedVM
	// Err says what cannot be read. It is set only if reads have failed for a minute.
	Err error
	// Failures has the nodes that keep the sources of the watch down.
	Failures []source.NodeFailure

	vms                   map[pve.GuestID]vmHistory // nil if the guests were not read
	backups, backupStarts map[string]BackupTimes
	withoutDisks          map[string]BackupTimes
	// backupsReadAfter is the time after which the logs of all online nodes are read. It is nil while one has not begun.
	backupsReadAfter *time.Time
}

// NewClusterWatch returns a ClusterWatch. It reads nothing yet.
func NewClusterWatch(api pve.API, now func() time.Time, log *slog.Logger) *ClusterWatch {
	return &ClusterWatch{
		api:     api,
		now:     now,
		log:     log,
		stats:   source.NewStats(taskSource, now),
		changes: source.NewChangeLog(log, "cannot read the tasks or the guests of a node", "the tasks and the guests of all nodes are read again"),
		configs: guestConfigs{byID: map[pve.GuestID]guestConfig{}},
		nodes:   map[string]*nodeWatch{},

		replications: slowFact[[]configuredReplication]{interval: replicationListInterval},
		schedules:    newAPISchedules(log),
	}
}

// Status returns the state of the source tasks. It is down if the last read has failed for an online node, and absent after Skip.
func (c *ClusterWatch) Status() source.Status { return c.stats.Status() }

// ReplicationStatus returns the state of the source replication. It exists only with quorum, and if an online node may have a job.
func (c *ClusterWatch) ReplicationStatus() source.Status {
	isAsked, failures := c.replicationResult()
	return source.Status{Name: replicationSource, Configured: isAsked && c.hasQuorum.Load(), Up: failures == nil}
}

// LogStatus returns the state of the source task_logs. It exists only with quorum, and is down if an online node fails to send a log.
func (c *ClusterWatch) LogStatus() source.Status {
	return source.Status{Name: logSource, Configured: c.hasQuorum.Load(), Up: c.logFailures() == nil}
}

func (c *ClusterWatch) logFailures() (all []source.NodeFailure) {
	for _, n := range c.nodeWatches() {
		if n.hasUnreadLog.Load() && n.isOnline() {
			all = append(all, source.NodeFailure{Source: logSource, Node: n.name, Reason: "other"})
		}
	}
	return all
}

// Read reads the tasks of the cluster. members and resources must be complete, and from a node with quorum. They must have been read
// before, so that the task of each guest that they show as stopped has at least begun. silent are the online nodes whose pvestatd reports
// nothing; they are asked which of their guests run.
func (c *ClusterWatch) Read(ctx context.Context, members pve.Members, resources []pve.Resource, silent []string) ClusterView {
	c.hasQuorum.Store(true)
	limited, cancel := context.WithTimeout(ctx, clusterTasksTimeout)
	tasks, err := readNodeTasks(limited, c.api, "/cluster/tasks")
	cancel()

	listings := c.follow(members, resources, tasks, err == nil)
	for n := range listings {
		n.setSilent(slices.Contains(silent, n.name))
	}
	if err != nil {
		view := c.last()
		c.pauses.observe(&view, resources, c.now())
		view.Err = c.noteResult(fmt.Errorf("read the tasks of the cluster: %w", err))
		return view
	}

	ctx, cancel = context.WithTimeout(ctx, nodeWait)
	defer cancel()
	nodes := slices.SortedFunc(maps.Keys(listings), func(a, b *nodeWatch) int { return strings.Compare(a.name, b.name) })
	errs := make([]error, len(nodes))
	views, err := parallel.Map(nodes, func(n *nodeWatch) (NodeView, error) {
		view, err := n.readTasks(ctx, listings[n])
		if err != nil {
			errs[slices.Index(nodes, n)] = err
			err = fmt.Errorf("node %s: %w", n.name, err)
		}
		return view, err
	})

	view := ClusterView{Nodes: map[string]NodeView{}, Err: c.noteResult(err)}
	view.Guests, view.Outdated = c.configs.all()
	for i, n := range nodes {
		view.Nodes[n.name] = views[i]
		if errs[i] != nil {
			view.Failures = append(view.Failures, source.NodeFailure{Source: taskSource, Node: n.name, Reason: source.Reason(errs[i])})
		}
	}
	_, ofReplication := c.replicationResult()
	view.Failures = slices.Concat(view.Failures, ofReplication, c.logFailures())

	view.Migrations = runningMigrations(tasks, members)
	c.pauses.observe(&view, resources, c.now())
	c.addLastBackups(&view)
	return view
}

// runningMigrations returns the migrations among the tasks that run on an online node.
func runningMigrations(tasks []NodeTask, members pve.Members) (running []pve.Task) {
	for _, t := range tasks {
		if !t.Type.MigratesGuest() || !t.End.IsZero() {
			continue
		}
		if _, online := members.Has(t.Node); online {
			start := pve.Int{V: t.Start.Unix(), Known: true}
			running = append(running, pve.Task{UPID: t.UPID, Node: t.Node, Type: t.Type, ID: pve.Text(t.ID), StartTime: start})
		}
	}
	return running
}

// Skip replaces Read in a scrape that lacks quorum or the resources. It returns what is known from earlier reads.
func (c *ClusterWatch) Skip() ClusterView {
	c.hasQuorum.Store(false)
	c.stats.SetConfigured(false)
	return c.last()
}

// last returns a view in which no node has all its tasks.
func (c *ClusterWatch) last() ClusterView {
	view := ClusterView{Nodes: map[string]NodeView{}}
	view.Guests, view.Outdated = c.configs.all()
	for _, n := range c.nodeWatches() {
		view.Nodes[n.name] = n.lastView()
	}

	c.addLastBackups(&view)
	return view
}

// follow passes the lists of the cluster to the watches, and returns the listing of each. A watch begins with the first list of tasks.
func (c *ClusterWatch) follow(members pve.Members, resources []pve.Resource, tasks []NodeTask, hasTasks bool) map[*nodeWatch]*nodeListing {
	rows := map[string][]*pve.Resource{}
	for i := range resources {
		rows[resources[i].Node] = append(rows[resources[i].Node], &resources[i])
	}
	listed := map[string][]NodeTask{}
	for _, t := range tasks {
		listed[t.Node] = append(listed[t.Node], t)
	}

	guests := pve.Guests(resources)
	c.configs.follow(guests)
	if c.failover != nil {
		c.failover.needs.follow(guests, tasks)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = members
	c.resources = resources
	c.readAt = c.now()
	c.listings++

	nodes := map[string]*nodeWatch{}
	listings := map[*nodeWatch]*nodeListing{}
	for _, m := range members.Nodes {
		n := c.nodes[m.Name]
		if n == nil && !hasTasks {
			continue
		}
		if n == nil {
			n = newNodeWatch(c, m.Name, listed[m.Name])
		}

		nodes[m.Name] = n
		clock := n.follow(m.Online.V, rows[m.Name], c.readAt)
		listings[n] = &nodeListing{number: c.listings, tasks: listed[m.Name], online: m.Online.V, boot: clock.boot, seenBeforeBoot: clock.seenBefore}
		if hasTasks {
			n.reader.listing.Store(listings[n]) // under the lock, so that no scrape replaces the listing of a later one
		}
	}
	c.nodes = nodes
	return listings
}

// noteResult records the error of a read, and returns it if reads have failed for long enough.
func (c *ClusterWatch) noteResult(err error) error {
	c.stats.SetConfigured(true)
	c.stats.Record(err)

	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.failsAt = time.Time{}
	case c.failsAt.IsZero():
		c.failsAt = c.now()
		return nil
	case c.now().Sub(c.failsAt) < lastingFailure:
		return nil
	}

	c.changes.Report(err)
	return err
}

func (c *ClusterWatch) nodeWatches() []*nodeWatch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Values(c.nodes))
}

// Run makes the requests that no scrape waits for, until ctx ends. Each step of each node runs by itself, so one that hangs delays no other.
func (c *ClusterWatch) Run(ctx context.Context) error {
	var rounds sync.WaitGroup
	defer rounds.Wait()

	for wait.Sleep(ctx, roundInterval) == nil {
		c.mu.Lock()
		isIdle := c.now().Sub(c.readAt) > idleAfter
		c.mu.Unlock()
		if isIdle {
			continue
		}

		c.grantRefreshes()
		for _, n := range c.nodeWatches() {
			for _, step := range n.steps {
				if step.isBusy.CompareAndSwap(false, true) {
					rounds.Go(func() {
						defer step.isBusy.Store(false)
						step.run(ctx)
					})
				}
			}
		}
	}
	return nil
}
