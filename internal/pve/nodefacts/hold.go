package nodefacts

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

const (
	// maxHolds leaves one of the three workers of pvedaemon free.
	maxHolds = 2
	// repeatPause is the time after which a request that was cut off is sent once more. It is shorter than QuorateSourceDown waits.
	repeatPause = 3 * time.Minute
)

// A hold is a request that may still block a worker of pvedaemon. It is a hang if it has timed out. Otherwise it was cut off.
type hold struct {
	Node string `json:"node"`
	Lane Lane   `json:"lane"`
	Key  string `json:"fact"`
	Sent moment `json:"sent"`
	// HasTimedOut is set if pveproxy has waited in vain for pvedaemon. Releases up to 0.14.0 have not stored it.
	HasTimedOut bool `json:"timedOut,omitempty"`
	// WasSilent is set once pvestatd has reported nothing after the request.
	WasSilent bool `json:"wasSilent,omitempty"`
	// HasLostLVM is set if pvestatd has reported all of LVM as inactive soon after the request, as Proxmox VE 9.3 does while LVM hangs.
	HasLostLVM bool `json:"lostLVM,omitempty"`
	// Restarts has the UPIDs of the restarts of pvedaemon that the first read of the tasks has found. It is nil before that read. With
	// them, no clocks need to be compared.
	Restarts []string `json:"restarts"`

	isAwaited  bool // this exporter still waits for the answer
	lookedAt   time.Time
	repeatedAt time.Time // of the last attempt to send a cut-off request once more
}

// The values of Hang.Reason.
const (
	ReasonHang   = "hang"
	ReasonCutOff = "cut_off"
)

// A Hang is a request that got no answer, and whose worker may still be blocked.
type Hang struct {
	Node  string
	Lane  Lane
	Fact  string // its name
	Since time.Time
	// IsRepeated is set if the request was only cut off, and is sent once more.
	IsRepeated bool

	key string
}

// hangOf describes a hold. An earlier exporter can have stored it for a fact that this one does not read.
func (r *Reader) hangOf(h *hold) Hang {
	hang := Hang{Node: h.Node, Lane: h.Lane, Fact: "facts of the node", Since: h.Sent.At, IsRepeated: r.isRepeatable(h), key: h.Key}
	if t := r.taskOf(h); t != nil {
		hang.Fact = t.name()
	}
	return hang
}

func (h Hang) Error() string {
	if h.IsRepeated {
		return fmt.Sprintf("the request for %s was cut off; %s", h.Fact, h.Repair())
	}
	return fmt.Sprintf("the request for %s got no answer, and may still block a worker of pvedaemon, so no such request follows; %s", h.Fact, h.Repair())
}

// Reason distinguishes a hang from other errors in a source.ChangeLog.
func (h Hang) Reason() string {
	if h.IsRepeated {
		return ReasonCutOff
	}
	return ReasonHang
}

// Repair says how the lane is opened again.
func (h Hang) Repair() string {
	repair := HangRepair(h.Node)
	if h.IsRepeated {
		repair = "the exporter sends it once more after " + human.Duration(repeatPause)
	}
	if h.key == keyOfSMART { // Proxmox VE wakes one disk after the other, and pveproxy waits for only 30 s
		repair += "; if the disks sleep or are slow, first start the exporter with --pve.skip-smart"
	}
	return repair
}

// HangRepair says how the workers of a node are freed. A restart with systemctl frees them too, but the API does not show it.
func HangRepair(node string) string {
	return fmt.Sprintf("when nothing hangs on %s, run `pvesh create /nodes/%[1]s/services/pvedaemon/restart` there", node)
}

// Hangs returns the unanswered requests that keep a lane of an online node closed, ordered by node. Of a request that was sent twice, it
// returns the first.
func (r *Reader) Hangs() (all []Hang) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, n := range r.sortedNodes() {
		var listed []string
		for _, h := range r.unanswered(n.Name) {
			if n.Online && r.closedBy(nodeLane{n.Name, h.Lane}) != nil && !slices.Contains(listed, h.Key) {
				listed = append(listed, h.Key)
				all = append(all, r.hangOf(h))
			}
		}
	}
	return all
}

// The methods from here on need r.mu.

// unanswered returns the holds of a node for which this exporter no longer waits, the oldest first.
func (r *Reader) unanswered(node string) (all []*hold) {
	for _, h := range r.holds {
		if h.Node == node && !h.isAwaited {
			all = append(all, h)
		}
	}
	return all
}

// taskOf returns the task that can send the request of a hold, or nil.
func (r *Reader) taskOf(h *hold) task {
	for _, t := range r.tasks {
		if t.key() == h.Key && t.canRead(r.nodes[h.Node]) {
			return t
		}
	}
	return nil
}

// isRepeatable reports whether the request of a hold was cut off, and a worker would stay free if it hung twice.
func (r *Reader) isRepeatable(h *hold) bool {
	return !h.HasTimedOut && len(r.unanswered(h.Node)) < maxHolds && r.taskOf(h) != nil
}

// closedBy returns the hold that closes a lane, or nil. A cut-off request that no task repeats closes nothing, but counts as a worker.
//
// If systemd or rrdcached hangs, as with a dead system disk, any program can hang. So such a hold also closes the lane of the disks.
func (r *Reader) closedBy(of nodeLane) *hold {
	if of.lane == InProxy {
		return nil
	}

	holds := r.unanswered(of.node)
	for _, h := range holds {
		isInLane := h.Lane == of.lane || h.Lane == OfSystemd
		if isInLane && (h.HasTimedOut || r.taskOf(h) != nil) {
			return h
		}
	}
	if len(holds) >= maxHolds {
		return holds[0]
	}
	return nil
}

// dueRepeat returns the hold of a task whose cut-off request is sent to a node once more now, or nil.
func (r *Reader) dueRepeat(t task, n Node) *hold {
	for _, h := range r.unanswered(n.Name) {
		// An age is negative if our clock was set back.
		pause := min(n.listedAt.Sub(h.Sent.At).Abs(), n.listedAt.Sub(h.repeatedAt).Abs())
		if h.Key == t.key() && r.isRepeatable(h) && pause >= repeatPause-dueSlack {
			return h
		}
	}
	return nil
}

// endHolds ends the unanswered holds of a node that match. The next request saves that.
func (r *Reader) endHolds(node, evidence string, matches func(*hold) bool) {
	for _, h := range r.unanswered(node) {
		if matches(h) {
			r.log.Debug("a request no longer blocks a worker of pvedaemon", "node", node, "fact", r.hangOf(h).Fact, "reason", evidence)
			r.dropHold(h)
		}
	}
}

func (r *Reader) dropHold(h *hold) {
	r.holds = slices.DeleteFunc(r.holds, func(other *hold) bool { return other == h })
}

// followHolds ends the holds for which the last scrape has evidence.
//
// A node that is not listed keeps its holds: a pmxcfs that has started without corosync lists only its own node.
func (r *Reader) followHolds() {
	for _, n := range r.nodes {
		for _, h := range r.unanswered(n.Name) {
			h.WasSilent = h.WasSilent || n.Silent
			// A later loss has another cause, so its end shows nothing about this request.
			isSoon := n.listedAt.Sub(h.Sent.At).Abs() < 2*maxUptimeAge
			h.HasLostLVM = h.HasLostLVM || n.Online && n.isLVMInactive() && isSoon
		}

		r.endHolds(n.Name, "the node has booted", func(h *hold) bool { return n.hasBootedSince(h.Sent) })
		r.endHolds(n.Name, "pvestatd has waited too, and has completed the same program", func(h *hold) bool {
			t := r.taskOf(h)
			return h.WasSilent && n.hasNewReport && t != nil && t.isRunByPVEStatd(n)
		})
		r.endHolds(n.Name, "LVM has hung, and is active again", func(h *hold) bool {
			t := r.taskOf(h)
			return h.HasLostLVM && n.hasNewReport && t != nil && t.runsLVM() && n.activeLVM() != ""
		})
	}
}
