package nodefacts

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A restart gives pvedaemon three new workers, and so ends all holds of its node. PVEAuditor may read neither the journal nor the ID of
// a process. So a restart shows only as a task, or as a moment in which nothing listens at the port of pvedaemon.

const (
	// taskInterval is the time between two reads of the tasks of a node with a hold.
	taskInterval = time.Minute
	// portInterval is shorter than the time for which `systemctl restart` closes the port: `pvedaemon stop` sleeps for a second, and the
	// new process opens the port only after it has compiled the whole API.
	portInterval = 1500 * time.Millisecond
	// idleAfter is the time without a scrape after which no port is watched, because it is unknown which nodes are online.
	idleAfter = 2 * time.Minute
)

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

// stuckNodes returns the online nodes with a closed lane that no repeated request can open. r.mu must be locked.
func (r *Reader) stuckNodes() (all []Node) {
	for _, n := range r.nodes {
		h := r.closedBy(nodeLane{n.Name, OfDisks}) // each hold that closes a lane closes this one
		if h != nil && !r.isRepeatable(h) && n.Online && r.now().Sub(n.listedAt) < idleAfter {
			all = append(all, n)
		}
	}
	return all
}

// lookForClosedPort ends the holds of a node if its pvedaemon has stopped.
//
// A node that forwards the request gives the same error while the pveproxy of the target restarts. So that pveproxy must answer between
// two such errors.
func (r *Reader) lookForClosedPort(ctx context.Context, n Node) {
	api := r.nearestAPI(n)
	if !pve.IsRefusedAtNode(probe(ctx, api, n.Name)) {
		return
	}
	if _, err := readRestarts(ctx, api, n.Name); err != nil || !pve.IsRefusedAtNode(probe(ctx, api, n.Name)) {
		return
	}

	r.mu.Lock()
	r.endHolds(n.Name, "pvedaemon has stopped", func(*hold) bool { return true })
	r.mu.Unlock()
	_ = r.save() // if a hold stays in the Store, that is safe
}
