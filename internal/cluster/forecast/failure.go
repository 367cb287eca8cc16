package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A Failure is the loss of nodes and OSDs at the same time.
type Failure struct {
	Nodes []string
	OSDs  []int // in addition to the OSDs of Nodes
	// Needed is true if placement groups would go offline when all OSDs of the failure are down. If that is unknown, Unsure says why.
	Needed pve.Bool
	Unsure string
}

// NodeFailure returns the failure of one node.
func NodeFailure(s cluster.State, node string) Failure {
	f := Failure{Nodes: []string{node}}
	if s.Ceph != nil {
		f.Needed.V, f.Needed.Known = s.Ceph.Needed[node]
		f.Unsure = s.Ceph.Unsure
	}
	return f
}

// String names what fails: pve1, osd.4.
func (f Failure) String() string {
	names := slices.Clone(f.Nodes)
	for _, id := range f.OSDs {
		names = append(names, pve.OSDID(id).String())
	}
	return strings.Join(names, ", ")
}

// LostOSDs returns the sorted IDs of the OSDs that are up, and that a failure takes down.
func LostOSDs(c *cluster.Ceph, f Failure) (ids []int) {
	if !c.Runs() {
		return nil
	}
	for _, o := range c.OSDs {
		fails := slices.Contains(f.Nodes, o.Node) || slices.Contains(f.OSDs, o.ID)
		if o.Up && fails {
			ids = append(ids, o.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// Of says what happens after a failure, for the cluster and for each guest.
func Of(s cluster.State, f Failure) Loss { return newForecaster(s).loss(f) }

// RebuildsAfter estimates whether Ceph has room to rebuild the copies that are lost in a failure. It returns nil without a Layout.
func RebuildsAfter(c *cluster.Ceph, f Failure) []cluster.Rebuild {
	if !c.Runs() || c.Layout == nil {
		return nil
	}
	lost := LostOSDs(c, f)
	return newRebuilder(c.Layout).rebuild(func(o crush.OSD) bool { return slices.Contains(lost, o.ID) })
}

// loss forecasts a failure: for quorum, Ceph and the HA manager, and for each guest of the failed nodes.
func (f *forecaster) loss(failure Failure) Loss {
	l := Loss{Node: failure.String(), Guests: f.guests(failure.Nodes)}

	// Judge the cluster as a whole.
	hasHAGuests := slices.ContainsFunc(l.Guests, func(g Guest) bool { return g.HA })
	l.Reasons, l.Unknown = clusterLoss(f.State, failure, hasHAGuests)
	for i := range l.Reasons {
		l.Reasons[i].Subject = l.Node
		l.Reasons[i].Accepted = f.IsAccepted(l.Reasons[i].Code, l.Node)
	}

	// Judge each HA guest by its own issues, and then add those of the cluster to its forecast.
	clusterWide := f.clusterIssues(l)
	var guestProblems []cluster.Problem
	guestsUnknown := ""
	for i := range l.Guests {
		g := &l.Guests[i]
		if !g.HA || len(g.Reasons)+len(clusterWide) == 0 {
			continue
		}
		p, unknown := f.judge(g)
		guestsUnknown = cmp.Or(guestsUnknown, unknown)
		switch {
		case p.Accepted:
			l.Accepted = append(l.Accepted, p)
		case p.Code != "":
			guestProblems = append(guestProblems, p)
		}
		f.addClusterIssues(g, clusterWide)
	}
	l.Reasons = append(l.Reasons, f.withMemory(l, failure, guestProblems)...)

	// With one known reason, it is certain that the cluster does not survive the loss. Unknown is then cleared, and its text moves to
	// AlsoUnknown.
	switch {
	case len(l.Reasons) > 0:
		l.AlsoUnknown = cmp.Or(l.Unknown, guestsUnknown)
		l.Unknown = ""
	case l.Unknown == "":
		l.Unknown = guestsUnknown
		l.onlyGuestsUnknown = guestsUnknown != ""
	}
	return l
}

// judge marks the issues of a guest that users have accepted. If a known issue can prevent the start, it returns a problem. That problem is
// Accepted if users have accepted all known issues. unknown is the text of the first issue with the code FailoverUnknown that users have
// not accepted.
func (f *forecaster) judge(g *Guest) (p cluster.Problem, unknown string) {
	allAccepted := true                // users have accepted all known issues
	acceptName := cluster.AcceptMemory // the value for --accept; AcceptFailover if the guest lacks more than memory
	var fixes []string
	for i := range g.Reasons {
		issue := &g.Reasons[i]
		issue.Accepted = f.IsAccepted(issue.Code, g.ID)
		if issue.unseen != "" && f.IsAccepted(issue.unseen, g.ID) {
			issue.Accepted = true
		}
		switch {
		case issue.Accepted:
		case issue.Code == cluster.FailoverUnknown:
			unknown = cmp.Or(unknown, issue.Text)
		default:
			allAccepted = false
			fixes = append(fixes, issue.Fix)
			if issue.Code != cluster.NotEnoughMemory {
				acceptName = cluster.AcceptFailover
			}
		}
	}

	isOnlyUnknown := allAccepted && unknown != "" && g.Outcome != StaysOff
	if len(g.Reasons) == 0 || isOnlyUnknown {
		return cluster.Problem{}, unknown
	}
	if g.Outcome == StaysOff {
		unknown = "" // the guest stays off, whatever the unknown value is
	}

	return cluster.Problem{
		Code:     cluster.HAFailoverImpossible,
		Severity: cluster.Warning,
		Subject:  g.ID,
		Text:     g.Guest.String() + " " + g.Result(),
		Fix:      strings.Join(slices.Compact(fixes), "; "),
		Accept:   acceptName,
		Accepted: allAccepted,
	}, unknown
}

// withMemory takes the problems of single guests after a loss, and returns them. If the remaining nodes have too little memory wherever HA
// places the guests, it adds one problem for that. It then drops the problems of the guests that lack only memory.
func (f *forecaster) withMemory(l Loss, failure Failure, guests []cluster.Problem) []cluster.Problem {
	lacksMemory := func(p cluster.Problem) bool { return p.Accept == cluster.AcceptMemory }
	if f.Failover != nil && !slices.ContainsFunc(guests, lacksMemory) {
		return guests
	}
	if f.Failover == nil && f.Remote { // the balloons are not read yet
		return guests
	}

	var moving []pve.Guest
	for _, g := range l.Guests {
		if v := f.services[g.ID]; v != nil && v.guest.IsOn() && !g.staysOffAnyway() {
			moving = append(moving, v.guest)
		}
	}
	short := memoryShortage(f.State, moving, failure.Nodes)
	if short == nil {
		return guests
	}
	return append(short, slices.DeleteFunc(guests, lacksMemory)...)
}

// staysOffAnyway reports whether the guest can be left out when memory is counted: it cannot start for another reason, or users have
// accepted that it lacks memory.
func (g Guest) staysOffAnyway() bool {
	return slices.ContainsFunc(g.Reasons, func(i Issue) bool {
		cannotStart := i.IsOwn() && i.outcome == StaysOff
		isAcceptedLackOfMemory := i.Accepted && i.Code == cluster.NotEnoughMemory
		return cannotStart || isAcceptedLackOfMemory
	})
}

// clusterIssues converts the cluster-wide reasons of a loss, such as lost quorum, into issues for its HA guests.
func (f *forecaster) clusterIssues(l Loss) (all []Issue) {
	for _, p := range l.Reasons {
		issue := Issue{Code: p.Code, Text: p.Text, Fix: p.Fix, Accepted: p.Accepted, outcome: StaysOff, clusterWide: true}
		switch p.Code {
		case cluster.PGsWouldGoOffline, cluster.HarmfulOSDFlag, cluster.CephNotHealthy:
			// Whether a guest starts depends on where its data is, or on when the cause ends.
			issue.outcome = MayNotStart
		}
		all = append(all, issue)
	}
	if l.Unknown != "" {
		all = append(all, Issue{Code: cluster.NotRead, Text: l.Unknown, outcome: OutcomeUnknown, clusterWide: true})
	}
	return all
}

// addClusterIssues adds cluster-wide issues to the forecast of a guest. Issues of Ceph are added only if the guest may use Ceph. With a
// cluster-wide issue, the simulated start may not happen, so its details, such as the notes, are cleared.
func (f *forecaster) addClusterIssues(g *Guest, issues []Issue) {
	for _, issue := range issues {
		switch issue.Code {
		case cluster.CephSilent, cluster.MonitorQuorumWouldBeLost, cluster.PGsWouldGoOffline, cluster.HarmfulOSDFlag, cluster.CephNotHealthy:
			if !f.mayUseCeph(f.services[g.ID].guest) {
				continue
			}
		case cluster.QuorumWouldBeLost, cluster.HAWouldNotRestart:
			g.Target = ""
			g.Candidates = nil
		}
		g.Notes = nil
		g.FailsOn = ""
		g.add(issue)
	}
}

// mayUseCeph reports whether a guest needs a storage in the cluster's own Ceph. It is true if the needs of the guest are unknown.
func (f *forecaster) mayUseCeph(g pve.Guest) bool {
	if f.Failover == nil {
		return true
	}
	needs, known := f.Failover.Guests[g.VMID]
	return !known || slices.ContainsFunc(needs.Needs, func(n pve.Need) bool { return f.Failover.StorageOf(n).InOwnCeph() })
}

// ClusterUnknown says what is unknown about quorum, Ceph and HA after the loss of a node, or returns "". It ignores the needs of guests.
func ClusterUnknown(s cluster.State, node string) string {
	_, unknown := clusterLoss(s, NodeFailure(s, node), false)
	return unknown
}

// PlannedLoss returns the Loss of a node whose guests are migrated away first, as for maintenance. It leaves the disks, devices and HA
// rules of the guests to the checks of a migration. But those checks do not know which target the HA manager will choose. So PlannedLoss
// adds a reason for each HA guest that cannot move to that target. For HA guests that stay on the node, pass State.WithoutHA.
func PlannedLoss(s cluster.State, node string) Loss {
	running := s.HAGuests(node)
	s.Votes = votesAfterMoving(s, running)
	l := Loss{Node: node}
	l.Reasons, l.Unknown = clusterLoss(s, NodeFailure(s, node), len(running) > 0)
	l.Reasons = append(l.Reasons, memoryShortage(s, running, []string{node})...)

	f := newForecaster(s)
	for _, g := range f.guests([]string{node}) {
		for _, i := range f.failedMoves(g) {
			l.Reasons = append(l.Reasons, cluster.Problem{
				Code:    cluster.HAFailoverImpossible,
				Subject: g.ID,
				Accept:  cluster.AcceptFailover,
				Fix:     i.Fix,
				Text:    fmt.Sprintf("HA cannot move %s to the node that it chooses: %s", g.Guest, i.Text),
			})
		}
	}
	if len(l.Reasons) > 0 {
		l.Unknown = ""
	}
	return l
}
