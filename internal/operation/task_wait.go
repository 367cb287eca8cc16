package operation

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
)

// Tasks starts tasks of Proxmox VE and waits for them.
type Tasks struct {
	Nodes nodes.Set
	Clock wait.Clock
	Limit time.Duration // time limit for one task
}

// A TaskStatus is the state of a task.
type TaskStatus struct {
	Status string `json:"status"` // running or stopped
	Exit   string `json:"exitstatus"`
}

// Ended reports whether the task has ended.
func (s TaskStatus) Ended() bool { return s.Status == "stopped" }

// Result returns what the status of the task means.
func (s TaskStatus) Result() pve.TaskResult { return pve.ResultOf(s.Exit) }

// Failed reports whether the task has ended without success.
func (s TaskStatus) Failed() bool { return s.Ended() && !s.Result().Succeeded() }

// NodeOf returns the node in a task ID of the form UPID:NODE:…, or "" for any other text.
func NodeOf(upid string) string {
	if f := strings.SplitN(upid, ":", 3); len(f) == 3 && f[0] == "UPID" {
		return f[1]
	}
	return ""
}

// Start sends a request that starts a task, and waits for the task.
func (t Tasks) Start(ctx context.Context, node, method, path string, p pve.Params, report Reporter) error {
	var upid string
	if err := t.Nodes.API(node).Do(ctx, method, path, p, &upid); err != nil {
		return err
	}
	report.Task(node, upid)
	return t.Wait(ctx, upid, report)
}

// Status reads the state of a task.
func (t Tasks) Status(ctx context.Context, upid string) (TaskStatus, error) {
	return pve.ReadStrict[TaskStatus](ctx, t.Nodes.API(NodeOf(upid)), taskPath(upid)+"/status")
}

func taskPath(upid string) string { return "/nodes/" + NodeOf(upid) + "/tasks/" + url.PathEscape(upid) }

// taskName names a task for people: "task qmigrate 100 on pve1".
func taskName(upid string) string {
	t, err := pve.ParseUPID(upid)
	if err != nil {
		return "task " + upid
	}
	return "task " + pve.Task{Type: t.Type, ID: pve.Text(t.ID), Node: t.Node}.String()
}

// noAnswerLimit is how long a wait for a task continues while the task's node does not answer. It is separate from Tasks.Limit, because the
// task itself may take hours.
const noAnswerLimit = 20 * time.Minute

// logDelay is how long a task runs before Wait begins to read its log. Shorter tasks cost no extra requests.
const logDelay = 3 * time.Second

// Wait returns when a task has ended, and shows the last line of its log until then. The error is a *TaskError if the task failed.
func (t Tasks) Wait(ctx context.Context, upid string, report Reporter) error {
	log := t.Log(upid, 1)
	began := t.Clock.Now()
	return t.WaitWith(ctx, upid, report, func(ctx context.Context, status TaskStatus) string {
		isRunning := status.Status != "" && !status.Ended() // the status is empty if it could not be read
		if isRunning && t.Clock.Now().Sub(began) > logDelay {
			if lines, err := log.Read(ctx); err == nil && len(lines) > 0 {
				return pve.LogText(lines[0])
			}
		}
		return "it is " + status.Status
	})
}

// WaitWith is like Wait, but describe returns the text of the progress line. describe is called after each read of the status, even if that
// read has failed.
func (t Tasks) WaitWith(ctx context.Context, upid string, report Reporter, describe func(context.Context, TaskStatus) string) error {
	node := NodeOf(upid)
	if node == "" {
		return fmt.Errorf("the reply of Proxmox VE is not a task ID: %q", upid)
	}

	var last TaskStatus
	answered := t.Clock.Now()
	again := func(err error) bool { return nodes.Passing(err) && t.Clock.Now().Sub(answered) < noAnswerLimit }
	p := wait.Poll{Clock: t.Clock, What: taskName(upid), Limit: t.Limit, Again: again, Show: report.ShowWait(node)}
	err := p.Until(ctx, func(ctx context.Context) (done bool, state string, err error) {
		last, err = t.Status(ctx, upid)
		state = describe(ctx, last)
		if err != nil || last.Ended() {
			return err == nil, "", err
		}
		answered = t.Clock.Now()
		return false, state, nil
	})

	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("task %s is still running on %s: %w", upid, node, ctx.Err())
	case err != nil:
		return &Advice{
			Node: node,
			Err:  fmt.Errorf("task %s: %w", upid, err),
			Do:   "the task may still be running: check its log, then run the same command again",
		}
	case last.Result().Succeeded():
		t.Warn(ctx, upid, last.Exit, report)
		return nil
	}
	return t.Failure(ctx, upid, last.Exit)
}

// logLines is the maximum number of lines from the log of a task in a report.
const logLines = 20

// Warn reports the warnings in the log of a task that has ended with warnings. For any other exit status, it does nothing.
func (t Tasks) Warn(ctx context.Context, upid, exit string, report Reporter) {
	if pve.ResultOf(exit) != pve.TaskWarned {
		return
	}
	log, _ := t.Log(upid, 1000).Read(ctx) // without the log, the report still says that there are warnings
	warnings := slices.DeleteFunc(log, func(l string) bool { return !strings.HasPrefix(l, "WARN") })
	node := NodeOf(upid)
	text := fmt.Sprintf("the task ended with %q; see `pvesh get /nodes/%s/tasks/%s/log`", exit, node, upid)
	report.Warning(node, upid, text, lastLines(warnings, logLines))
}

// causeWidth is the maximum number of characters from one line of a log in an error.
const causeWidth = 1000

// Failure returns the error of a failed task, with the cause from its log. The task can also be one that HA has started.
func (t Tasks) Failure(ctx context.Context, upid, exit string) *TaskError {
	log, err := t.Log(upid, causeLines).Read(ctx)
	if err != nil {
		log = []string{"(the log of the task cannot be read: " + err.Error() + ")"}
	}
	e := &TaskError{Node: NodeOf(upid), UPID: upid, Status: exit, Log: lastLines(log, logLines)}
	for _, line := range pve.CauseInLog(log) {
		e.cause = append(e.cause, plaintext.Cut(plaintext.Line(line), causeWidth))
	}
	return e
}

// Resume waits for the running tasks of the given types on the nodes in names. Such tasks can be left from an interrupted run. Until they
// have ended, the state of the cluster does not show their result.
//
// A node that does not answer after several tries is skipped. It may be joining the cluster, which restarts its API.
func (t Tasks) Resume(ctx context.Context, names []string, report Reporter, types ...string) error {
	isSkipped := func(err error) bool { return ctx.Err() == nil && (nodes.Passing(err) || nodes.Unreachable(err)) }

	running, err := parallel.Map(names, func(node string) ([]pve.Task, error) {
		tasks, err := t.runningOn(ctx, node)
		if err != nil && isSkipped(err) {
			return nil, nil
		}
		return tasks, err
	})
	if err != nil {
		return err
	}

	for i, node := range names {
		if err := t.resumeOn(ctx, node, running[i], report, types); err != nil && !isSkipped(err) {
			return err
		}
	}
	return nil
}

func (t Tasks) runningOn(ctx context.Context, node string) (running []pve.Task, err error) {
	policy := wait.Policy{Clock: t.Clock, Tries: 3, Pauses: []time.Duration{2 * time.Second}, Again: nodes.Passing}
	err = wait.Retry(ctx, policy, func(ctx context.Context) (err error) {
		running, err = pve.RunningTasks(ctx, t.Nodes.API(node), node)
		return err
	})
	return running, err
}

func (t Tasks) resumeOn(ctx context.Context, node string, running []pve.Task, report Reporter, types []string) error {
	for _, r := range running {
		if !slices.Contains(types, string(r.Type)) {
			continue
		}

		report.Task(node, r.UPID)
		report.Progress(node, wait.Line(taskName(r.UPID), "it began before this run"))
		err := t.Wait(ctx, r.UPID, report)
		// A failed task is no error here, because the caller then finds its work undone and repeats it.
		if _, failed := errors.AsType[*TaskError](err); err != nil && !failed {
			return err
		}
	}
	return nil
}
