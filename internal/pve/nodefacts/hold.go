package nodefacts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// restartInterval is the time between two reads of the tasks of a node with a closed lane.
const restartInterval = time.Minute

// A hold is a request that may still block a worker of pvedaemon. It closes its lane for its node.
type hold struct {
	Node string `json:"node"`
	Lane Lane   `json:"lane"`
	Key  string `json:"fact"`
	Sent moment `json:"sent"`
	// WasSilent is set once pvestatd has reported nothing after the request.
	WasSilent bool `json:"wasSilent,omitempty"`
	// Restarts has the UPIDs of the restarts of pvedaemon that the first read of the tasks has found. It is nil before that read. With
	// them, no clocks need to be compared.
	Restarts []string `json:"restarts"`

	isAwaited bool // this exporter still waits for the answer
	lookedAt  time.Time
}

// A Hang is a request that got no answer, and whose worker may still be blocked.
type Hang struct {
	Node  string
	Lane  Lane
	Fact  string // its name
	Since time.Time

	key string
}

// hangOf describes a hold. An earlier exporter can have stored it for a fact that this one does not read.
func (r *Reader) hangOf(h *hold) Hang {
	hang := Hang{Node: h.Node, Lane: h.Lane, Fact: "facts of the node", Since: h.Sent.At, key: h.Key}
	for _, t := range r.tasks {
		if t.key() == h.Key {
			hang.Fact = t.name()
		}
	}
	return hang
}

func (h Hang) Error() string {
	return fmt.Sprintf("the request for %s got no answer, and may still block a worker of pvedaemon, so no such request follows; %s", h.Fact, h.Repair())
}

// Reason distinguishes a hang from other errors in a source.ChangeLog.
func (Hang) Reason() string { return "hang" }

// Repair says how the lane is opened again.
func (h Hang) Repair() string {
	repair := fmt.Sprintf("when nothing hangs on %s, run `pvesh create /nodes/%[1]s/services/pvedaemon/restart` there", h.Node)
	if h.key == keyOfSMART { // Proxmox VE wakes one disk after the other, and pveproxy waits for only 30 s
		repair += "; if its disks sleep or are slow, first start the exporter with --pve.skip-smart"
	}
	return repair
}

// closedBy returns the hold that closes a lane, or nil. r.mu must be locked.
//
// If systemd or rrdcached hangs, as with a dead system disk, any program can hang. So such a hold also closes the lane of the disks.
func (r *Reader) closedBy(of nodeLane) *hold {
	if h := r.holds[of]; h != nil || of.lane != OfDisks {
		return h
	}
	return r.holds[nodeLane{of.node, OfSystemd}]
}

// setHold closes a lane, or opens it with nil.
func (r *Reader) setHold(of nodeLane, h *hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h == nil {
		delete(r.holds, of)
	} else {
		r.holds[of] = h
	}
}

// followHolds ends the holds for which the last scrape has evidence. The next request saves that. r.mu must be locked.
func (r *Reader) followHolds() {
	for of, h := range r.holds {
		// A node that is not listed keeps its hold: a pmxcfs that has started without corosync lists only its own node.
		n, isListed := r.nodes[of.node]
		if h.isAwaited || !isListed {
			continue
		}

		// pvestatd has waited too, and has completed the same program since.
		h.WasSilent = h.WasSilent || n.Silent
		hasCompleted := h.WasSilent && n.hasNewReport && slices.ContainsFunc(r.tasks, func(t task) bool {
			return t.key() == h.Key && t.isRunByPVEStatd(n)
		})
		if n.hasBootedSince(h.Sent) || hasCompleted {
			delete(r.holds, of)
		}
	}
}

// lookForRestart ends a hold if a task has restarted pvedaemon since, which gives it three new workers. pveproxy answers this request.
func (r *Reader) lookForRestart(ctx context.Context, of nodeLane) {
	r.mu.Lock()
	h := r.holds[of]
	isDue := h != nil && r.now().Sub(h.lookedAt) >= restartInterval-dueSlack
	if isDue {
		h.lookedAt = r.now()
	}
	r.mu.Unlock()
	if !isDue {
		return
	}

	tasks, err := pve.Read[[]pve.Task](ctx, r.api, pve.NodePath(of.node, "tasks?typefilter=srvrestart"))
	if err != nil {
		return // the hold is reported already
	}
	restarts := []string{}
	for _, t := range tasks {
		// The status does not matter: a restart from the web interface ends its own task.
		if t.Type == "srvrestart" && t.ID == "pvedaemon" {
			restarts = append(restarts, t.UPID)
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if h.Restarts == nil {
		h.Restarts = restarts
	}
	if slices.ContainsFunc(restarts, func(upid string) bool { return !slices.Contains(h.Restarts, upid) }) {
		delete(r.holds, of)
	}
}
