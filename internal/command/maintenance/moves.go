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

// When a wait for migrations is given up.
const (
	maxFailures = 3                // of one guest
	stallLimit  = 10 * time.Minute // without a migration, a backup or any other progress
)

// A moveWatch ends a wait for guests that do not move. The HA manager repeats a migration that fails for ever, without a message.
type moveWatch struct {
	c        *operation.Cluster
	log      *operation.EventLog
	concerns func(pve.Task) bool
	known    map[string]bool // failed tasks; nil before the first read
	failures map[string]int  // by VMID
	state    string
	active   time.Time

	progress *operation.MigrationReporter
	followed map[string]bool // by UPID; false for migrations that had ended before the first read
	moves    []pve.Task      // that are followed
}

// newMoveWatch returns a watch that counts from its first check.
func newMoveWatch(c *operation.Cluster, log *operation.EventLog, concerns func(pve.Task) bool) *moveWatch {
	return &moveWatch{
		c:        c,
		log:      log,
		concerns: concerns,
		failures: map[string]int{},
		active:   c.Clock.Now(),
		progress: c.MigrationReporter(log),
		followed: map[string]bool{},
	}
}

// watchMoves begins to count the failed migrations that concern the caller.
func watchMoves(ctx context.Context, c *operation.Cluster, reader string, log *operation.EventLog, concerns func(pve.Task) bool) *moveWatch {
	w := newMoveWatch(c, log, concerns)
	_, _ = w.newFailures(ctx, reader) // after an error, the next read has the old failures
	return w
}

// newFailures returns the migrations that have failed since the last call. It also notes tasks that guests wait for.
func (w *moveWatch) newFailures(ctx context.Context, reader string) (failed []pve.Task, err error) {
	tasks, err := w.c.ClusterTasks(ctx, reader)
	if err != nil {
		return nil, err
	}

	first := w.known == nil
	if first {
		w.known = map[string]bool{}
	}
	w.follow(tasks, first)

	for _, t := range tasks {
		delaysGuests := operation.IsMigration(t) || t.Type == pve.TaskBackup
		if t.Runs() && delaysGuests {
			w.active = w.c.Clock.Now()
		}
		if t.Failed() && operation.IsMigration(t) && w.concerns(t) && !w.known[t.UPID] {
			w.known[t.UPID] = true
			if !first {
				failed = append(failed, t)
			}
		}
	}
	return failed, nil
}

// follow selects the migrations whose progress is shown.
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

// report shows the progress without a check.
func (w *moveWatch) report(ctx context.Context, s cluster.State) {
	if tasks, err := w.c.ClusterTasks(ctx, s.Reader); err == nil { // else the logs of the known ones have their state
		w.follow(tasks, w.known == nil)
	}
	w.progress.Report(ctx, w.moves, s)
}

// check shows the progress, and warns of failed migrations. It returns an error if the wait is in vain. state describes what has not moved yet.
func (w *moveWatch) check(ctx context.Context, s cluster.State, state string) error {
	failed, err := w.newFailures(ctx, s.Reader)
	if err != nil {
		return err
	}
	w.progress.Report(ctx, w.moves, s)

	for _, t := range failed {
		why := w.c.Tasks(operation.TaskLimit).Failure(ctx, t.UPID, string(t.Status)).Reason()
		vmid, _ := strconv.Atoi(string(t.ID))
		g, _ := s.Guest(vmid)
		w.log.Warning(t.Node, t.UPID, fmt.Sprintf("migration of %s failed: %s", namedList(s, []int{vmid}), why), nil)
		if g.Lock.IsOfBackup() { // that ends by itself
			continue
		}
		w.failures[string(t.ID)]++
		if w.failures[string(t.ID)] >= maxFailures {
			return fmt.Errorf("the migration of %s from %s has failed %d times: %s", g, t.Node, maxFailures, why)
		}
	}

	if state != w.state {
		w.state = state
		w.active = w.c.Clock.Now()
	}
	if w.c.Clock.Now().Sub(w.active) >= stallLimit {
		return fmt.Errorf("no guest has moved for %s, and no migration runs; %s; see `ha-manager status`", stallLimit, state)
	}
	return nil
}
