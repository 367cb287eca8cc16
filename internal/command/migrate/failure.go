package migrate

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
)

// describeFailure adds the state of the guest and the user's next step to the error of a migration.
func (v *runningMove) describeFailure(ctx context.Context, err error) error {
	g := v.guest
	if ctx.Err() != nil {
		return operation.Unfinished(err, "the migration continues in the cluster",
			fmt.Sprintf("follow it with `pvesh get /nodes/%s/tasks/%s/log`, or run `quorate migrate %d %s` again when it has ended",
				g.Node, v.report.UPID, g.VMID, v.report.Target))
	}

	var task *operation.TaskError
	if errors.As(err, &task) && len(task.Log) > 0 {
		v.log.Send(ui.Event{Event: ui.EventError, Node: task.Node, UPID: task.UPID, Text: task.Status, Log: task.Log})
	}

	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	now, findErr := v.c.FindGuest(ctx, g.VMID)
	if findErr != nil {
		return operation.Unfinished(err, fmt.Sprintf("the node of %s is unknown: %v", g, findErr),
			"see `ha-manager status` and the summary of the guest in the web interface")
	}
	return operation.Unfinished(err, now.String(), v.nextStep(ctx, now))
}

// runningTask returns the UPID of a migration of the guest that is still running, or "".
func (v *runningMove) runningTask(ctx context.Context) (string, error) {
	running, err := pve.RunningTasks(ctx, v.c.Nodes.API(v.guest.Node), v.guest.Node)
	for _, t := range running {
		if t.Type != v.taskType() || string(t.ID) != fmt.Sprint(v.guest.VMID) {
			continue
		}
		// Read the status too, because the list of running tasks can contain one that has just ended.
		if s, err := v.c.Tasks(moveLimit).Status(ctx, t.UPID); err == nil && !s.Ended() {
			return t.UPID, nil
		}
	}
	return "", err
}

// nextStep returns the advice for the user after a failed migration. now is the current state of the guest.
func (v *runningMove) nextStep(ctx context.Context, now operation.GuestStatus) string {
	command := func(verb string) string {
		return fmt.Sprintf("`%s %s %d` on %s", now.Program(), verb, now.VMID, now.Node)
	}

	// First the lock of the guest: it may be removed only if it is certain that no task works on the guest.
	task, err := v.runningTask(ctx)
	unlock := ""
	switch {
	case task != "":
		return "wait for the end of task " + task + ", which still works on the guest"
	case now.Lock.IsSet() && !now.Lock.IsOfMigration():
		return operation.LockedText(now.Guest) + "; then " + operation.RunAgain
	case now.Lock.IsSet() && err != nil:
		return fmt.Sprintf("do not remove the lock before %s answers again: a task may still work on the guest", v.guest.Node)
	case now.Lock.IsSet():
		unlock = "remove the lock with " + command("unlock") + ", because no task works on the guest any more; "
	}

	// Then the guest itself: it may have to be resumed or started.
	start := ""
	switch {
	case now.Paused():
		start = command("resume")
	case !now.IsOn() && v.guest.IsOn() && !v.report.HA:
		start = command("start")
	case now.Node == v.guest.Node:
		return unlock + operation.RunAgain
	case !v.report.HA:
		return unlock + fmt.Sprintf("the guest has moved; check in the log of the task what is left of it on %s", v.guest.Node)
	default:
		return unlock + "see `ha-manager status`"
	}
	return unlock + fmt.Sprintf("check with `%s list` on %s and %s that the guest runs on no other node, then run %s",
		now.Program(), v.guest.Node, v.report.Target, start)
}
