package forecast

import (
	"cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// WhyStartFails returns what a guest lacks on its current node, or "" if nothing is known. from is the node from which a failover has
// moved it, or "". class is that of the error of its last start, see pve.ClassOfStartError.
func WhyStartFails(s cluster.State, g pve.Guest, from, class string) string {
	n, _ := s.Node(g.Node)
	if s.Failover == nil || s.HA == nil || !n.Online {
		return ""
	}

	// Without a failover, the local disks are where the guest is.
	r := &failover{forecaster: newForecaster(s), remote: map[string]bool{}, copiesDisks: from == "" || from == g.Node}
	v := &service{HAService: pve.HAService{SID: g.SID(), Node: cmp.Or(from, g.Node)}, guest: g}
	here := &target{Node: n, offer: s.Failover.Nodes[g.Node]}

	var lacksDisk string
	for _, i := range r.try(v, s.Failover.Guests[g.VMID], here).issues {
		switch {
		case i.outcome != StaysOff, i.Code == cluster.HAAgentDown:
		case i.Code != cluster.LocalDisk && i.Code != cluster.ReplicaMissing:
			return i.Text
		case class == "storage":
			// A replication job moves with its guest, so the former node no longer shows it. The error must confirm that a disk is missing.
			lacksDisk = cmp.Or(lacksDisk, i.Text)
		}
	}
	return lacksDisk
}
