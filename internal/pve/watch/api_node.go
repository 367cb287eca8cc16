package watch

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// processInterval is the time between two reads of the guests of a node whose pvestatd reports nothing. A result counts twice as long.
	processInterval = 30 * time.Second
	// processPause replaces processInterval after two timeouts in a row.
	processPause = 15 * time.Minute
)

// A NodeView is what a ClusterWatch knows about one node.
type NodeView struct {
	// Tasks is current only if HasAllTasks is set. Otherwise, only its counters and its past events are valid.
	Tasks       TaskCounts
	HasAllTasks bool

	Signs         pve.ShutdownSigns
	Boot          time.Time      // zero if it is unknown
	BootID        string         // different for each boot; "" while it is unknown
	WasShutDown   pve.Bool       // before Boot
	FailedBackups *FailedBackups // nil while they are unknown

	// Zone is the time zone of the node. It is nil while that is unknown.
	Zone *time.Location
	// ClockAhead is how far the clock of the node is ahead of ours. It is 0 while that is unknown.
	ClockAhead time.Duration

	// Processes has the guests that run, as the node itself lists them. It is nil unless the node's pvestatd reports nothing.
	Processes map[pve.GuestID]bool

	// These two are empty unless they were read recently. The jobs can be of guests that have left the node since.
	Replication  []pve.ReplicationJob
	Subscription pve.Subscription

	// CountedBy identifies the watch that has counted Tasks. A node that leaves the cluster and joins again gets a new one.
	CountedBy string

	isOnline         bool
	backupsReadAfter *time.Time
	knownTasks       []NodeTask // some can be missing unless HasAllTasks is set
}

// A nodeWatch follows one node through the API.
type nodeWatch struct {
	name    string
	id      string
	begun   time.Time
	cluster *ClusterWatch
	reader  *apiTasks
	tasks   *TaskWatch
	backups *BackupTracker
	steps   []*roundStep

	replication  slowFact[[]pve.ReplicationJob]
	subscription slowFact[pve.Subscription]
	hasUnreadLog atomic.Bool // its last read has failed

	hasCheckedBackups atomic.Bool

	// Each of the fields up to mu belongs to one of the steps.
	refreshedAt     time.Time // of a configuration
	backupLog       *source.ChangeLog
	replaced        map[string]time.Time // the guests that lastBackups has been told of
	replicated      []int                // the VMIDs of its guests that have a replication job
	replicationLog  *source.ChangeLog
	subscriptionLog *source.ChangeLog
	taskLogsLog     *source.ChangeLog

	needsLog *source.ChangeLog
	offerLog *source.ChangeLog

	mu           sync.Mutex
	online       bool
	isSilent     bool // it is online, and its pvestatd reports nothing
	clock        bootClock
	guests       []pve.Guest // without templates
	templates    []pve.Guest
	lostStorages []string
	lostAt       time.Time
	processes    map[pve.GuestID]bool
	processesAt  time.Time
	offer        nodeOffer
	listTimeouts int // of requests for its guests, in a row
	// backupsReadAfter is the time after which the logs of its backups are read. It is nil until the first round with its tasks.
	backupsReadAfter *time.Time
}

// A roundStep is a part of the requests for a node that no scrape waits for. It runs in each round, unless its last run has not ended.
type roundStep struct {
	run    func(context.Context)
	isBusy atomic.Bool
}

// newNodeWatch returns the watch of a node whose part of /cluster/tasks is listed. c.mu must be locked.
func newNodeWatch(c *ClusterWatch, name string, listed []NodeTask) *nodeWatch {
	log := c.log.With("node", name)
	n := &nodeWatch{name: name, id: fmt.Sprint(name, "@", c.listings), begun: c.now(), cluster: c}
	n.reader = newAPITasks(name, c.api, c.now, log)
	n.backupLog = source.NewChangeLog(log, "cannot check for failed backups", "failed backups are checked again")
	n.replicationLog = source.NewChangeLog(log, "cannot read the replication jobs", "the replication jobs are read again")
	n.subscriptionLog = source.NewChangeLog(log, "cannot read the subscription", "the subscription is read again")
	n.taskLogsLog = source.NewChangeLog(log, "cannot read the log of a task", "the logs of tasks are read again")
	n.needsLog = source.NewChangeLog(log, "cannot read an HA guest for the forecast", "the HA guests are read again")
	n.offerLog = source.NewChangeLog(log, "cannot read the node for the forecast", "the node is read for the forecast again")
	n.replication.interval = replicationInterval
	n.subscription.interval = subscriptionInterval

	// A failed read of a log is in the error of the node, so the TaskWatch need not log it.
	n.tasks = newWatchOf(name, n.reader, c.now, source.NewStats(name, c.now), slog.New(slog.DiscardHandler))
	n.tasks.ended.skip(listed) // an earlier exporter may have counted them, and our clock cannot tell that
	n.reader.onConversion = n.tasks.followConversion
	n.backups = n.newBackupTracker()

	n.steps = []*roundStep{
		{run: n.ifOnline(n.readProcesses)},
		{run: n.ifOnline(n.readConfigs)},
		{run: n.ifOnline(n.readFacts)},
		{run: n.ifOnline(n.readBackupLogs)},
		{run: n.ifOnline(n.readTaskLogs)},
		{run: n.ifOnline(c.readSchedules)},
		{run: n.checkBackups},
	}
	n.steps = append(n.steps, n.forecastSteps()...)
	return n
}

// follow takes the rows of the node in /cluster/resources, and returns what they show about its boot.
func (n *nodeWatch) follow(online bool, rows []*pve.Resource, now time.Time) bootClock {
	n.mu.Lock()
	defer n.mu.Unlock()

	var uptime pve.Int
	var lost []string
	n.guests = n.guests[:0]
	n.templates = nil
	for _, r := range rows {
		switch {
		case r.Type == "node":
			uptime = r.Uptime
		case r.Type == "storage" && r.Status != "available" && pve.ParseContent(string(r.Content)).MayHoldGuests():
			lost = append(lost, string(r.Storage))
		case r.VMID.Known && r.Template.V:
			n.templates = append(n.templates, r.Guest())
		case r.VMID.Known:
			n.guests = append(n.guests, r.Guest())
		}
	}

	n.online = online
	n.clock.followClock(now)
	if !online {
		return n.clock
	}

	n.clock.observe(uptime, now)

	// Without pvestatd, no storage has a status.
	if uptime.Known {
		if slices.ContainsFunc(lost, func(name string) bool { return !slices.Contains(n.lostStorages, name) }) {
			n.lostAt = now
		}
		n.lostStorages = lost
	}
	return n.clock
}

// setSilent notes whether the node is silent. The list of its processes counts only as long as it is.
func (n *nodeWatch) setSilent(isSilent bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.isSilent = isSilent
	if !isSilent {
		n.processes = nil
		n.listTimeouts = 0
	}
}

// readTasks evaluates a listing, or a later one. Its error is that of the node's tasks or configurations, and nil for an offline node.
func (n *nodeWatch) readTasks(ctx context.Context, listing *nodeListing) (NodeView, error) {
	counts, err := n.tasks.Tasks(ctx)
	if err == nil && n.reader.summary.Load().number < listing.number { // it has joined the read of an earlier listing
		counts, err = n.tasks.Tasks(ctx)
	}

	n.identifyBoot()
	v := n.lastView()
	v.Tasks = counts
	summary := n.reader.summary.Load()
	v.HasAllTasks = listing.online && summary.complete && summary.number >= listing.number && err == nil
	if !listing.online {
		return v, nil
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	return v, cmp.Or(err, n.cluster.configs.lastingError(n.guests))
}

// identifyBoot gives the current boot its ID, once all tasks of that boot were read.
func (n *nodeWatch) identifyBoot() {
	summary := n.reader.summary.Load()
	n.mu.Lock()
	defer n.mu.Unlock()
	if summary.complete && !n.clock.boot.IsZero() && summary.listedBoot.Equal(n.clock.boot) {
		n.clock.identify(summary.boot, summary.startAll)
	}
}

// lastView returns what is known without a current list of tasks.
func (n *nodeWatch) lastView() NodeView {
	summary := n.reader.summary.Load()
	v := NodeView{Tasks: *n.tasks.last.Load(), Signs: summary.signs, FailedBackups: n.failedBackups(), knownTasks: summary.tasks}
	v.Replication, _, _ = n.replication.get(n.cluster.now())   // ReplicationStatus has the error
	v.Subscription, _, _ = n.subscription.get(n.cluster.now()) // the error is logged

	n.mu.Lock()
	defer n.mu.Unlock()
	v.CountedBy = n.id
	v.isOnline = n.online
	v.backupsReadAfter = n.backupsReadAfter
	v.Zone = n.reader.clock.zone()
	v.ClockAhead, _ = n.reader.clock.reading().offset(n.cluster.now())

	v.Boot = n.clock.boot
	v.BootID = n.clock.id
	if summary.listedBoot.Equal(v.Boot) {
		v.Boot = summary.boot
		v.WasShutDown = summary.wasShutDown
	}

	// A guest that has arrived since the read would seem to be off.
	isUnlisted := func(g pve.Guest) bool { _, listed := n.processes[g.ID()]; return !listed }
	if n.cluster.now().Sub(n.processesAt) < 2*processInterval && !slices.ContainsFunc(n.guests, isUnlisted) {
		v.Processes = n.processes
	}
	return v
}

// ifOnline returns a step that does nothing while the node is offline.
func (n *nodeWatch) ifOnline(step func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		if n.isOnline() {
			step(ctx)
		}
	}
}

// readTaskLogs reads the logs that the last read of the tasks has not got, and reports each log that fails.
func (n *nodeWatch) readTaskLogs(ctx context.Context) {
	n.reader.logs.readDue(ctx)

	err := cmp.Or(n.reader.backups.firstError(), n.reader.logs.firstError())
	if ctx.Err() == nil {
		n.taskLogsLog.Report(err)
		n.hasUnreadLog.Store(err != nil)
	}
}

func (n *nodeWatch) isOnline() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.online
}

func (n *nodeWatch) readBackupSetup(ctx context.Context) (BackupSetup, error) {
	c := n.cluster
	c.mu.Lock()
	members, resources := c.members, c.resources
	c.mu.Unlock()

	members.Node = n.name
	return readAPIBackupSetup(ctx, c.api, members, resources, n.reader.clock.nodeTime())
}

// readProcesses asks the node which guests run, if its pvestatd does not say. What hangs pvestatd can hang this request too, and with it
// one of the three workers of pvedaemon. So it pauses after timeouts.
func (n *nodeWatch) readProcesses(ctx context.Context) {
	now := n.cluster.now()
	n.mu.Lock()
	interval := processInterval
	if n.listTimeouts > 1 {
		interval = processPause
	}
	isDue := n.isSilent && now.Sub(n.processesAt) >= interval
	n.mu.Unlock()
	if !isDue {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	guests, err := pve.ReadNodeGuests(ctx, n.cluster.api, n.name)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.processesAt = now
	n.processes = nil
	if ctx.Err() != nil || pve.IsKind(err, pve.Timeout) {
		n.listTimeouts++
	} else {
		n.listTimeouts = 0
	}
	if err != nil {
		return // the alert about pvestatd says that data is missing
	}

	n.processes = make(map[pve.GuestID]bool, len(guests))
	for _, g := range guests {
		n.processes[g.ID()] = g.IsOn()
	}
}

func (n *nodeWatch) readConfigs(ctx context.Context) {
	c := n.cluster
	n.mu.Lock()
	round := configRound{guests: slices.Clone(n.guests), lostStorages: n.lostStorages, lostAt: n.lostAt, now: c.now()}
	for i, g := range round.guests {
		if runs, listed := n.processes[g.ID()]; listed && !runs {
			round.guests[i].Status = pve.StatusStopped
		}
	}
	n.mu.Unlock()

	mayRefresh := round.now.Sub(n.refreshedAt) >= configRetry
	if mayRefresh {
		n.refreshedAt = round.now
	}

	for _, g := range c.configs.next(round, mayRefresh) {
		if c.configs.read(ctx, c.api, g, round.now) != nil {
			return // the node may hang
		}
	}
}
