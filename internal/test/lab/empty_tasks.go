package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// Types of tasks of Proxmox VE.
const (
	taskCreateCluster = "clustercreate"
	taskJoinCluster   = "clusterjoin"
	taskCreateMon     = "cephcreatemon"
)

// taskWork returns the function that does the tasks of a type on real daemons, or nil if they are only simulated.
func taskWork(taskType string) func(*Lab, context.Context, pvesim.Work) error {
	switch taskType {
	case taskCreateCluster:
		return func(l *Lab, ctx context.Context, w pvesim.Work) error { return l.MakeCluster(ctx, w.ID) }
	case taskJoinCluster:
		return func(l *Lab, ctx context.Context, w pvesim.Work) error { return l.JoinCluster(ctx, w.Node) }
	case taskCreateMon:
		return (*Lab).createMonTask
	case "cephcreatemgr":
		return func(l *Lab, ctx context.Context, w pvesim.Work) error { return l.MakeMgr(ctx, w.Node) }
	case "cephcreateosd":
		return (*Lab).createOSDTask
	case "cephcreatepool":
		return (*Lab).createPoolTask
	case "cephsetpool":
		return (*Lab).setPoolTask
	case "qmcreate":
		return (*Lab).createImagesTask
	}
	return nil
}

// createMonTask makes a monitor. As in Proxmox VE, the first one brings a manager.
func (l *Lab) createMonTask(ctx context.Context, w pvesim.Work) error {
	if err := l.MakeMon(ctx, w.Node); err != nil || len(l.cephDaemons("mon")) > 1 {
		return err
	}
	return l.MakeMgr(ctx, w.Node)
}

// createOSDTask makes an OSD of the class of the simulated disk. By itself it would take that of the machine's disk.
func (l *Lab) createOSDTask(ctx context.Context, w pvesim.Work) error {
	id, err := l.MakeOSD(ctx, w.Node)
	if err != nil {
		return err
	}
	return l.cephDo(ctx,
		fmt.Sprintf("osd crush rm-device-class osd.%d", id),
		fmt.Sprintf("osd crush set-device-class %s osd.%d", cmp.Or(w.Params["crush-device-class"], "ssd"), id))
}

func (l *Lab) createPoolTask(ctx context.Context, w pvesim.Work) error {
	pgs := cmp.Or(w.Params["pg_num"], "128") // the default of Proxmox VE
	if err := l.cephDo(ctx, fmt.Sprintf("osd pool create %s %s %[2]s replicated", w.ID, pgs)); err != nil {
		return err
	}
	return l.setPoolTask(ctx, w)
}

// setPoolTask changes the settings of a pool that a task names. Ceph refuses those that it does not have.
func (l *Lab) setPoolTask(ctx context.Context, w pvesim.Work) error {
	var commands []string
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(w.Params))) { // size before min_size
		switch key {
		case "node", "name", "add_storages":
		case "application":
			commands = append(commands, fmt.Sprintf("osd pool application enable %s %s", w.ID, w.Params[key]))
		default:
			commands = append(commands, fmt.Sprintf("osd pool set %s %s %s", w.ID, key, w.Params[key]))
		}
	}
	return l.cephDo(ctx, commands...)
}

// createImagesTask makes the disks of a new guest. If one fails, it removes the others, as Proxmox VE does.
func (l *Lab) createImagesTask(ctx context.Context, w pvesim.Work) error {
	for i, image := range w.Images {
		_, err := l.cephTool(ctx, "rbd", "create", "--size", fmt.Sprintf("%dM", image.Bytes>>20), image.Pool+"/"+image.Name)
		if err == nil {
			continue
		}
		for _, made := range w.Images[:i] {
			_, removeErr := l.cephTool(ctx, "rbd", "rm", "--no-progress", made.Pool+"/"+made.Name)
			err = errors.Join(err, removeErr)
		}
		return err
	}
	return nil
}
