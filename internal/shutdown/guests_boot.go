package shutdown

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// noticeBoots notes the nodes that are new to the shutdown, and that have not started their guests since their boot. A node of an
// earlier shutdown is not new: the state has its guests.
func (v *shutdownRun) noticeBoots(ctx context.Context) {
	names := slices.DeleteFunc(slices.Clone(v.up), func(n string) bool { return slices.Contains(v.state.Nodes, n) })
	states, _ := parallel.Map(names, func(n string) (string, error) { return v.guestsUnitState(ctx, n), nil })
	for i, n := range names {
		if states[i] == "inactive" || states[i] == "activating" {
			v.booting = union(v.booting, []string{n})
		}
	}
}

// addBootGuests adds the guests with "Start at boot" of those nodes to the state. The shutdown keeps Proxmox VE from starting
// them, now and at the next boot. A node stays in the list until it was read.
func (v *shutdownRun) addBootGuests(ctx context.Context) {
	v.booting = slices.DeleteFunc(v.booting, func(node string) bool {
		n, read := v.nodes[node]
		if !read || n.err != nil {
			return false
		}
		for _, g := range n.guests {
			if g.Template || v.state.HA[g.SID()] != "" || v.state.index(g.VMID) >= 0 {
				continue
			}
			config, err := pve.Read[pve.Settings](ctx, v.api(node), guestPath(node, g.Kind, g.VMID, "config"))
			if err != nil {
				return false
			}
			if config["onboot"] == "1" {
				guest := newGuest(g)
				guest.setStartup(config)
				v.state.put(guest)
			}
		}
		return true
	})
}
