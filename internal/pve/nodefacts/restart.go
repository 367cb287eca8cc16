package nodefacts

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A restart gives pvedaemon three new workers, and so ends all holds of its node. PVEAuditor may read neither the journal nor the ID of
// a process. So a restart shows only if a task has made it.

// taskInterval is the time between two reads of the tasks of a node with a hold.
const taskInterval = time.Minute

// readRestarts returns the UPIDs of the tasks that have restarted the pvedaemon of a node. Its pveproxy answers this request.
func readRestarts(ctx context.Context, api pve.API, node string) ([]string, error) {
	tasks, err := pve.Read[[]pve.Task](ctx, api, pve.NodePath(node, "tasks?typefilter=srvrestart"))
	if err != nil {
		return nil, err
	}

	restarts := []string{}
	for _, t := range tasks {
		// A restart from the web interface ends its own task with a signal. But systemctl gives an exit code if systemd does not answer.
		hasFailed := strings.Contains(string(t.Status), "failed: exit code")
		if t.Type == "srvrestart" && t.ID == "pvedaemon" && !hasFailed {
			restarts = append(restarts, t.UPID)
		}
	}
	return restarts, nil
}

// lookForRestartTask ends the holds of a node after which a task has restarted its pvedaemon.
func (r *Reader) lookForRestartTask(ctx context.Context, node string) {
	r.mu.Lock()
	holds := r.unanswered(node)
	isDue := slices.ContainsFunc(holds, func(h *hold) bool { return r.now().Sub(h.lookedAt) >= taskInterval-dueSlack })
	if isDue {
		for _, h := range holds {
			h.lookedAt = r.now()
		}
	}
	r.mu.Unlock()
	if !isDue {
		return
	}

	restarts, err := readRestarts(ctx, r.api, node)
	if err != nil {
		return // the hold is reported already
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, h := range holds {
		if h.Restarts == nil {
			h.Restarts = restarts
		}
	}
	r.endHolds(node, "a task has restarted pvedaemon", func(h *hold) bool {
		return slices.ContainsFunc(restarts, func(upid string) bool { return !slices.Contains(h.Restarts, upid) })
	})
}
