package watch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// nodeRequestTimeout limits a request that goes to one node.
	nodeRequestTimeout = 10 * time.Second
	// maxNodeTasks is about the number of tasks that a node keeps in its files.
	maxNodeTasks = 2000
	// listedTasks is the number of tasks from which /cluster/tasks leaves out the oldest ended ones of a node (pve-common,
	// RESTEnvironment.pm, active_workers).
	listedTasks = 25
)

var errNodeOffline = errors.New("the node is offline")

// A nodeListing is what one scrape has read about a node from the lists of the cluster.
type nodeListing struct {
	number uint64     // rises with each scrape
	tasks  []NodeTask // the node's part of /cluster/tasks
	online bool
	boot   time.Time // calculated from the uptime
	// seenBeforeBoot is when the node last reported an uptime before that boot. It is zero if this exporter has not seen that.
	seenBeforeBoot time.Time
}

// A taskSummary is what apiTasks knows after a listing.
type taskSummary struct {
	number      uint64    // of the listing
	listedBoot  time.Time // the boot of the listing
	boot        time.Time // listedBoot, or the exact time that the tasks show for it
	startAll    NodeTask  // of the last boot that has one
	complete    bool      // no task is missing
	signs       pve.ShutdownSigns
	wasShutDown pve.Bool   // before the last boot
	tasks       []NodeTask // by their start
}

// apiTasks is the taskReader of a node for an exporter with only a token. It follows /cluster/tasks, which has only the running and the
// newest tasks. It asks the node itself at the start, and whenever that list may have dropped a task.
type apiTasks struct {
	node string
	api  pve.API
	now  func() time.Time

	listing atomic.Pointer[nodeListing] // the input of the next call of list
	summary atomic.Pointer[taskSummary]
	clock   *nodeClock
	logs    *taskLogs
	backups *backupLogs
	// onConversion is called within a read if the times of all tasks have moved.
	onConversion func(by time.Duration)

	// These fields need no lock, because only one read runs at a time.
	current  nodeListing
	byUPID   map[string]NodeTask
	sorted   []NodeTask // the values of byUPID, by their start
	changed  bool       // sorted has changed since list last returned it, or a log was pending then
	complete bool       // no task is missing
	gapStart time.Time  // missing tasks have begun at this time or later, by the clock of the node

	texts       map[string]string // the logs that the current read has got, by UPID
	logDeadline time.Time         // until when the current read waits for logs

	// ahead is how far the clock of the node is ahead of ours. All times in byUPID are from our clock.
	ahead      time.Duration
	knowsAhead bool
	listedAt   time.Time // the start of the last read
}

func newAPITasks(node string, api pve.API, now func() time.Time, log *slog.Logger) *apiTasks {
	a := &apiTasks{node: node, api: api, now: now, byUPID: map[string]NodeTask{}}
	a.clock = &nodeClock{node: node, api: api, now: now}
	a.clock.changes = source.NewChangeLog(log, "cannot read the time and the time zone of a node", "the time of the node is read again")
	a.logs = newTaskLogs(api, now)
	a.backups = &backupLogs{api: api, now: now}
	a.listing.Store(&nodeListing{})
	a.summary.Store(&taskSummary{})
	return a
}

func (a *apiTasks) list() ([]NodeTask, bool, error) {
	before := a.current
	a.current = *a.listing.Load()
	a.texts = map[string]string{}
	a.logDeadline = time.Now().Add(logWait)

	if a.complete && a.mayHaveDropped(before.tasks, a.current.tasks) {
		a.complete = false
		a.gapStart = a.firstUnsettledStart()
	}
	a.followClock()
	a.merge(a.current.tasks)
	if !a.complete {
		a.summarize() // the node can take long to answer, or be on its way down
		if err := a.askNode(); err != nil {
			return nil, false, err
		}
	}

	a.summarize()
	changed := a.changed
	a.changed = false
	if changed {
		a.backups.follow(a.sorted)
	}
	return a.sorted, changed, nil
}

// mayHaveDropped reports whether the cluster's list may have dropped a task, or the end of one, since the last list. Proxmox VE drops the
// ended task with the oldest start first. So no new task is missing while the list still has one that had ended before.
func (a *apiTasks) mayHaveDropped(before, now []NodeTask) bool {
	listed := make(map[string]bool, len(now))
	overlaps := false
	for _, t := range now {
		listed[t.UPID] = true
		overlaps = overlaps || !t.End.IsZero() && !a.byUPID[t.UPID].End.IsZero()
	}

	hasVanished := func(t NodeTask) bool { return a.byUPID[t.UPID].End.IsZero() && !listed[t.UPID] }
	if slices.ContainsFunc(before, hasVanished) {
		return true
	}
	return !overlaps && len(before)+len(now) > 0
}

// firstUnsettledStart returns the start of the oldest running task, or else that of the newest task. It is from the clock of the node.
func (a *apiTasks) firstUnsettledStart() time.Time {
	if len(a.sorted) == 0 {
		return time.Time{}
	}

	first := a.sorted[len(a.sorted)-1]
	if i := slices.IndexFunc(a.sorted, func(t NodeTask) bool { return t.End.IsZero() }); i >= 0 {
		first = a.sorted[i]
	}
	return onNodeClock(first).Start
}

// askNode reads the missing tasks from the node.
func (a *apiTasks) askNode() error {
	if !a.current.online {
		return errNodeOffline
	}

	query := fmt.Sprintf("tasks?source=all&limit=%d", maxNodeTasks)
	if !a.gapStart.IsZero() {
		// The margin is for a clock that was set back, or a task in the future would hide all others.
		query += fmt.Sprint("&since=", min(a.gapStart.Unix(), a.now().Add(a.ahead).Unix())-int64(clockTolerance.Seconds()))
	}

	ctx, cancel := context.WithTimeout(context.Background(), nodeRequestTimeout)
	defer cancel()
	tasks, err := readNodeTasks(ctx, a.api, pve.NodePath(a.node, query))
	if err != nil {
		return err
	}

	// The node lists each task that runs. So it has lost any other that is still noted as running, as a crash can do.
	for upid, t := range a.byUPID {
		if t.End.IsZero() && !slices.ContainsFunc(tasks, func(own NodeTask) bool { return own.UPID == upid }) {
			delete(a.byUPID, upid)
		}
	}
	a.merge(tasks)
	a.sort()
	a.complete = true
	return nil
}

// isNews reports whether a task is new, or has ended since it was last listed.
func (a *apiTasks) isNews(t NodeTask) bool {
	known, isKnown := a.byUPID[t.UPID]
	return !isKnown || known.End.IsZero() && !t.End.IsZero()
}

// merge adds the tasks that are new, or have ended. If their times are still in the future after the correction by a.ahead, it moves them
// back so that the last one is now. Otherwise a stop would not count until our clock has reached it, and look like a crash.
func (a *apiTasks) merge(tasks []NodeTask) {
	var news []NodeTask
	ahead := a.ahead
	for _, t := range tasks {
		if a.isNews(t) {
			news = append(news, t)
			ahead = max(ahead, later(t.Start, t.End).Sub(a.now()))
		}
	}
	if news == nil {
		return
	}
	if ahead <= a.ahead+clockTolerance {
		ahead = a.ahead
	}

	for _, t := range news {
		a.byUPID[t.UPID] = t.movedBy(-ahead)
	}
	a.sort()
}

// sort sets a.sorted, and forgets the oldest ended tasks beyond maxNodeTasks.
func (a *apiTasks) sort() {
	a.sorted = sortedByStart(a.byUPID)
	a.changed = true
	if len(a.sorted) <= maxNodeTasks {
		return
	}

	oldest := a.sorted[len(a.sorted)-maxNodeTasks].Start
	maps.DeleteFunc(a.byUPID, func(_ string, t NodeTask) bool { return !t.End.IsZero() && t.End.Before(oldest) })
	a.sorted = sortedByStart(a.byUPID)
}

// summarize stores the summary for the current listing.
func (a *apiTasks) summarize() {
	s := *a.summary.Load()
	isSame := !a.changed && s.complete && a.complete && s.listedBoot.Equal(a.current.boot)
	if !isSame {
		s = taskSummary{complete: a.complete, listedBoot: a.current.boot, signs: shutdownSigns(a.sorted)}
		s.boot = exactBoot(a.current.boot, a.sorted)
		s.startAll = lastStartAllOfBoot(a.sorted)
	}

	switch {
	case isSame:
	case a.complete:
		s.wasShutDown = wasShutDownBefore(s.boot, a.current.seenBeforeBoot, a.sorted)
	case isBurstOfStops(a.current.tasks):
		s.signs = withDroppedStopAll(s.signs)
	}

	s.number = a.current.number
	s.tasks = a.sorted
	a.summary.Store(&s)
}

// isBurstOfStops reports whether the list of a node is full, and each ended task in it is a stop. The shutdown of many guests pushes its
// own task stopall out of the list. Running tasks stay there, such as the shell in which the user has typed "reboot".
func isBurstOfStops(tasks []NodeTask) bool {
	isStop := func(t NodeTask) bool { return t.Type.PowersOff() }
	isOther := func(t NodeTask) bool { return !isStop(t) && !t.End.IsZero() }
	return len(tasks) >= listedTasks && slices.ContainsFunc(tasks, isStop) && !slices.ContainsFunc(tasks, isOther)
}

// Log returns the log of a task, or errLogPending if that does not arrive at once.
func (a *apiTasks) Log(t NodeTask) (string, error) {
	if t.Type.Effect() == pve.BacksUp {
		return a.backups.get(t.UPID)
	}
	if log, isRead := a.texts[t.UPID]; isRead {
		return log, nil
	}
	if !a.current.online {
		return "", errNodeOffline
	}

	log, err := a.logs.get(t, a.logDeadline)
	switch {
	case err == nil:
		a.texts[t.UPID] = log
	case errors.Is(err, errLogPending):
		a.changed = true
	}
	return log, err
}

// backupLog returns no lines, because backupLogs evaluates them in the background.
func (a *apiTasks) backupLog(NodeTask) (string, error) { return "", nil }

func (a *apiTasks) bootTime(time.Time) time.Time { return a.summary.Load().boot }

func (a *apiTasks) replicationState() ([]byte, error) { return nil, nil }
