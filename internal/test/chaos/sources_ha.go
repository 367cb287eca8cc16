package chaos

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// clusterFiles are the files of /etc/pve that a node keeps when it loses quorum, also over a reboot.
type clusterFiles struct {
	ha       pve.HA
	homes    map[*guest]*node
	haStates map[*guest]string
}

// keepFiles gives each node that cannot write the files of the time when it last could.
func (w *world) keepFiles() {
	for _, n := range w.nodes {
		switch {
		case w.writes(n):
			n.oldFiles = nil
		case n.oldFiles == nil:
			files := &clusterFiles{ha: viewpoint{w, n}.haStatus(), homes: map[*guest]*node{}, haStates: map[*guest]string{}}
			for _, g := range w.guests {
				files.homes[g], files.haStates[g] = g.node, g.haState
			}
			n.oldFiles = files
		}
	}
}

// filesOf returns the node and the HA state of a guest in the files of this node. The node is nil if the guest is newer than they are.
func (v viewpoint) filesOf(g *guest) (home *node, haState string) {
	if old := v.self.oldFiles; old != nil {
		return old.homes[g], old.haStates[g]
	}
	return g.node, g.haState
}

// ownGuests returns the guests whose files are in the directory of this node.
func (v viewpoint) ownGuests() []*guest {
	return where(v.guests, func(g *guest) bool {
		home, _ := v.filesOf(g)
		return home == v.self
	})
}

func (v viewpoint) haStatus() pve.HA {
	if old := v.self.oldFiles; old != nil {
		h := old.ha
		h.At, h.Quorate = v.clock(v.now), v.quorate()
		if h.Arming == pve.HAArmed && h.At.Sub(h.Updated) > 30*time.Second {
			h.Arming = pve.HAStandby
		}
		return h
	}
	h := pve.HA{At: v.clock(v.now), Quorate: v.quorate(), Arming: pve.HAStandby}
	for _, n := range v.members() {
		lrm := pve.HALRM{Node: n.name, State: "wait_for_agent_lock", Mode: pve.LRMMode(n.lrmMode), Updated: v.clock(n.lrmWroteAt)}
		if n.lrmLock {
			lrm.State = "active"
		}
		h.LRMs = append(h.LRMs, lrm)
	}
	if v.master == nil || v.has(noMaster) { // the manager has no status file
		for _, g := range where(v.guests, func(g *guest) bool { return g.ha }) {
			h.Services = append(h.Services, pve.HAService{SID: g.haID, Requested: pve.HARequest(g.haRequested)})
		}
		return h
	}
	h.Master = v.master.name
	h.Updated = v.clock(v.masterWroteAt)
	if h.At.Sub(h.Updated) <= 30*time.Second {
		h.Arming = pve.HAArmed
	}
	if v.isDisarmed() {
		h.Arming = pve.HADisarmed
	} else if v.has(disarmed) {
		h.Arming = pve.HADisarming
	}
	for _, n := range v.nodes {
		h.Nodes = append(h.Nodes, pve.HANode{Name: n.name, State: n.haState})
	}
	for _, g := range v.guests {
		if !g.ha {
			continue
		}
		s := pve.HAService{SID: g.haID, Known: true, State: pve.HAState(g.haState), Node: g.node.name, Requested: pve.HARequest(g.haRequested), FailedNodes: g.failedNodes}
		s.MaxRestart = known(1)
		s.MaxRelocate = known(1)
		s.Running = g.haState == "started" && g.reported
		if !g.node.serves(unitPvestatd) { // the LRM looks at the process
			s.Running = g.haState == "started" && g.running
		}
		if g.haTarget != nil {
			s.Target = g.haTarget.name
		}
		h.Services = append(h.Services, s)
	}
	return h
}
