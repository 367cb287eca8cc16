package watch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

type TaskCounts struct {
	Node                       string
	Migrations, MigrationsFail uint64            // ended; failed
	Total, Failed              map[string]uint64 // by type, see taskTypes

	// Durations of successful migrations in whole seconds, and the downtimes of live ones. The slices only grow.
	Durations, Downtimes []time.Duration

	// Ends of the last tasks that started or stopped a guest, by its ID such as qemu/100. Stops of the node's last shutdown are
	// left out: guests that start at boot run again after it. A start can have failed. A start follows the shutdown of a backup.
	// A migration stops the guest on this node. See pve.GuestTask.Stops.
	Started, Stopped map[string]time.Time
	// LastStop has the task of each time in Stopped.
	LastStop map[string]pve.GuestTask

	Backups map[string]Backups        // by the same IDs
	Stored  map[StoredGuest]time.Time // end of the last task that saved the guest there

	// Replaced has the ends of the last tasks in the lists that destroyed or created a guest.
	Replaced map[string]time.Time

	// NotMoved has the ends of the failed migrations of the last 10 minutes, by guest.
	NotMoved map[string]time.Time
	// FailedMigrations has the ends of the failed migrations of the last hour, by guest and start, such as qemu/100@1795219962.
	FailedMigrations map[string]time.Time

	// FailedStarts has the guests whose last start on this node has failed, unless a task has stopped them since.
	FailedStarts map[string]FailedStart

	Running pve.LockingTasks
	// Restarted has the end of the last start of a guest that followed another start, without any task between them.
	Restarted map[string]time.Time
	// Interrupted has the guests that were started before the node's last boot and not stopped, if the node was not shut down.
	Interrupted []string
	// StoppedBeforeBoot has the guests whose last task has stopped them before the node's last boot.
	StoppedBeforeBoot []string
	// Boot is the last boot of the node, and ShutDown the last shutdown of all its guests before that.
	Boot, ShutDown time.Time
}

// notMovedRetention is the time for which a failed migration stays in TaskCounts.NotMoved.
const notMovedRetention = 10 * time.Minute

// failedMigrationsRetention is the same for TaskCounts.FailedMigrations.
const failedMigrationsRetention = time.Hour

// replicationType is the type for replication runs, which are not tasks.
const replicationType = "replication"

// taskTypes are the types in TaskCounts.Total: backups, starts of guests (also by the LRM), HA requests, and replication runs.
var taskTypes = []pve.TaskType{
	pve.TaskBackup, pve.TaskStartVM, pve.TaskStartContainer, pve.TaskHAStart, pve.TaskHAStop, pve.TaskHAMigrate, replicationType,
}

// taskInterval is the time between two reads in the background.
const taskInterval = 30 * time.Second

// A TaskWatch counts the tasks of a node. It is safe for concurrent use.
type TaskWatch struct {
	files  TaskFiles
	now    func() time.Time
	log    *slog.Logger
	flight *source.Flight[TaskCounts]
	last   atomic.Pointer[TaskCounts]
	runs   atomic.Pointer[BackupRuns]

	runsVersion atomic.Uint64 // grows after each change of runs

	// One read at a time uses these.
	list       TaskList
	evaluated  bool // last has all that follows from the tasks and their logs
	ended      *EndedTasks
	backups    map[string]BackupRun          // tasks whose logs were read
	shutdowns  map[shutdownDuringBackup]bool // whether a backup has made them
	replicated map[string]time.Time          // start of the last run that was counted, by job
}

// NewTaskWatch returns a TaskWatch for the tasks of node that end from now on.
func NewTaskWatch(node string, files TaskFiles, now func() time.Time, stats *source.Stats, log *slog.Logger) *TaskWatch {
	w := &TaskWatch{
		files:      files,
		now:        now,
		log:        log,
		flight:     source.NewFlight[TaskCounts](stats, 0),
		ended:      NewEndedTasks(now()),
		replicated: map[string]time.Time{},
	}

	c := TaskCounts{
		Node:             node,
		Total:            map[string]uint64{},
		Failed:           map[string]uint64{},
		Started:          map[string]time.Time{},
		Stopped:          map[string]time.Time{},
		LastStop:         map[string]pve.GuestTask{},
		Backups:          map[string]Backups{},
		Stored:           map[StoredGuest]time.Time{},
		NotMoved:         map[string]time.Time{},
		FailedMigrations: map[string]time.Time{},
	}
	for _, kind := range taskTypes { // the counters start at 0, so that the first task is an increase
		c.Total[string(kind)] = 0
		c.Failed[string(kind)] = 0
	}
	w.last.Store(&c)
	return w
}

// Run reads the tasks regularly until ctx ends, so that none is missed between scrapes.
func (w *TaskWatch) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, taskInterval) {
		limited, cancel := context.WithTimeout(ctx, taskInterval/2)
		_, _ = w.Tasks(limited)
		cancel()
	}
}

// Tasks reads the tasks and returns the counts. Beside an error, it returns those of the last successful read.
func (w *TaskWatch) Tasks(ctx context.Context) (TaskCounts, error) {
	c, err := w.flight.Do(ctx, w.read)
	if err != nil {
		return *w.last.Load(), fmt.Errorf("read the tasks: %w", err)
	}
	return c, nil
}

func (w *TaskWatch) read() (TaskCounts, error) {
	tasks, changed, err := w.list.Read(w.files)
	if err != nil {
		return TaskCounts{}, err
	}
	if changed {
		w.evaluated = false
	}

	// Earlier callers may still use the maps and slices of the last result, so change only copies. After Clip, append makes a copy.
	c := *w.last.Load()
	c.Total = maps.Clone(c.Total)
	c.Failed = maps.Clone(c.Failed)
	c.Durations = slices.Clip(c.Durations)
	c.Downtimes = slices.Clip(c.Downtimes)
	c.NotMoved = maps.Clone(c.NotMoved)
	c.FailedMigrations = maps.Clone(c.FailedMigrations)

	now := w.now()
	maps.DeleteFunc(c.NotMoved, func(_ string, end time.Time) bool { return now.Sub(end) > notMovedRetention })
	maps.DeleteFunc(c.FailedMigrations, func(_ string, end time.Time) bool { return now.Sub(end) > failedMigrationsRetention })

	for _, t := range w.ended.Next(tasks, now) {
		w.count(&c, t)
	}

	boot := w.files.bootTime(now)
	clockWasSet := boot.Sub(c.Boot).Abs() > bootAccuracy
	if !w.evaluated || clockWasSet {
		w.evaluated, err = w.evaluate(&c, tasks, boot)
	}
	if now.Sub(boot) > interruptedRetention {
		c.Interrupted = nil
		c.StoppedBeforeBoot = nil
	}

	err = errors.Join(err, w.countReplications(&c))
	w.last.Store(&c)
	return c, err
}

// bootAccuracy is by how much the time of the boot can differ between two reads, unless the clock was set.
const bootAccuracy = 100 * time.Millisecond

// evaluate adds what follows from the tasks and the boot, whatever the time is. final is false if a log must be read again.
func (w *TaskWatch) evaluate(c *TaskCounts, tasks []NodeTask, boot time.Time) (final bool, err error) {
	c.Started = maps.Clone(c.Started)
	c.Stopped = maps.Clone(c.Stopped)
	c.LastStop = maps.Clone(c.LastStop)
	c.Backups = maps.Clone(c.Backups)
	c.Stored = maps.Clone(c.Stored)
	final = w.addGuests(c, tasks, boot)
	w.addFailedStarts(c, tasks)
	c.addUnstopped(tasks, boot)
	err = w.addBackups(c, tasks)
	return final && err == nil, err
}

func (w *TaskWatch) count(c *TaskCounts, t NodeTask) {
	if t.Type.MigratesGuest() { // not hamigrate, which only starts one of them
		c.Migrations++
		if !t.OK() {
			c.MigrationsFail++
			c.NotMoved[guestOfTask(t).Label()] = t.End
			c.FailedMigrations[fmt.Sprintf("%s@%d", guestOfTask(t).Label(), t.Start.Unix())] = t.End
			return
		}

		if d := t.End.Sub(t.Start); d >= 0 {
			c.Durations = append(c.Durations, d)
		}
		log, err := w.files.Log(t)
		if err != nil { // it was removed: the migration counts without its downtime
			w.log.Warn("cannot read the downtime of a migration", "task", t.UPID, "err", err)
		}
		if d, ok := ParseTaskDowntime(log); ok {
			c.Downtimes = append(c.Downtimes, d)
		}
	}

	if slices.Contains(taskTypes, t.Type) {
		c.add(string(t.Type), t.OK())
	}
}

func (c *TaskCounts) add(kind string, ok bool) {
	c.Total[kind]++
	if !ok {
		c.Failed[kind]++
	}
}

// countReplications counts the finished runs of the replication jobs whose source is the node. Only the last run of a job can
// be seen.
func (w *TaskWatch) countReplications(c *TaskCounts) error {
	b, err := pve.ReadFileIfExists(w.files.Root, "var/lib/pve-manager/pve-replication-state.json")
	if err != nil || len(bytes.TrimSpace(b)) == 0 {
		return err
	}

	var guests map[string]map[string]json.RawMessage // by guest and target
	if err := json.Unmarshal(b, &guests); err != nil {
		return fmt.Errorf("read the replication state: %w", err)
	}
	for guest, targets := range guests {
		for target, text := range targets {
			var j struct {
				LastTry   pve.Int  `json:"last_try"`
				FailCount pve.Int  `json:"fail_count"`
				PID       pve.Text `json:"pid" allow:"null"` // of a running job
			}
			if pve.UnmarshalStrict(text, &j) != nil {
				continue // this run is neither a success nor a failure
			}

			job := guest + " " + target
			last := pve.UnixTime(j.LastTry)
			hasEnded := j.PID == ""
			isNew := !w.ended.isOutOfRange(last) && last.After(w.replicated[job])
			if hasEnded && isNew {
				w.replicated[job] = last
				c.add(replicationType, j.FailCount.V == 0)
			}
		}
	}
	return nil
}

// bootTime returns when the node booted, or the zero time. It has only the wall clock, like the times of tasks.
func (f TaskFiles) bootTime(now time.Time) time.Time {
	text, _ := fs.ReadFile(f.Root, "proc/uptime")
	var seconds float64
	if _, err := fmt.Sscan(string(text), &seconds); err != nil {
		return time.Time{}
	}
	return now.Add(-time.Duration(seconds * float64(time.Second))).Round(0)
}
