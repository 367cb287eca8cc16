package migration

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// MaxAge is the time after which the numbers of a migration are no longer shown.
const MaxAge = 15 * time.Second

// Which migrations are shown after their end.
const (
	endedRetention = 2 * time.Minute
	maxEndedShown  = 3
)

// maxParallelLogReads is the number of requests at the same time. The API of a node has three workers.
const maxParallelLogReads = 3

// Current returns the tasks that an overview shows: the migrations that run, the oldest first, and then the last that have ended.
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

// migratedAgain reports whether a later migration of the guest has made the result of a task outdated.
func migratedAgain(t pve.Task, tasks []pve.Task) bool {
	return slices.ContainsFunc(tasks, func(later pve.Task) bool {
		return later.Type == t.Type && later.ID == t.ID && later.StartTime.V > t.StartTime.V
	})
}

// A Cluster has the guests and nodes of migrations. cluster.State is one.
type Cluster interface {
	Guest(vmid int) (pve.Guest, bool)
	IsKnownOffline(node string) bool
}

// A Follower reads the logs of migrations, each line once. It is not safe for concurrent use.
type Follower struct {
	API func(node string) pve.API // that reads the tasks of a node
	Now func() time.Time
	// Sample returns what QEMU reports of a VM that sends its memory. It is called concurrently, and may be nil.
	Sample func(ctx context.Context, vmid int, t pve.Task) (s Sample, found bool)

	logs map[string]*taskLog // by UPID
}

// A taskLog is a log as far as it was read.
type taskLog struct {
	parser
	lines  int
	readAt time.Time // by our clock

	clockOffset    time.Duration // the clock of the node, of ours
	hasClockOffset bool          // the clocks
}

// Read returns the progress of tasks, and forgets all others. A migration whose log cannot be read has the phase Unknown.
func (f *Follower) Read(ctx context.Context, tasks []pve.Task, c Cluster) []Progress {
	logs := map[string]*taskLog{}
	var shown []pve.Task
	for _, t := range tasks {
		id := guestOf(t)
		g, found := c.Guest(id.VMID)
		// The tasks of a lost node stay in the list as running, also when HA has recovered the guest.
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
		return p, nil // it has its own error
	})
	return all
}

// withLostTarget names a target that is offline. The task of the source waits for it for minutes, and its log says nothing.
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

func (f *Follower) progress(ctx context.Context, t pve.Task, offline bool) Progress {
	log := f.logs[t.UPID]
	var err error
	if !offline && !log.progress.Ended() {
		err = f.readLines(ctx, t, log)
	}

	nodeTime := f.Now().Add(log.clockOffset)
	age := nodeTime.Sub(log.reportedAt)
	switch {
	case log.progress.Ended():
	case !t.Runs(): // a task that was killed has no last line
		ended := log.parser // a copy, so that a log that was not readable is read again
		ended.end(string(t.Status))
		return ended.progress
	case offline:
		return log.progress.withoutNumbers(Unknown, t.Node+" is offline")
	case err != nil:
		return log.progress.withoutNumbers(Unknown, "cannot read the task log: "+err.Error())
	case log.progress.Sending() && age > MaxAge:
		return log.progress.withoutNumbers(Unknown, "the task has reported no progress for "+human.RoundedDuration(age))
	case log.progress.sendsMemory() && f.Sample != nil:
		if s, found := f.Sample(ctx, guestOf(t).VMID, t); found {
			if s.Pass > 1 { // stays true without the next sample
				log.enterChanges()
			}
			return s.refine(log.progress)
		}
	}
	return log.progress
}

// readLines keeps the lines before an error, so that several calls read a log that is too long for the time of one.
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

	if log.progress.Sending() && !log.hasClockOffset {
		f.compareClocks(ctx, t.Node, log)
	}

	// New lines were written since the last read, whatever their times are.
	if earliest := log.readAt.Add(log.clockOffset); log.reports > before && log.reportedAt.Before(earliest) {
		log.reportedAt = earliest
	}
	if latest := now.Add(log.clockOffset); log.reportedAt.After(latest) {
		log.reportedAt = latest
	}
	log.readAt = now
	return nil
}

// compareClocks reads the clock that has written the log. Until that succeeds, ours stands in for it.
func (f *Follower) compareClocks(ctx context.Context, node string, log *taskLog) {
	type nodeTime struct {
		Time pve.Int `json:"time"`
	}
	clock, err := pve.Read[nodeTime](ctx, f.API(node), pve.NodePath(node, "time"))
	if err == nil && clock.Time.Known {
		log.clockOffset = pve.UnixTime(clock.Time).Sub(f.Now())
		log.hasClockOffset = true
	}
}
