package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// The limits at which a wait for migrations gives up.
const (
	maxFailures = 3                // failed migrations of one guest
	stallLimit  = 10 * time.Minute // without a migration, a backup or any other progress
)

// A moveWatch shows the progress of migrations, and gives up if a guest fails to move too often or nothing moves for too long. This is
// needed because the HA manager repeats a failing migration for ever, without a message.
type moveWatch struct {
	c   *operation.Cluster
	log *operation.EventLog
	// concerns selects the tasks that belong to this wait.
	concerns     func(pve.Task) bool
	seenFailures map[string]bool // UPIDs of the failed migrations that were seen; nil before the first read
	failures     map[string]int  // number of failed migrations, by VMID
	// state is the description of what had not moved at the last check.
	state string
	// lastProgress is the last time at which state changed, or a migration or a backup ran.
	lastProgress time.Time

	progress *operation.MigrationReporter
	followed map[string]bool // by UPID: whether a migration is shown; false if it had ended before the first read
	moves    []pve.Task      // the migrations whose progress is shown, the oldest first
}

// newMoveWatch returns a watch that has not read the tasks yet. Migrations that fail before its first check do not count.
func newMoveWatch(c *operation.Cluster, log *operation.EventLog, concerns func(pve.Task) bool) *moveWatch {
	return &moveWatch{
		c:            c,
		log:          log,
		concerns:     concerns,
		failures:     map[string]int{},
		lastProgress: c.Clock.Now(),
		progress:     c.MigrationReporter(log),
		followed:     map[string]bool{},
	}
}

// watchMoves returns a watch that counts the migrations that fail from now on. concerns selects the tasks.
func watchMoves(ctx context.Context, c *operation.Cluster, reader string, log *operation.EventLog, concerns func(pve.Task) bool) *moveWatch {
	w := newMoveWatch(c, log, concerns)
	_, _ = w.newFailures(ctx, reader) // after an error, the first check takes the place of this read
	return w
}

// newFailures returns the migrations that have failed since the last call; the first call returns none. It also counts each running
// migration or backup as progress, because guests can be waiting for it.
func (w *moveWatch) newFailures(ctx context.Context, reader string) (failed []pve.Task, err error) {
	tasks, err := w.c.ClusterTasks(ctx, reader)
	if err != nil {
		return nil, err
	}

	first := w.seenFailures == nil
	if first {
		w.seenFailures = map[string]bool{}
	}
	w.follow(tasks, first)

	for _, t := range tasks {
		delaysGuests := operation.IsMigration(t) || t.Type == pve.TaskBackup
		if t.Runs() && delaysGuests {
			w.lastProgress = w.c.Clock.Now()
		}
		if t.Failed() && operation.IsMigration(t) && w.concerns(t) && !w.seenFailures[t.UPID] {
			w.seenFailures[t.UPID] = true
			if !first {
				failed = append(failed, t)
			}
		}
	}
	return failed, nil
}

// follow selects the migrations whose progress is shown. At the first read of the tasks, it leaves out those that have already ended.
func (w *moveWatch) follow(tasks []pve.Task, first bool) {
	w.moves = nil
	for _, t := range slices.Backward(tasks) {
		if !operation.IsMigration(t) || !w.concerns(t) {
			continue
		}
		if _, seen := w.followed[t.UPID]; !seen {
			w.followed[t.UPID] = t.Runs() || !first
		}
		if w.followed[t.UPID] {
			w.moves = append(w.moves, t)
		}
	}
}

// report shows the progress of the migrations. Unlike check, it counts no failures.
func (w *moveWatch) report(ctx context.Context, s cluster.State) {
	if tasks, err := w.c.ClusterTasks(ctx, s.SourceNode); err == nil { // after an error, only the known migrations are shown
		w.follow(tasks, w.seenFailures == nil)
	}
	w.progress.Report(ctx, w.moves, s)
}

// check shows the progress, and warns of failed migrations. It returns an error if a guest has failed to move maxFailures times, or if
// nothing has happened for stallLimit. state describes what has not moved yet.
func (w *moveWatch) check(ctx context.Context, s cluster.State, state string) error {
	failed, err := w.newFailures(ctx, s.SourceNode)
	if err != nil {
		return err
	}
	w.progress.Report(ctx, w.moves, s)

	for _, t := range failed {
		why := w.c.Tasks(operation.TaskLimit).Failure(ctx, t.UPID, string(t.Status)).Reason()
		vmid, _ := strconv.Atoi(string(t.ID))
		g, _ := s.Guest(vmid)
		w.log.Warning(t.Node, t.UPID, fmt.Sprintf("migration of %s failed: %s", guestNames(s, []int{vmid}), why), nil)
		if g.Lock.IsOfBackup() { // the failure does not count, because the lock of a backup ends by itself
			continue
		}
		w.failures[string(t.ID)]++
		if w.failures[string(t.ID)] >= maxFailures {
			return fmt.Errorf("the migration of %s from %s has failed %d times: %s", g, t.Node, maxFailures, why)
		}
	}

	if state != w.state {
		w.state = state
		w.lastProgress = w.c.Clock.Now()
	}
	if w.c.Clock.Now().Sub(w.lastProgress) >= stallLimit {
		return fmt.Errorf("no guest has moved for %s, and no migration runs; %s; see `ha-manager status`", stallLimit, state)
	}
	return nil
}
