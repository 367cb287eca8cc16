package shutdown

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// busyTasks returns the running tasks that a power-off would interrupt, such as backups and migrations. Harmless tasks, and tasks
// that stop guests, are left out.
func (v *shutdownRun) busyTasks() (busy []pve.Task) {
	for _, node := range v.up {
		for _, t := range v.nodes[node].tasks {
			stops := t.Type.PowersOff() || t.Type.Effect() == pve.StopsOthers
			if !operation.IsHarmless(t) && !stops {
				busy = append(busy, t)
			}
		}
	}
	return busy
}

// taskTime returns how much of the time left the shutdown can spend on waiting for running tasks. The time that HA and the guests
// may need is subtracted first.
func (v *shutdownRun) taskTime(left time.Duration) time.Duration {
	return min(taskTimeout, max(left-guestTime(v.running)-disarmTimeout, 0))
}

// endTasks waits for backups, migrations and other tasks as long as there is time, and then cancels them. It also stops the
// scheduler, which would start new ones.
func (v *shutdownRun) endTasks(ctx context.Context) error {
	for _, t := range v.busyTasks() {
		if t.Type == pve.TaskStartAll { // cancel it at once, because it would go on starting guests during the shutdown
			v.warn(v.cancel(ctx, t))
		}
	}

	// Give the tasks the time that HA and the guests do not need.
	spare := func() time.Duration { return v.taskTime(v.timeLeft()) }
	err := v.awaitTasks(ctx, spare(), func() bool { return spare() <= 0 })
	if err != nil && !errors.Is(err, wait.ErrTimeout) {
		return err
	}

	v.warn(parallel.Each(v.answering(), func(n string) error {
		return v.run(ctx, n, nodes.Change("systemctl", "stop", "--no-block", "pvescheduler"))
	}))
	v.cancelAll(ctx, v.busyTasks())

	// Wait until the cancelled tasks have ended, because they unlock their guests only then. Other tasks do not count, because HA
	// can begin new migrations until it is disarmed. With a time limit, do not wait for backups: the guests shut down while those
	// end.
	ended := func() bool {
		for _, t := range v.endingTasks() {
			if t.Type != pve.TaskBackup || !v.hasTimeLimit() {
				return false
			}
		}
		return true
	}
	if err = v.awaitTasks(ctx, min(forceStopTime, v.timeLeft()/4), ended); errors.Is(err, wait.ErrTimeout) {
		v.warn(err)
		return nil
	}
	return err
}

// endingTasks returns the tasks that were cancelled, and still run.
func (v *shutdownRun) endingTasks() []pve.Task {
	return slices.DeleteFunc(v.busyTasks(), func(t pve.Task) bool { return !slices.Contains(v.cancelled, t.UPID) })
}

// cancelAll cancels tasks, and adds them to the report.
func (v *shutdownRun) cancelAll(ctx context.Context, tasks []pve.Task) {
	for _, t := range tasks {
		v.log.Change(t.Node, "cancel "+t.String())
		v.report.Cancelled = append(v.report.Cancelled, t.String())
		v.cancelled = append(v.cancelled, t.UPID)
	}
	v.warn(parallel.Each(tasks, func(t pve.Task) error { return v.cancel(ctx, t) }))
}

// cancelLateBackups cancels the backups that the scheduler has begun just before it was stopped. If the power returned and the
// shutdown were undone, their locks would keep the guests from starting.
func (v *shutdownRun) cancelLateBackups(ctx context.Context) {
	var backups []pve.Task
	for _, t := range v.busyTasks() {
		if t.Type == pve.TaskBackup && !slices.Contains(v.cancelled, t.UPID) {
			backups = append(backups, t)
		}
	}
	v.cancelAll(ctx, backups)
}

// awaitTasks waits at most limit until busyTasks is empty, or until giveUp returns true.
func (v *shutdownRun) awaitTasks(ctx context.Context, limit time.Duration, giveUp func() bool) error {
	tasks := v.busyTasks()
	if len(tasks) == 0 || giveUp() {
		return nil
	}

	w := v.newWait("running tasks, such as "+tasks[0].String(), limit)
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		if err := v.refresh(ctx); err != nil {
			return false, "", err
		}
		if tasks := v.busyTasks(); len(tasks) > 0 {
			return giveUp(), tasks[0].String(), nil
		}
		return true, "", nil
	})
}

// cancel ends a task.
func (v *shutdownRun) cancel(ctx context.Context, t pve.Task) error {
	return operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
		return v.api(t.Node).Do(ctx, "DELETE", pve.NodePath(t.Node, "tasks/"+t.UPID), nil, nil)
	})
}
