package engine

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/wait"
)

// How a change waits for a task such as a backup. Usually --timeout comes first.
const (
	taskTimeout  = 12 * time.Hour
	taskInterval = 10 * time.Second
)

// errPlanIsOld means that a step must be planned again, because it has waited for a task, which may have moved a guest.
var errPlanIsOld = errors.New("the step has waited for a task")

// UntilStop returns a context that also ends when stop is closed. It is for reads and waits, which can end at any time.
func UntilStop(ctx context.Context, stop <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// awaitTasks waits until no change of a node is Busy. It returns errPlanIsOld if one was.
func (r *run) awaitTasks(ctx context.Context, s Step, changes []Change, report operation.Reporter) error {
	for _, c := range changes {
		if c.Busy == nil {
			continue
		}

		wasBusy := false
		p := wait.Poll{
			Clock: r.opt.Clock, What: "running tasks to end", Every: taskInterval, Limit: taskTimeout, Show: report.ShowWait(c.Node),
		}
		err := p.Until(ctx, func(ctx context.Context) (bool, string, error) {
			if r.isStopped() {
				return false, "", operation.ErrInterrupted
			}
			tasks, err := c.Busy(ctx)
			wasBusy = wasBusy || tasks != ""
			return tasks == "", tasks, err
		})
		if err != nil {
			return stepError(s, &c, err)
		}
		if wasBusy {
			return errPlanIsOld
		}
	}
	return nil
}

// awaitResult returns when later steps can rely on a step. A new cluster has to be complete. On a cluster in use, a fault of an object
// that the step has not changed is no reason to wait.
func (r *run) awaitResult(ctx context.Context, s Step, made []Change, report operation.Reporter) error {
	switch {
	case r.inUse && len(made) == 0:
		return nil
	case r.inUse && s.WaitInUse != nil:
		return s.WaitInUse(ctx, report, made)
	case s.Wait != nil:
		return s.Wait(ctx, report)
	}
	return nil
}
