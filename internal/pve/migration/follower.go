package migration

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/wait"
)

// MaxAge is how long the numbers of a migration are still shown after the last report of progress.
const MaxAge = 15 * time.Second

// stalledAfter is the time without sent memory from which a migration makes no progress. The same holds for the samples of QEMU.
const stalledAfter = 30 * time.Second

// An overview still shows a migration for endedRetention after its end. It shows at most maxEndedShown of these ended migrations.
const (
	endedRetention = 2 * time.Minute
	maxEndedShown  = 3
)

// maxParallelLogReads is the number of task logs that are read at the same time. The API of a node has three workers.
const maxParallelLogReads = 3

// The request for the time of a node has a short limit and is repeated slowly, so that the logs are read in time even if it hangs.
const (
	clockTimeout = 2 * time.Second
	clockRetry   = time.Minute
)

// Current returns the migration tasks that an overview shows: first the running ones, oldest first, and then those that have just ended,
// newest first.
func Current(tasks []pve.Task, now time.Time) []pve.Task {
	var running, ended []pve.Task
	for _, t := range tasks {
		switch {
		case !t.Type.MigratesGuest():
		case t.Runs():
			running = append(running, t)
		case now.Sub(t.End()).Abs() < endedRetention && !migratedAgain(t, tasks):
			ended = append(ended, t)
		}
	}

	slices.SortFunc(running, func(a, b pve.Task) int {
		return cmp.Or(cmp.Compare(a.StartTime.V, b.StartTime.V), cmp.Compare(a.UPID, b.UPID))
	})
	slices.SortFunc(ended, func(a, b pve.Task) int { return cmp.Or(b.End().Compare(a.End()), cmp.Compare(a.UPID, b.UPID)) })
	return append(running, ended[:min(len(ended), maxEndedShown)]...)
}

// migratedAgain reports whether the guest of task t has a later migration, which makes the result of t outdated.
func migratedAgain(t pve.Task, tasks []pve.Task) bool {
	return slices.ContainsFunc(tasks, func(later pve.Task) bool {
		return later.Type == t.Type && later.ID == t.ID && later.StartTime.V > t.StartTime.V
	})
}

// A Cluster looks up the guests and nodes of migrations. cluster.State implements it.
type Cluster interface {
	Guest(vmid int) (pve.Guest, bool)
	IsKnownOffline(node string) bool
}

// A Follower reads the logs of migrations, each line once. It is not safe for concurrent use.
type Follower struct {
	API func(node string) pve.API // returns the API through which the tasks of a node are read
	Now func() time.Time
	// Sample returns what QEMU reports of a VM that sends its memory. It is called concurrently, and may be nil.
	Sample func(ctx context.Context, vmid int, t pve.Task) (s Sample, found bool)

	logs map[string]*taskLog // by UPID
}

// A taskLog is the log of one task, as far as it has been read.
type taskLog struct {
	parser
	lines  int
	readAt time.Time // the last successful read, by our clock

	clockOffset    time.Duration // how far the clock of the task's node is ahead of ours
	hasClockOffset bool          // clockOffset has been measured
	clockFailedAt  time.Time
}

// Read returns the progress of the given tasks, and forgets the logs of all other tasks. A migration whose log cannot be read has the phase
// Unknown.
func (f *Follower) Read(ctx context.Context, tasks []pve.Task, c Cluster) []Progress {
	logs := map[string]*taskLog{}
	var shown []pve.Task
	for _, t := range tasks {
		id := guestOf(t)
		g, found := c.Guest(id.VMID)
		// The tasks of a lost node stay in the list as running, even after HA has restarted the guest elsewhere. Skip such a task once its
		// guest is on another node.
		recovered := t.Runs() && c.IsKnownOffline(t.Node) && found && g.Node != t.Node
		if recovered || id.VMID == 0 || logs[t.UPID] != nil {
			continue
		}

		log := f.logs[t.UPID]
		if log == nil {
			log = &taskLog{parser: newParser(pve.UnixTime(t.StartTime))}
		}
		logs[t.UPID] = log
		shown = append(shown, t)
	}
	f.logs = logs

	all, _ := parallel.MapLimit(shown, maxParallelLogReads, func(t pve.Task) (Progress, error) {
		p := f.progress(ctx, t, c.IsKnownOffline(t.Node))
		if !c.IsKnownOffline(t.Node) {
			p = withLostTarget(p, c)
		}

		p.UPID = t.UPID
		p.Guest = guestOf(t)
		p.Source = t.Node
		g, _ := c.Guest(p.Guest.VMID)
		p.Name = g.Name
		return p, nil // a failed read is in p, as the phase Unknown with a reason
	})
	return all
}

// withLostTarget checks whether the target node of p is offline, and if so returns p with that as its reason. The log does not show a lost
// target: the task on the source node waits for it for minutes, and writes nothing.
func withLostTarget(p Progress, c Cluster) Progress {
	if p.Target == "" || p.Phase == Done || !c.IsKnownOffline(p.Target) {
		return p
	}

	lost := "the target " + p.Target + " is offline"
	if p.Phase == Failed {
		return p.withoutNumbers(Failed, p.Reason+"; "+lost)
	}
	return p.withoutNumbers(Unknown, lost)
}

func guestOf(t pve.Task) pve.GuestID {
	if t.Type == pve.TaskMigrateContainer {
		return pve.GuestIDOfKind(pve.KindContainer, string(t.ID))
	}
	return pve.GuestIDOfKind(pve.KindVM, string(t.ID))
}

// progress reads the new lines of a task's log, and returns the state of the migration. offline is true if the task's node is offline.
func (f *Follower) progress(ctx context.Context, t pve.Task, offline bool) Progress {
	log := f.logs[t.UPID]
	var err error
	if !offline && !log.progress.Ended() {
		err = f.readLines(ctx, t, log)
	}

	nodeTime := f.Now().Round(0).Add(log.clockOffset)
	age := nodeTime.Sub(log.reportedAt)
	switch {
	case log.progress.Ended():
	case !t.Runs():
		// The task has ended, but the log has no final line, as after a kill. Take the result from the task list. Apply that result only to
		// a copy of the parser. If the log was merely unreadable, the next call then reads it again.
		ended := log.parser
		ended.end(string(t.Status))
		return ended.progress
	case offline:
		return log.progress.withoutNumbers(Unknown, t.Node+" is offline")
	case err != nil:
		return log.progress.withoutNumbers(Unknown, "cannot read the task log: "+err.Error())
	case log.progress.Sending() && age > MaxAge:
		p := log.progress.withoutNumbers(Unknown, "the task has reported no progress for "+human.RoundedDuration(age))
		p.isStalled = log.progress.sendsMemory() && age >= stalledAfter
		return p
	case log.progress.sendsMemory() && f.Sample != nil:
		if s, found := f.Sample(ctx, guestOf(t).VMID, t); found {
			// Store in the parser that the first pass is over. Otherwise the phase would go back to Memory if the next sample is missing.
			if s.Pass > 1 {
				log.enterChanges()
			}
			return s.refine(log.progress)
		}
	}
	return log.progress
}

// readLines reads and parses the new lines of a log. It keeps the lines that it got before an error, so a log that is too long for the
// timeout of one call is read in several calls.
func (f *Follower) readLines(ctx context.Context, t pve.Task, log *taskLog) error {
	lines, err := pve.ReadTaskLines(ctx, f.API(t.Node), t.Node, t.UPID, log.lines)
	now := f.Now()
	before := log.reports
	for _, line := range lines {
		log.add(line)
	}
	log.lines += len(lines)
	if err != nil {
		return err
	}

	// If our clock was set, the times that were converted from it are wrong.
	if step := wait.ClockStep(log.readAt, now); step.Abs() >= time.Second {
		log.readAt = log.readAt.Round(0).Add(step)
		log.clockOffset -= step
		log.hasClockOffset = false
	}
	if log.progress.Sending() && !log.hasClockOffset && now.Sub(log.clockFailedAt) >= clockRetry {
		f.compareClocks(ctx, t.Node, log)
	}

	// A new progress line must have been written between the previous read and now. Its timestamp can be wrong, so limit reportedAt to that
	// range. Adding clockOffset converts our times to the clock of the node.
	if earliest := log.readAt.Add(log.clockOffset); log.reports > before && log.reportedAt.Before(earliest) {
		log.reportedAt = earliest
	}
	if latest := now.Add(log.clockOffset); log.reportedAt.After(latest) {
		log.reportedAt = latest
	}
	log.readAt = now
	return nil
}

// compareClocks measures the offset of the clock of the node that writes the log. Until that succeeds, the offset is taken as 0, or
// as the last one.
func (f *Follower) compareClocks(ctx context.Context, node string, log *taskLog) {
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()

	clock, err := pve.ReadNodeClock(ctx, f.API(node), node)
	if err != nil {
		log.clockFailedAt = f.Now()
		return
	}
	log.clockOffset = clock.Time.Sub(f.Now())
	log.hasClockOffset = true
}
