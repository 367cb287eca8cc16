package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// perform does the work of a task of Proxmox VE on the real daemons, and then ends the task. It returns false for a task that is
// only simulated.
func (s *pveServer) perform(ctx context.Context, w pvesim.Work) bool {
	work := s.l.workOf(w)
	if work == nil && s.machines != nil {
		work = s.machines.workOf(w)
	}
	if work == nil {
		return false
	}
	s.tasks.Go(func() {
		status := ""
		if err := work(ctx, w); err != nil {
			status = strings.ReplaceAll(err.Error(), "\n", "; ")
		}
		s.report(s.c.FinishTask(w.UPID, status))
	})
	return true
}

// workOf returns what a task does with images or real VMs, or nil.
func (l *Lab) workOf(w pvesim.Work) func(context.Context, pvesim.Work) error {
	id, _ := strconv.Atoi(w.ID) // other tasks have no VM
	_, err := l.vm(id)
	realVM := err == nil
	switch {
	case w.Type == "qmcreate" && len(w.Images) > 0:
		return l.makeImages
	case w.Type == "qmdestroy" && len(w.Images) > 0:
		return l.removeImages
	case w.Type == "qmstart" && realVM:
		return func(ctx context.Context, w pvesim.Work) error { return l.startVMAgain(ctx, w.Node, id) }
	case (w.Type == "qmshutdown" || w.Type == "qmstop") && realVM:
		return func(ctx context.Context, _ pvesim.Work) error { return l.StopVM(ctx, id) }
	}
	return nil
}

// makeImages makes the disks of a guest that the API creates, in the lab's Ceph.
func (l *Lab) makeImages(ctx context.Context, w pvesim.Work) error {
	errs := []error{l.removeImages(ctx, w)} // of an earlier guest with this number
	for _, i := range w.Images {
		_, err := l.cephTool(ctx, "rbd", "create", "--size", fmt.Sprintf("%dM", i.Bytes>>20), i.Pool+"/"+i.Name)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// removeImages removes the disks of a guest. Those of simulated guests may not exist.
func (l *Lab) removeImages(ctx context.Context, w pvesim.Work) error {
	var errs []error
	for _, i := range w.Images {
		names, err := l.images(ctx, i.Pool)
		if slices.Contains(names, i.Name) {
			_, err = l.cephTool(ctx, "rbd", "rm", "--no-progress", i.Pool+"/"+i.Name)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// images are the names of the RBD images in a pool.
func (l *Lab) images(ctx context.Context, pool string) ([]string, error) {
	out, err := l.cephTool(ctx, "rbd", "ls", pool)
	return strings.Fields(out), err
}

// startVMAgain starts a VM where its configuration is. That may have moved while the VM was off.
func (l *Lab) startVMAgain(ctx context.Context, node, id int) error {
	vm, err := l.vm(id)
	if err != nil {
		return err
	}
	if vm.Node != node {
		if err := l.removeQEMU(ctx, vm.Node, id); err != nil {
			return err
		}
		vm.Node = node
		if err := l.saveVM(vm); err != nil {
			return err
		}
	}
	return l.StartVM(ctx, node, vm.VMOptions)
}
