package qemu

import (
	"context"
	"path/filepath"

	"github.com/fsnotify/fsnotify"
)

// followTasks reads the migration tasks whenever the task lists of Proxmox VE change, until ctx ends.
//
// The lists show each migration of a VM as a task qmigrate, even if it is started by HA, in bulk or to another cluster. They show its start
// before QEMU begins to migrate: Proxmox VE rewrites the list "active" right after it has forked the task, before the task starts QEMU on
// the target. They show its end only after the process of the task has exited, so the task's log is complete by then (active_workers in
// PVE::RESTEnvironment).
func (s *Sampler) followTasks(ctx context.Context) {
	watcher := dirWatcher{
		dir:        s.TaskDir,
		interval:   s.Task,
		log:        s.Log,
		newWatcher: s.NewWatcher,
		list:       s.readTasks,
		changed: func(e fsnotify.Event) bool {
			name := filepath.Base(e.Name)
			return name == "active" || name == "index"
		},
	}
	watcher.run(ctx)
}

// readTasks reads the tasks once, and wakes each VM whose migration task has just started or ended. watched says whether inotify watches
// the task lists.
func (s *Sampler) readTasks(watched bool) error {
	running, ended, err := s.Tasks()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && s.tasksErr == nil {
		s.Log.Warn("some migrations may be missed", "err", err)
	}
	s.tasksErr = err
	s.setAnnounced(watched && err == nil)

	for _, t := range ended {
		s.taskEnded(t)
	}
	for vmid, start := range running {
		if vm := s.vms[vmid]; vm != nil && !start.Equal(s.tasks[vmid]) {
			vm.wake()
		}
	}

	if err == nil {
		s.tasks = running
	}
	s.tracker.countsTasks = s.tasks != nil // until the tasks have been read once, migrations are counted from the results of QEMU
	return err
}

// setAnnounced sets whether new migration tasks are noticed at once. If they were and are not any more, it makes a sample of each VM due. A
// resting VM could otherwise migrate unnoticed before its next sample. The caller holds s.mu.
func (s *Sampler) setAnnounced(announced bool) {
	if s.announced && !announced {
		for _, vm := range s.vms {
			vm.wake()
		}
	}
	s.announced = announced
}

// taskEnded queues an ended task, so that it is counted after the next sample of its VM. The last sample is older than the end of the
// task, so it may not yet show the result of the migration, or that the guest runs here again. The caller holds s.mu.
func (s *Sampler) taskEnded(t Task) {
	vm := s.vms[t.VMID]
	if vm == nil {
		s.tracker.TaskEnded(t, false)
		return
	}
	vm.endedTasks = append(vm.endedTasks, t)
	if vm.failing { // the next sample of a failing VM can be minutes away, so count the task now
		s.countTasks(vm)
	}
	vm.wake()
}

// countTasks counts the ended tasks of a VM. The caller holds s.mu.
func (s *Sampler) countTasks(vm *vm) {
	for _, t := range vm.endedTasks {
		s.tracker.TaskEnded(t, s.vms[t.VMID] != nil)
	}
	vm.endedTasks = nil
}
