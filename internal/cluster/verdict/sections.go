package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Section is one part of the status for people, such as quorum or Ceph: a summary, and lines with details.
type Section struct {
	Title    string
	Severity cluster.Severity
	Text     string
	Lines    []Line
}

// A Line is one detail of a Section, such as the state of one node.
type Line struct {
	Severity   cluster.Severity
	Name, Text string
}

// Sections returns the parts of the status that follow the problems. It omits what the cluster does not have, such as Ceph or a pager.
func Sections(s cluster.State) []Section {
	all := []Section{quorumSection(s)}
	switch {
	case s.HasQuorum():
		all = append(all, nodeSection(s), haSection(s))
	case s.Quorate == nil:
		all = append(all, Section{Title: "Nodes, HA", Severity: cluster.Unknown, Text: "unknown"})
	default:
		all = append(all, Section{Title: "Nodes, HA", Severity: cluster.Unknown, Text: "unknown without quorum"})
	}
	all = append(all, cephSection(s), lossSection(forecast.Losses(s)), alertSection(s), excuseSection(s))
	return slices.DeleteFunc(all, func(c Section) bool { return c.Text == "" })
}

func quorumSection(s cluster.State) Section {
	c := Section{Title: "Quorum", Severity: cluster.Unknown, Text: "unknown"}
	if s.Quorate != nil {
		c.Severity = cluster.Critical
		c.Text = "NO"
		if *s.Quorate {
			c.Severity = cluster.OK
			c.Text = "yes"
		}
	}
	if v := s.Votes; v != nil && s.Quorate != nil {
		c.Text += fmt.Sprintf(", %d of %d votes; %d are needed", v.Present, v.Expected, v.Majority)
		c.Severity = cluster.Worst(c.Severity, countSeverity(v.Present+votesOfSpares(s), v.Expected))
	}

	for _, a := range s.Answers {
		if s.SourceNode == "" { // no node with quorum answers
			c.Lines = append(c.Lines, Line{cluster.Unknown, a.Node, answerText(a)})
		}
	}
	for _, l := range s.Links {
		if !s.IsOffAsSpare(l.Peer) {
			c.Lines = append(c.Lines, Line{cluster.Warning, l.Peer, "not reached on corosync link " + l.Number})
		}
	}
	return c
}

// votesOfSpares returns the votes of the spare nodes that are off. It is 0 if one more failure can end the quorum without them.
func votesOfSpares(s cluster.State) (votes int) {
	for _, n := range s.Nodes {
		if s.IsOffAsSpare(n.Name) {
			votes += cmp.Or(s.Votes.Of[n.Name], 1)
		}
	}
	if votes > 0 && s.Votes.AtRisk() && !s.Excuses(cluster.ClusterQuorumAtRisk, normal.Object{}) {
		return 0
	}
	return votes
}

func answerText(a cluster.Answer) string {
	quorum := "quorum unknown"
	if a.Quorate != nil && *a.Quorate {
		quorum = "quorum"
	} else if a.Quorate != nil {
		quorum = "no quorum"
	}
	switch {
	case a.API:
		quorum += ", reaches " + strings.Join(a.Reaches, ", ")
		if a.Guests != nil {
			quorum += fmt.Sprintf(", running guests: %d", *a.Guests)
		}
		return quorum
	case a.SSH:
		return quorum + " (over SSH; its API does not answer)"
	}
	return "no answer: " + strings.TrimPrefix(a.Error, a.Node+": ")
}

func nodeSection(s cluster.State) Section {
	if s.Nodes == nil {
		return Section{Title: "Nodes", Severity: cluster.Unknown, Text: "unknown"}
	}

	c := Section{Title: "Nodes", Severity: cluster.OK}
	online := 0
	for _, n := range s.Nodes {
		if n.Online && !lacksClusterService(s, n) {
			online++
		}
		l := nodeLine(s, n)
		c.Severity = cluster.Worst(c.Severity, l.Severity)
		c.Lines = append(c.Lines, l)
	}

	c.Text = fmt.Sprintf("%d of %d online", online, len(s.Nodes))
	return c
}

// nodeLine returns the line of a node in the section Nodes.
func nodeLine(s cluster.State, n cluster.Node) Line {
	l := Line{Severity: cluster.OK, Name: n.Name}
	switch {
	case s.IsOffAsUsual(n.Name):
		return Line{Severity: cluster.Info, Name: n.Name, Text: "shut down, as the alerts file allows"}
	case !n.Online, lacksClusterService(s, n):
		l.Severity = cluster.Critical
	case !n.Usable(), n.Silent:
		l.Severity = cluster.Warning
	}

	var words []string
	switch {
	case !n.Online:
		words = []string{"OFFLINE"}
	case !lacksClusterService(s, n):
		words = []string{"online"}
	}
	if lacksClusterService(s, n) {
		words = append(words, "no pve-cluster")
	}
	if n.HA == pve.HANodeMaintenance {
		words = append(words, "in maintenance mode")
	} else if n.HA != "" && n.HA != pve.HANodeOnline {
		words = append(words, "HA state "+n.HA)
	}
	if n.Online {
		words = append(words, nodeFigures(s, n)...)
	}

	l.Text = strings.Join(words, ", ")
	if b, known := s.LastBoot(n); known {
		l.Text += "; last boot: " + b.Why.Sentence()
	}
	return l
}

// nodeFigures returns the uptime, the memory and the guests of an online node, as far as they are known.
func nodeFigures(s cluster.State, n cluster.Node) (words []string) {
	const gib = 1 << 30
	if n.Uptime > 0 {
		words = append(words, "up "+human.Duration(n.UpFor()))
	}
	if n.Memory > 0 {
		words = append(words, fmt.Sprintf("%.0f of %.0f GiB memory used", float64(n.MemoryUsed)/gib, float64(n.Memory)/gib))
	}
	if n.Silent {
		words = append(words, "no values from pvestatd")
	} else if s.Guests != nil {
		running, others := GuestsOnNode(s, n.Name)
		guests := human.Count(running, "running guest")
		if others != "" {
			guests += "; " + others
		}
		words = append(words, guests)
	}
	return words
}

// GuestsOnNode describes the guests that have a process on a node. running is the number of those whose state is "running". others names
// the rest with their states, as in "paused: vm:101 (web); io-error: vm:105 (db)", and is "" if all run.
func GuestsOnNode(s cluster.State, node string) (running int, others string) {
	var states []string // in the order of their first guest
	names := map[string][]string{}
	for _, g := range s.Running(node) {
		c := guestCondition(s, g, cluster.Problem{})
		if c.Severity == cluster.OK {
			running++
			continue
		}
		if names[c.Text] == nil {
			states = append(states, c.Text)
		}
		names[c.Text] = append(names[c.Text], g.String())
	}

	var parts []string
	for _, state := range states {
		parts = append(parts, state+": "+human.ShortList(names[state]))
	}
	return running, strings.Join(parts, "; ")
}

func haSection(s cluster.State) Section {
	c := Section{Title: "HA", Severity: cluster.OK, Text: "not used"}
	if s.HA == nil {
		return Section{Title: "HA", Severity: cluster.Unknown, Text: "unknown"}
	}
	if len(s.HA.Services) == 0 && s.HA.Master == "" {
		return c
	}

	c.Lines = NotAsRequested(s)
	c.Text = human.Count(len(s.HA.Services), "HA guest")
	switch {
	case len(c.Lines) > 0:
		c.Text += fmt.Sprintf(", %d not in the requested state", len(c.Lines))
	case len(s.HA.Services) > 0:
		c.Text += ", in the requested state"
	}
	for i, l := range c.Lines {
		c.Lines[i].Name = s.NamedGuest(l.Name)
		c.Severity = cluster.Worst(c.Severity, l.Severity)
	}

	master := Line{cluster.OK, "master", cmp.Or(s.HA.Master, "none") + ", " + s.HA.Arming}
	for _, p := range managerProblems(s) {
		master.Severity = p.Severity
		c.Severity = cluster.Worst(c.Severity, p.Severity)
		if p.Cause.Code == cluster.NodeDown {
			master.Text = s.HA.Master + " is offline; " + p.Next
		}
	}
	c.Lines = append(c.Lines, master)
	return c
}

func cephSection(s cluster.State) Section {
	ceph := s.Ceph
	switch {
	case ceph == nil:
		return Section{Title: "Ceph", Severity: cluster.Unknown, Text: "unknown"}
	case ceph.Silent:
		return Section{Title: "Ceph", Severity: silentCephProblem(s).Severity, Text: "does not answer"}
	case ceph.Absent:
		return Section{}
	}

	c := Section{Title: "Ceph", Severity: cluster.Critical, Text: ceph.Health}
	switch ceph.Health {
	case "HEALTH_OK":
		c.Severity = cluster.OK
	case "HEALTH_WARN":
		c.Severity = cluster.Warning
	case "HEALTH_ERR":
		if onlyKeyTypeErrors(ceph) {
			c.Severity = cluster.Warning
			if len(ceph.Codes()) == 0 {
				c.Text += ", only because of key types"
			}
		}
	}

	for _, check := range ceph.Checks {
		_, severity := checkAlert(check)
		l := Line{severity, check.Code, check.Explanation()}
		if ceph.OnlyPeers(check) {
			l.Severity = cluster.Info
			l.Text = "placement groups peer for a moment"
		}
		if check.Muted {
			l.Severity = cluster.Info
			l.Text += " (muted)"
		}
		c.Lines = append(c.Lines, l)
	}
	c.Lines = append(c.Lines,
		Line{countSeverity(len(ceph.Quorum), ceph.Monitors), "monitors", fmt.Sprintf("%d of %d in quorum", len(ceph.Quorum), ceph.Monitors)},
		Line{countSeverity(ceph.Up, ceph.Num), "OSDs", fmt.Sprintf("%d of %d up, %d in", ceph.Up, ceph.Num, ceph.In)},
		pgLine(ceph))

	// Ceph can be HEALTH_OK although a daemon is down: if the OSD is also out, and in the first seconds after the loss of a monitor.
	c.Severity = cluster.Worst(c.Severity, countSeverity(ceph.Up, ceph.Num), countSeverity(len(ceph.Quorum), ceph.Monitors))
	if blocked := ceph.BlockedPGs(); blocked > 0 {
		c.Severity = cluster.Critical
		c.Lines = append(c.Lines, Line{
			cluster.Critical, "inactive", human.Count(blocked, "placement group") + ": guests cannot read or write",
		})
	}
	if ceph.ToRecover > 0 {
		c.Lines = append(c.Lines, recoveryLine(ceph))
	}
	if flags := ceph.AllFlags(); len(flags) > 0 {
		c.Lines = append(c.Lines, Line{cluster.Warning, "flags", flagList(flags)})
	}
	return c
}

func pgLine(c *cluster.Ceph) Line {
	l := Line{cluster.OK, "placement groups", fmt.Sprintf("%d of %d active and clean", c.PGs-c.Unclean, c.PGs)}
	switch {
	case c.NoPGs:
		l.Severity = cluster.Unknown
		l.Text = "unknown"
	case c.Degraded+c.BlockedPGs()+c.UnknownPGs+c.Stale > 0:
		l.Severity = cluster.Warning
	case c.Unclean > 0:
		l.Severity = cluster.Info
	}
	return l
}

func recoveryLine(c *cluster.Ceph) Line {
	l := Line{cluster.Warning, "recovery", fmt.Sprintf("%d object copies are missing or misplaced", c.ToRecover)}
	if c.RecoveryRate > 0 && usablePlaces(c) >= maxPoolSize(c) {
		return Line{cluster.Info, l.Name, l.Text + ", done in about " + human.Duration(recoveryTime(c))}
	}
	if outlook := recoveryOutlook(c); outlook != "" {
		l.Text += ". " + outlook
	}
	return l
}

// countSeverity returns Warning if fewer than all votes or daemons are present, and OK otherwise.
func countSeverity(have, all int) cluster.Severity {
	if have < all {
		return cluster.Warning
	}
	return cluster.OK
}

// lossSection says whether the cluster survives the loss of each node. Its lines are the reasons why not, and then the accepted risks.
func lossSection(losses []forecast.Loss) Section {
	notTolerated, unknown, why := forecast.ClassifyLosses(losses)
	c := Section{Title: "Node loss", Severity: cluster.OK}
	switch {
	case notTolerated != nil:
		c.Severity = cluster.Warning
		c.Text = "the cluster does NOT survive the loss of " + human.Either(notTolerated)
	case unknown != nil:
		c.Severity = cluster.Unknown
		c.Text = "unknown: " + why
	case losses != nil:
		c.Text = "the cluster survives the loss of any one node"
	}

	for _, l := range losses {
		for _, r := range l.Reasons {
			if r.Accepted {
				r.Text += " (accepted)"
			}
			c.addLossLine(Line{cluster.Warning, l.Node, r.Text})
		}
	}

	reasons := len(c.Lines)
	for _, l := range losses {
		for _, r := range l.Accepted {
			c.addLossLine(Line{cluster.Info, l.Node, r.Text})
		}
	}
	if c.Severity == cluster.OK && len(c.Lines) > reasons {
		c.Text += ", except for accepted risks"
	}

	if more := len(c.Lines) - maxLossLines; more > 0 {
		c.Lines = append(c.Lines[:maxLossLines], moreLossLines(more))
	}
	return c
}

// moreLossLines returns the line that stands for those which are not shown.
func moreLossLines(more int) Line {
	return Line{cluster.Info, "…", fmt.Sprintf("and %d more; `quorate what-if` shows all", more)}
}

// maxLossLines is the highest number of reasons that the section "Node loss" shows.
const maxLossLines = 20

// addLossLine adds a line. If a line that is shown has the same text, it adds the node to the name of that line instead.
func (c *Section) addLossLine(l Line) {
	shown := c.Lines[:min(len(c.Lines), maxLossLines)]
	if i := slices.IndexFunc(shown, func(have Line) bool { return have.Text == l.Text }); i >= 0 {
		c.Lines[i].Name += ", " + l.Name
	} else {
		c.Lines = append(c.Lines, l)
	}
}
