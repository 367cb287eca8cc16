package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// listedTasks is the number of tasks of a node in /cluster/tasks, unless more run.
const listedTasks = 25

// recentTaskRows returns the running tasks of a node, and the ended ones that have begun last.
func recentTaskRows(v viewpoint) []object {
	var running, ended []object
	for _, row := range v.taskRows("") {
		if row["status"] == nil {
			running = append(running, row)
		} else {
			ended = append(ended, row)
		}
	}

	slices.SortStableFunc(ended, func(a, b object) int { return cmp.Compare(b["starttime"].(int64), a["starttime"].(int64)) })
	return append(running, ended[:max(min(len(ended), listedTasks-len(running)), 0)]...)
}

func (v viewpoint) shutdownSigns(ctx context.Context) (map[string]pve.ShutdownSigns, error) {
	return watch.ReadShutdownSigns(ctx, clusterTasksAPI{v})
}

// clusterTasksAPI answers each request with /cluster/tasks. A node sends its tasks to the others only while it is in the ring.
type clusterTasksAPI struct{ viewpoint viewpoint }

// Do implements pve.API.
func (a clusterTasksAPI) Do(_ context.Context, _, _ string, _ pve.Params, out any) error {
	v := a.viewpoint
	if !v.self.proxyAnswers() {
		return errNoAnswer
	}

	rows := []object{}
	for _, n := range v.members() {
		isUnsent := func(row object) bool { return row["starttime"].(int64) > v.clock(n.inRingAt).Unix() }
		rows = append(rows, slices.DeleteFunc(recentTaskRows(viewpoint{v.world, n}), isUnsent)...)
	}

	text, err := json.Marshal(rows)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}
