package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// nodeRequestTimeout limits a request that goes to one node.
	nodeRequestTimeout = 10 * time.Second
	// clockInterval is the time between two comparisons of the clock of a node with ours.
	clockInterval = time.Hour
	// maxNodeTasks is about the number of tasks that a node keeps in its files.
	maxNodeTasks = 2000
	// listedTasks is the number of tasks from which /cluster/tasks leaves out the oldest ended ones of a node (pve-common,
	// RESTEnvironment.pm, active_workers).
	listedTasks = 25
	// apiLookBack is how far back failed backups count when the exporter starts. It covers a weekly job, because an exporter with only a
	// token saves no list of them.
	apiLookBack = 8 * 24 * time.Hour
)

var errNodeOffline = errors.New("the node is offline")

// A nodeListing is what one scrape has read about a node from the lists of the cluster.
type nodeListing struct {
	number uint64     // rises with each scrape
	tasks  []NodeTask // the node's part of /cluster/tasks
	online bool
	boot   time.Time
	// seenBeforeBoot is when the node last reported an uptime before that boot. It is zero if this exporter has not seen that.
	seenBeforeBoot time.Time
}

// A taskSummary is what apiTasks knows after a listing.
type taskSummary struct {
	number      uint64    // of the listing
	boot        time.Time // of the listing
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
	zone    atomic.Pointer[time.Location]
	late    lateLogs

	// These fields need no lock, because only one read runs at a time.
	current  nodeListing
	byUPID   map[string]NodeTask
	sorted   []NodeTask        // the values of byUPID, by their start
	changed  bool              // sorted has changed since list last returned it
	complete bool              // no task is missing
	gapStart time.Time         // missing tasks have begun at this time or later, by the clock of the node
	logs     map[string]string // those that the current read has needed, by UPID
	logErr   error             // why the node has not answered in the current read; it is not asked again in that read
	// ahead is how far the clock of the node is ahead of ours. All times in byUPID are from our clock.
	ahead        time.Duration
	clockAskedAt time.Time
	// readsBackups is the time from which the logs of backups are read. It is zero until a backup has failed.
	readsBackups time.Time
}

func newAPITasks(node string, api pve.API, now func() time.Time) *apiTasks {
	a := &apiTasks{node: node, api: api, now: now, byUPID: map[string]NodeTask{}}
	a.listing.Store(&nodeListing{})
	a.summary.Store(&taskSummary{})
	return a
}

func (a *apiTasks) list() ([]NodeTask, bool, error) {
	before := a.current
	a.current = *a.listing.Load()
	a.logs = map[string]string{}
	a.logErr = nil

	if a.complete && a.mayHaveDropped(before.tasks, a.current.tasks) {
		a.complete = false
		a.gapStart = a.firstUnsettledStart()
	}
	a.readClock()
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
	id, _ := pve.ParseUPID(first.UPID) // readNodeTasks has checked it
	return id.Start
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

// readClock compares the clock of the node with ours, if that is due. The order of its tasks and its boot depends on that, because we
// calculate the boot from an uptime. After an error, the last result stays.
func (a *apiTasks) readClock() {
	if !a.current.online || a.now().Sub(a.clockAskedAt) < clockInterval {
		return
	}
	a.clockAskedAt = a.now()

	ctx, cancel := context.WithTimeout(context.Background(), nodeRequestTimeout)
	defer cancel()
	clock, err := pve.ReadNodeClock(ctx, a.api, a.node)
	if err != nil {
		return
	}

	a.zone.Store(clock.Zone)
	a.ahead = clock.Time.Sub(a.now()).Round(time.Second)
	if a.ahead.Abs() <= nodeRequestTimeout { // the request can have taken that long
		a.ahead = 0
	}
}

// merge adds the tasks that are new, or have ended. If their times are still in the future after the correction by a.ahead, it moves them
// back so that the last one is now. Otherwise a stop would not count until our clock has reached it, and look like a crash.
func (a *apiTasks) merge(tasks []NodeTask) {
	var news []NodeTask
	ahead := a.ahead
	for _, t := range tasks {
		if known, is := a.byUPID[t.UPID]; !is || known.End.IsZero() && !t.End.IsZero() {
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
		t.Start = t.Start.Add(-ahead)
		if !t.End.IsZero() {
			t.End = t.End.Add(-ahead)
		}
		a.byUPID[t.UPID] = t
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
	isSame := !a.changed && s.complete && a.complete && s.boot.Equal(a.current.boot)
	if !isSame {
		s = taskSummary{complete: a.complete, boot: a.current.boot, signs: shutdownSigns(a.sorted)}
	}

	switch {
	case isSame:
	case a.complete:
		s.wasShutDown = wasShutDownBefore(a.current.boot, a.current.seenBeforeBoot, a.sorted)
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

// Log reads the log of a task, at most once in each read of the tasks. After a failure, it returns what the background has read.
func (a *apiTasks) Log(t NodeTask) (string, error) {
	if log, read := a.logs[t.UPID]; read {
		return log, nil
	}
	if !a.current.online {
		return "", errNodeOffline
	}

	log, isLate, err := a.late.take(t, a.now())
	if !isLate {
		if log, err = a.askForLog(t); err != nil {
			a.late.add(t, err, a.now())
		}
	}
	if err == nil {
		a.logs[t.UPID] = log
	}
	return log, err
}

func (a *apiTasks) askForLog(t NodeTask) (string, error) {
	if a.logErr != nil {
		return "", a.logErr
	}

	ctx, cancel := context.WithTimeout(context.Background(), nodeRequestTimeout)
	defer cancel()
	log, err := pve.ReadTaskLog(ctx, a.api, a.node, t.UPID)
	if !pve.IsKind(err, pve.Server) {
		a.logErr = err
	}
	return log, err
}

// backupLog reads only the logs that can show a failed backup or its repair: those from the first failure within apiLookBack on. It
// relies on being called in the order in which the tasks have ended.
func (a *apiTasks) backupLog(t NodeTask) (string, error) {
	if a.readsBackups.IsZero() && !t.OK() && a.now().Sub(t.End) <= apiLookBack {
		a.readsBackups = t.End
	}
	if a.readsBackups.IsZero() || t.End.Before(a.readsBackups) {
		return "", nil
	}
	return a.Log(t)
}

func (a *apiTasks) bootTime(time.Time) time.Time { return a.current.boot }

func (a *apiTasks) replicationState() ([]byte, error) { return nil, nil }
