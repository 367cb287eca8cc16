package pvesim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// task is one worker process of a node.
type task struct {
	node       *node
	pid        int
	pstart     int64
	start, end int64
	typ, id    string
	user       string
	log        []string
	status     string      // "" while it runs
	due        time.Time   // when it ends by itself; zero: when FinishTask ends it
	work       func(*task) // at its end; a refusal is the status of the task
	tick       func()      // writes its progress into the log; may be nil
	ended      func()      // runs after its end, however it ended

	forced      string // status that a rule gives it
	live        bool   // another program does its work and ends it
	interrupted bool   // that program has to stop
}

// ErrInterrupted is what the worker of a live migration gets when its task was stopped through the API.
var ErrInterrupted = errors.New("interrupted by signal")

func (t *task) upid() string {
	return fmt.Sprintf("UPID:%s:%08X:%08X:%08X:%s:%s:%s:", t.node.name, t.pid, t.pstart, t.start, t.typ, t.id, t.user)
}

func (t *task) running() bool { return t.status == "" }

func succeeded(status string) bool { return status == "OK" || strings.HasPrefix(status, "WARNINGS:") }

func (t *task) failed() bool { return !t.running() && !succeeded(t.status) }

// doomed reports whether a rule ends the task without effect.
func (t *task) doomed() bool { return t.forced != "" && !strings.HasPrefix(t.forced, "WARNINGS:") }

func (t *task) logf(format string, args ...any) { t.log = append(t.log, fmt.Sprintf(format, args...)) }

// startTask starts a worker. It does its work when it ends.
func (n *node) startTask(typ string, id any, user string, lasts time.Duration, work func(*task)) *task {
	c := n.c
	c.nextPID += 1 + c.rnd.IntN(7)
	t := &task{
		node: n, pid: c.nextPID, pstart: int64(c.since(n.booted)/(10*time.Millisecond)) + int64(c.rnd.IntN(100)),
		start: c.stamp(), typ: typ, id: fmt.Sprint(id), user: user, due: c.now.Add(lasts), work: work,
	}
	if c.held[typ] {
		t.due = time.Time{}
	}
	t.forced = c.taskFault(t)
	c.tasks = append(c.tasks, t)
	return t
}

// start starts a task for a request and returns its UPID.
func (q *call) start(typ string, id any, lasts time.Duration, work func(*task)) any {
	return q.n.startTask(typ, id, q.id.name(), lasts, work).upid()
}

// endTask ends a running task. With a status it ends without doing its work.
func (c *Cluster) endTask(t *task, status string) {
	if !t.running() {
		return
	}
	if status == "" && t.doomed() {
		status = t.forced
	}
	if status == "" {
		status = "OK"
		if refused := try(func() { t.work(t) }); refused != nil {
			status = refused.text
		} else if t.forced != "" {
			t.logf("WARN: a warning")
			status = t.forced
		}
	}
	t.logf("TASK %s%s", choose(succeeded(status), "", "ERROR: "), status)
	t.status, t.end = status, c.stamp()
	if t.ended != nil {
		t.ended()
	}
}

func (c *Cluster) tickTasks() {
	for _, t := range c.tasks {
		switch {
		case !t.running():
		case !t.node.up || t.node.booted.After(time.Unix(t.start, 0)): // its worker died with the node
			t.status, t.end = "unexpected status", c.unix()
		default:
			if t.tick != nil {
				t.tick()
			}
			if !t.due.IsZero() && !t.due.After(c.now) {
				c.endTask(t, "")
			}
		}
	}
}

// broadcast is what a node reports to the cluster: the 25 newest tasks and all that run.
func (n *node) broadcast() (all []*task) {
	left := 25
	for _, t := range n.c.tasks {
		left -= bit(t.node == n && t.running())
	}
	for _, t := range slices.Backward(n.c.tasks) {
		if t.node == n && (t.running() || left > 0) {
			left -= bit(!t.running())
			all = append(all, t)
		}
	}
	return all
}

// findTask returns a task, nil if there is none.
func (c *Cluster) findTask(upid string) *task {
	return first(c.tasks, func(t *task) bool { return t.upid() == upid })
}

// runningTask returns a task that has not ended.
func (c *Cluster) runningTask(upid string) *task {
	t := c.findTask(upid)
	refuseIf(t == nil || !t.running(), 500, "task %s does not run", upid)
	return t
}

// HoldTasks makes tasks of a type run until FinishTask ends them.
func (c *Cluster) HoldTasks(typ string, hold bool) { c.update(func() { c.held[typ] = hold }) }

// FinishTask ends a running task. With "" it does its work; any other status ends it with that status and without effect.
func (c *Cluster) FinishTask(upid, status string) error {
	return c.attempt(func() { c.endTask(c.runningTask(upid), status) })
}

// LogTask adds lines to a running task's log. It fails with ErrInterrupted once the task was stopped through the API.
func (c *Cluster) LogTask(upid string, lines ...string) error {
	interrupted := false
	err := c.attempt(func() {
		t := c.runningTask(upid)
		t.log, interrupted = append(t.log, lines...), t.interrupted
	})
	if interrupted {
		return ErrInterrupted
	}
	return err
}

// TaskStatus returns how a task ended. done is false while it runs, and for an unknown task.
func (c *Cluster) TaskStatus(upid string) (status string, done bool) {
	c.update(func() {
		if t := c.findTask(upid); t != nil {
			status, done = t.status, !t.running()
		}
	})
	return status, done
}

// AddTask records a task that began some time ago and ended with status after lasted, and returns its UPID. With the status
// "" it still runs. Add older tasks first.
func (c *Cluster) AddTask(i int, typ, id, user, status string, ago, lasted time.Duration, log ...string) string {
	return read(c, func() string {
		t := c.node(i).startTask(typ, id, user, 0, func(*task) {})
		t.start, t.due = c.now.Add(-ago).Unix(), time.Time{}
		t.pstart -= int64(ago / (10 * time.Millisecond))
		if t.pstart < 0 { // a task of an earlier boot
			t.pstart = int64(time.Hour / (10 * time.Millisecond))
		}
		t.log = append(t.log, log...)
		if status != "" {
			c.endTask(t, status)
			t.end = t.start + int64(lasted/time.Second)
		}
		return t.upid()
	})
}

func taskCalls() map[string]handler {
	const base = "/nodes/{node}/tasks"
	return map[string]handler{
		"GET /cluster/tasks": clusterTasks, "GET " + base: nodeTasks, "DELETE " + base + "/{upid}": stopTask,
		"GET " + base + "/{upid}/status": taskStatus, "GET " + base + "/{upid}/log": taskLog,
	}
}

// maySee reports whether the caller may see a task: its own, or with Sys.Audit on the node.
func (q *call) maySee(t *task) bool {
	return t.user == q.id.name() || q.may("/nodes/"+t.node.name, "Sys.Audit")
}

func (t *task) row() obj {
	row := obj{"upid": t.upid(), "node": t.node.name, "type": t.typ, "id": t.id, "user": t.user, "starttime": t.start, "pid": t.pid, "pstart": t.pstart}
	if !t.running() {
		row["endtime"], row["status"] = t.end, t.status
	}
	return row
}

// broadcastRow is the row of a task in /cluster/tasks (pve-common, RESTEnvironment.pm, active_workers).
func (t *task) broadcastRow() obj {
	row := with(t.row(), obj{"saved": bit(!t.running())})
	delete(row, "pstart")
	if !t.running() {
		delete(row, "pid")
	}
	return row
}

func clusterTasks(q *call) any {
	rows := list{}
	for _, n := range q.n.mates() {
		for _, t := range n.broadcast() {
			if q.maySee(t) {
				rows = append(rows, t.broadcastRow())
			}
		}
	}
	return rows
}

func nodeTasks(q *call) any {
	active, source, rows := q.n.broadcast(), cmp.Or(q.str("source"), "archive"), list{}
	for _, t := range slices.Backward(q.c.tasks) {
		switch {
		case t.node != q.n, !q.maySee(t), source == "archive" && t.running(), source == "active" && !slices.Contains(active, t),
			q.flag("errors") && !t.failed(), t.start < int64(q.num("since", 0)), q.has("until") && t.start > int64(q.num("until", 0)),
			q.has("typefilter") && t.typ != q.str("typefilter"), q.has("vmid") && t.id != q.str("vmid"):
		default:
			rows = append(rows, t.row())
		}
	}
	return q.page(rows)
}

// page returns the part of a list that the parameters start and limit name.
func (q *call) page(all list) any {
	q.more = obj{"total": len(all)}
	all = all[min(q.num("start", 0), len(all)):]
	if limit := q.num("limit", 50); limit > 0 {
		all = all[:min(limit, len(all))]
	}
	return all
}

// pathTask is the task that the path names.
func (q *call) pathTask() *task {
	t := q.c.findTask(q.str("upid"))
	invalidIf(t == nil || t.node != q.n, "upid", "no such task")
	refuseIf(!q.maySee(t), 403, "Permission check failed (/nodes/%s, Sys.Audit)", q.n.name)
	return t
}

func taskStatus(q *call) any {
	t := q.pathTask()
	row := with(t.row(), obj{"status": choose(t.running(), "running", "stopped")})
	if !t.running() {
		row["exitstatus"] = t.status
	}
	return row
}

func taskLog(q *call) any {
	rows := list{}
	for i, line := range q.pathTask().log {
		rows = append(rows, obj{"n": i + 1, "t": line})
	}
	if len(rows) == 0 {
		rows = list{obj{"n": 1, "t": "no content"}}
	}
	return q.page(rows)
}

func stopTask(q *call) any {
	t := q.pathTask()
	if t.interrupted = true; !t.live { // else its worker cleans up first
		q.c.endTask(t, ErrInterrupted.Error())
	}
	return nil
}
