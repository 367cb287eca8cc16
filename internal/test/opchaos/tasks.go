package opchaos

import (
	"fmt"
	"time"
)

// A task is a worker process of Proxmox VE.
type task struct {
	node       *node
	kind, id   string
	upid       string
	start, end time.Duration
	status     string // "" until it has ended, and for a task that was killed until its node has booted
	worker     *activity
	cleanUp    func() // what the worker does at its end, also after a signal; may be nil
}

const interrupted = "interrupted by signal"

// startTask forks a worker. The text of its error is the status of the task.
func (w *world) startTask(n *node, kind, id string, work func(*activity, *task) error) *task {
	t := &task{node: n, kind: kind, id: id, start: w.now}
	t.upid = w.newUPID(t, 1000+len(w.tasks))
	w.tasks = append(w.tasks, t)
	t.worker = w.spawn(n, func(a *activity) {
		a.sleep(time.Second)
		status := "OK"
		if err := work(a, t); err != nil {
			status = err.Error()
			w.note("%s: task %s %s fails: %s", n.name, kind, id, status)
		}
		w.endTask(t, status)
	})
	return t
}

// addOldStart adds the task that has started a guest before the sequence.
func (w *world) addOldStart(g *guest) {
	t := &task{node: g.node, kind: "qmstart", id: fmt.Sprint(g.vmid), start: time.Minute, end: time.Minute, status: "OK"}
	if g.container {
		t.kind = "vzstart"
	}
	t.upid = w.newUPID(t, g.vmid)
	w.oldTasks = append(w.oldTasks, t)
}

func (w *world) newUPID(t *task, pid int) string {
	return fmt.Sprintf("UPID:%s:%08X:%08X:%08X:%s:%s:root@pam:", t.node.name, pid, pid, w.unix(t.start), t.kind, t.id)
}

func (t *task) ended() bool { return t.status != "" }

func (w *world) endTask(t *task, status string) {
	if t.cleanUp != nil {
		t.cleanUp()
	}
	t.status = status
	t.end = w.now
}

// cancelTask sends SIGTERM to a worker.
func (w *world) cancelTask(t *task) {
	if !t.worker.runs() {
		return
	}
	w.note("%s: task %s %s is cancelled", t.node.name, t.kind, t.id)
	t.worker.kill()
	t.worker = w.spawn(t.node, func(a *activity) {
		a.sleep(2 * time.Second)
		w.endTask(t, interrupted)
	})
}

// killTasks ends the workers of a node, which leave their locks behind.
func (w *world) killTasks(n *node) {
	for _, t := range w.tasks {
		if t.node == n {
			t.worker.kill()
		}
	}
}

// closeTasks gives a status to the tasks that did not survive a boot.
func (w *world) closeTasks(n *node) {
	for _, t := range w.tasks {
		if t.node == n && !t.ended() {
			t.status = "unexpected status"
			t.end = w.now
		}
	}
}
