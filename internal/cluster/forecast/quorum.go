package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// QuorumLoss returns a problem if the remaining nodes would have no quorum after the loss of some nodes. unknown says why the forecast is
// not certain, or is "". s.Votes must not be nil.
func QuorumLoss(s cluster.State, lost ...string) (reasons []cluster.Problem, unknown string) {
	v := s.Votes
	o := v.Without(lost...)
	unknown = v.UnsureWithout(lost...)
	if o.Quorate {
		return nil, unknown
	}

	start := ""
	if len(v.Members) < len(v.Of) {
		start = "start the nodes that are offline, or "
	}
	p := cluster.Problem{
		Code: cluster.QuorumWouldBeLost,
		Text: fmt.Sprintf("quorum would be lost: %d of %d votes would remain, and %d are needed", o.Votes, v.Expected, o.Needed),
		Fix:  start + "add a node or a quorum device",
	}
	switch {
	case slices.Contains(lost, v.Server.Node) && v.Server.VMID != 0:
		p.Text += fmt.Sprintf("; the quorum device runs in guest %d on %s", v.Server.VMID, v.Server.Node)
		p.Fix = "run corosync-qnetd outside the cluster; before planned work, migrate that guest"
	case slices.Contains(lost, v.Server.Node):
		p.Text += "; the quorum device runs on " + v.Server.Node
		p.Fix = "run corosync-qnetd outside the cluster"
	case len(o.NoDevice) > 0:
		p.Text += "; the quorum device does not vote for " + strings.Join(o.NoDevice, ", ")
		p.Fix = "check `corosync-qdevice-tool -s` there"
	case v.QDevice:
		p.Fix = start + "add nodes"
	case o.Tie && slices.Contains(lost, v.TieBreaker):
		p.Text += " without the tie breaker " + v.TieBreaker
		p.Fix = start + "replace auto_tie_breaker with a quorum device"
	case o.Tie && v.Estimated && o.Votes > 0:
		p.Text += ", unless corosync has an option that the API does not show, such as two_node or auto_tie_breaker"
	case slices.ContainsFunc(lost, func(node string) bool { return v.Of[node] > 1 }):
		p.Fix = start + "give each node one vote (quorum_votes in corosync.conf)"
		if len(v.Of) < 3 {
			p.Fix += ", and add a node or a quorum device"
		}
	}
	return []cluster.Problem{p}, unknown
}

// votesAfterMoving returns the votes after guests have been migrated away from their node. If the server of the quorum device runs in one
// of these guests, the loss of that node then does not take the server down.
func votesAfterMoving(s cluster.State, guests []pve.Guest) *pve.Votes {
	if s.Votes == nil || !slices.ContainsFunc(guests, func(g pve.Guest) bool { return g.VMID == s.Votes.Server.VMID }) {
		return s.Votes
	}
	v := *s.Votes
	v.Server.Node = ""
	return &v
}
