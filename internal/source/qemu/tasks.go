package qemu

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// A Task is a finished migration task of this node.
type Task struct {
	VMID int
	OK   bool

	// These fields come from the log of the task. They are zero if the log could not be read.
	Live      bool           // QEMU started to migrate; false if the guest was off, or the task failed earlier
	Cancelled bool           // a user stopped the migration
	Downtime  *time.Duration // as reported by QEMU
}

func (t Task) result() string {
	switch {
	case t.OK:
		return Completed
	case t.Cancelled:
		return Cancelled
	}
	return Failed
}

// A TaskLog reads the migration tasks of a node. It is not safe for concurrent use.
type TaskLog struct {
	files watch.TaskFiles
	list  watch.TaskList
	ended *watch.EndedTasks
	now   func() time.Time
}

// NewTaskLog returns a TaskLog for tasks that end from now on.
func NewTaskLog(files watch.TaskFiles) *TaskLog {
	return &TaskLog{files: files, ended: watch.NewEndedTasks(time.Now()), now: time.Now}
}

// Read returns the start time of the running migration task of each VM, and the migration tasks that have ended since the last call. If
// Read fails, no ended task is lost: the next call returns it.
func (l *TaskLog) Read() (running map[int]time.Time, ended []Task, err error) {
	all, _, err := l.list.Read(l.files)
	if err != nil {
		return nil, nil, fmt.Errorf("read the migration tasks: %w", err)
	}
	running = map[int]time.Time{}
	for _, t := range all {
		if vmid, ok := migratedVM(t); ok && t.End.IsZero() {
			running[vmid] = t.Start
		}
	}
	for _, t := range l.ended.Next(all, l.now()) {
		if vmid, ok := migratedVM(t); ok {
			log, _ := l.files.Log(t) // the log can be missing, because Proxmox VE removes old logs
			ended = append(ended, newTask(vmid, t.OK(), log))
		}
	}
	return running, ended, nil
}

// migratedVM returns the VM that a task migrates. ok is false if the task is no migration of a VM.
func migratedVM(t watch.NodeTask) (vmid int, ok bool) {
	vmid, err := strconv.Atoi(t.ID)
	return vmid, err == nil && t.Type == pve.TaskMigrateVM
}

// newTask builds a Task from the log of a migration task that has ended.
func newTask(vmid int, ok bool, log string) Task {
	t := Task{VMID: vmid, OK: ok}
	t.Live = strings.Contains(log, "starting online/live migration on ") || strings.Contains(log, "start migrate command to ")
	t.Cancelled = watch.WasCancelled(log)

	if d, ok := watch.ParseTaskDowntime(log); ok {
		t.Downtime = &d
	}
	return t
}
