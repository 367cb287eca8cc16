package qemu

import (
	"context"
	"path/filepath"

	"github.com/fsnotify/fsnotify"
)

// followTasks reads the migration tasks whenever their lists change, until ctx ends.
//
// Each migration of a VM is a task qmigrate, also one by HA, in bulk or to another cluster. Proxmox VE replaces the list active
// when it has forked the task, which still has to start QEMU on the target. It lists the end only after the process of the task
// has exited, so the log is complete then (active_workers in PVE::RESTEnvironment).
func (s *Sampler) followTasks(ctx context.Context) {
	watcher := dirWatcher{
		dir:        s.TaskDir,
		interval:   s.Task,
		log:        s.Log,
		newWatcher: s.newWatcher,
		list:       s.readTasks,
		changed: func(e fsnotify.Event) bool {
			name := filepath.Base(e.Name)
			return name == "active" || name == "index"
		},
	}
	watcher.run(ctx)
}

// readTasks reads the tasks once, and wakes the VMs that must not rest any longer.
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
	s.tracker.countsTasks = s.tasks != nil // if the tasks could never be read, the results of QEMU count
	return err
}

// setAnnounced wakes all VMs when tasks no longer announce their migrations. The caller holds s.mu.
func (s *Sampler) setAnnounced(announced bool) {
	if s.announced && !announced {
		for _, vm := range s.vms {
			vm.wake()
		}
	}
	s.announced = announced
}

// taskEnded counts a task after the next sample of its VM. The last sample is older than the end of the task: it can lack the
// result of the migration, or that the guest runs here again. The caller holds s.mu.
func (s *Sampler) taskEnded(t Task) {
	vm := s.vms[t.VMID]
	if vm == nil {
		s.tracker.TaskEnded(t, false)
		return
	}
	vm.endedTasks = append(vm.endedTasks, t)
	if vm.failing { // its next sample can take minutes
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
