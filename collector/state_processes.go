package collector

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

var guestProcessUp = NewGauge("quorate_guest_process_up",
	"1 if a guest of this node has a process, else 0. Present only while Proxmox VE shows another status or none, "+
		"as when pvestatd hangs.", "node", "id", "name")

// applyProcesses corrects the status of this node's guests in state, if their processes were read. It returns the guests that it has changed.
func (s *Scrape) applyProcesses(state *cluster.State) []pve.Guest {
	if s.metrics.processes == nil {
		return nil
	}

	var boot time.Time
	if s.metrics.tasks != nil {
		boot = s.metrics.tasks.Boot
	}
	return state.ApplyProcesses(state.SourceNode, s.metrics.processes, boot)
}

// addProcesses adds the guests whose status applyProcesses has changed. seen has the names that Proxmox VE may have dropped.
func (m *Metrics) addProcesses(changed []pve.Guest, seen []cluster.LastSeen) {
	if changed == nil {
		return
	}

	names := make(map[int]string, len(seen))
	for _, g := range seen {
		names[g.VMID] = g.Name
	}
	for _, g := range changed {
		m.Add(guestProcessUp, boolean(g.IsOn()), g.Node, g.ID().Label(), cmp.Or(names[g.VMID], defaultName(g)))
	}
}

// defaultName returns the name that Proxmox VE reports for a guest without one.
func defaultName(g pve.Guest) string {
	if g.Kind == pve.KindContainer {
		return fmt.Sprintf("CT%d", g.VMID)
	}
	return fmt.Sprintf("VM %d", g.VMID)
}
