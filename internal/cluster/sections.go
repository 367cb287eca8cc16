package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Section is one part of the status for people, such as quorum or Ceph: a summary, and lines with details.
type Section struct {
	Title    string
	Severity Severity
	Text     string
	Lines    []Line
}

// A Line is one detail of a Section, such as the state of one node.
type Line struct {
	Severity   Severity
	Name, Text string
}

// Sections returns the parts of the status that follow the problems. It omits what the cluster does not have, such as Ceph or a pager.
func (s State) Sections() []Section {
	all := []Section{s.quorumSection()}
	if s.HasQuorum() {
		all = append(all, s.nodeSection(), s.haSection())
	} else {
		all = append(all, Section{Title: "Nodes, HA", Severity: Unknown, Text: "unknown without quorum"})
	}
	all = append(all, s.cephSection(), lossSection(s.Losses()), s.alertSection())
	return slices.DeleteFunc(all, func(c Section) bool { return c.Text == "" })
}

func (s State) quorumSection() Section {
	c := Section{Title: "Quorum", Severity: Unknown, Text: "unknown"}
	if s.Quorate != nil {
		c.Severity = Critical
		c.Text = "NO"
		if *s.Quorate {
			c.Severity = OK
			c.Text = "yes"
		}
	}
	if v := s.Votes; v != nil && s.Quorate != nil {
		c.Text += fmt.Sprintf(", %d of %d votes; %d are needed", v.Present, v.Expected, v.Majority)
		c.Severity = Worst(c.Severity, countSeverity(v.Present, v.Expected))
	}

	for _, a := range s.Answers {
		if s.Reader == "" { // no node with quorum answers
			c.Lines = append(c.Lines, Line{Unknown, a.Node, a.text()})
		}
	}
	for _, l := range s.Links {
		c.Lines = append(c.Lines, Line{Warning, l.Peer, "not reached on corosync link " + l.Number})
	}
	return c
}

func (a Answer) text() string {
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

func (s State) nodeSection() Section {
	if s.Nodes == nil {
		return Section{Title: "Nodes", Severity: Unknown, Text: "unknown"}
	}

	c := Section{Title: "Nodes", Severity: OK}
	online := 0
	for _, n := range s.Nodes {
		if n.Online && !s.lacksClusterService(n) {
			online++
		}
		l := s.nodeLine(n)
		c.Severity = Worst(c.Severity, l.Severity)
		c.Lines = append(c.Lines, l)
	}

	c.Text = fmt.Sprintf("%d of %d online", online, len(s.Nodes))
	return c
}

// nodeLine returns the line of a node in the section Nodes.
func (s State) nodeLine(n Node) Line {
	l := Line{Severity: OK, Name: n.Name}
	switch {
	case !n.Online, s.lacksClusterService(n):
		l.Severity = Critical
	case !n.Usable(), n.Silent:
		l.Severity = Warning
	}

	var words []string
	switch {
	case !n.Online:
		words = []string{"OFFLINE"}
	case !s.lacksClusterService(n):
		words = []string{"online"}
	}
	if s.lacksClusterService(n) {
		words = append(words, "no pve-cluster")
	}
	if n.HA == pve.HANodeMaintenance {
		words = append(words, "in maintenance mode")
	} else if n.HA != "" && n.HA != pve.HANodeOnline {
		words = append(words, "HA state "+n.HA)
	}
	if n.Online {
		words = append(words, s.nodeFigures(n)...)
	}

	l.Text = strings.Join(words, ", ")
	if b, known := s.LastBoot(n); known {
		l.Text += "; last boot: " + b.Why.Sentence()
	}
	return l
}

// nodeFigures returns the uptime, the memory and the guests of an online node, as far as they are known.
func (s State) nodeFigures(n Node) (words []string) {
	const gib = 1 << 30
	if n.Uptime > 0 {
		words = append(words, "up "+human.Duration(n.uptime()))
	}
	if n.Memory > 0 {
		words = append(words, fmt.Sprintf("%.0f of %.0f GiB memory used", float64(n.MemoryUsed)/gib, float64(n.Memory)/gib))
	}
	if n.Silent {
		words = append(words, "no values from pvestatd")
	} else if s.Guests != nil {
		running, others := s.GuestsOnNode(n.Name)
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
func (s State) GuestsOnNode(node string) (running int, others string) {
	var states []string // in the order of their first guest
	names := map[string][]string{}
	for _, g := range s.Running(node) {
		c := s.guestCondition(g, Problem{})
		if c.Severity == OK {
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

func (s State) haSection() Section {
	c := Section{Title: "HA", Severity: OK, Text: "not used"}
	if s.HA == nil {
		return Section{Title: "HA", Severity: Unknown, Text: "unknown"}
	}
	if len(s.HA.Services) == 0 && s.HA.Master == "" {
		return c
	}

	c.Lines = s.NotAsRequested()
	c.Text = human.Count(len(s.HA.Services), "HA guest")
	switch {
	case len(c.Lines) > 0:
		c.Text += fmt.Sprintf(", %d not in the requested state", len(c.Lines))
	case len(s.HA.Services) > 0:
		c.Text += ", in the requested state"
	}
	for i, l := range c.Lines {
		c.Lines[i].Name = s.NamedGuest(l.Name)
		c.Severity = Worst(c.Severity, l.Severity)
	}

	master := Line{OK, "master", cmp.Or(s.HA.Master, "none") + ", " + s.HA.Arming}
	for _, p := range s.managerProblems() {
		master.Severity = p.Severity
		c.Severity = Worst(c.Severity, p.Severity)
		if p.Cause.Code == NodeDown {
			master.Text = s.HA.Master + " is offline; " + p.Next
		}
	}
	c.Lines = append(c.Lines, master)
	return c
}

func (s State) cephSection() Section {
	ceph := s.Ceph
	switch {
	case ceph == nil:
		return Section{Title: "Ceph", Severity: Unknown, Text: "unknown"}
	case ceph.Silent:
		return Section{Title: "Ceph", Severity: s.silentCephProblem().Severity, Text: "does not answer"}
	case ceph.Absent:
		return Section{}
	}

	c := Section{Title: "Ceph", Severity: Critical, Text: ceph.Health}
	switch ceph.Health {
	case "HEALTH_OK":
		c.Severity = OK
	case "HEALTH_WARN":
		c.Severity = Warning
	case "HEALTH_ERR":
		if ceph.onlyKeyTypeErrors() {
			c.Severity = Warning
			if len(ceph.Codes()) == 0 {
				c.Text += ", only because of key types"
			}
		}
	}

	for _, check := range ceph.Checks {
		_, severity := checkAlert(check)
		l := Line{severity, check.Code, check.explanation()}
		if check.Muted {
			l.Severity = Info
			l.Text += " (muted)"
		}
		c.Lines = append(c.Lines, l)
	}
	c.Lines = append(c.Lines,
		Line{countSeverity(len(ceph.Quorum), ceph.Monitors), "monitors", fmt.Sprintf("%d of %d in quorum", len(ceph.Quorum), ceph.Monitors)},
		Line{countSeverity(ceph.Up, ceph.Num), "OSDs", fmt.Sprintf("%d of %d up, %d in", ceph.Up, ceph.Num, ceph.In)},
		ceph.pgLine())

	// Ceph can be HEALTH_OK although a daemon is down: if the OSD is also out, and in the first seconds after the loss of a monitor.
	c.Severity = Worst(c.Severity, countSeverity(ceph.Up, ceph.Num), countSeverity(len(ceph.Quorum), ceph.Monitors))
	if blocked := ceph.BlockedPGs(); blocked > 0 {
		c.Severity = Critical
		c.Lines = append(c.Lines, Line{Critical, "inactive", human.Count(blocked, "placement group") + ": guests cannot read or write"})
	}
	if ceph.ToRecover > 0 {
		c.Lines = append(c.Lines, ceph.recoveryLine())
	}
	if flags := ceph.allFlags(); len(flags) > 0 {
		c.Lines = append(c.Lines, Line{Warning, "flags", flagList(flags)})
	}
	return c
}

func (c *Ceph) pgLine() Line {
	l := Line{OK, "placement groups", fmt.Sprintf("%d of %d active and clean", c.PGs-c.Unclean, c.PGs)}
	switch {
	case c.NoPGs:
		l.Severity = Unknown
		l.Text = "unknown"
	case c.Degraded+c.BlockedPGs()+c.UnknownPGs+c.Stale > 0:
		l.Severity = Warning
	case c.Unclean > 0:
		l.Severity = Info
	}
	return l
}

func (c *Ceph) recoveryLine() Line {
	l := Line{Warning, "recovery", fmt.Sprintf("%d object copies are missing or misplaced", c.ToRecover)}
	if c.RecoveryRate > 0 && c.usablePlaces() >= c.maxPoolSize() {
		return Line{Info, l.Name, l.Text + ", done in about " + human.Duration(c.recoveryTime())}
	}
	if outlook := c.recoveryOutlook(); outlook != "" {
		l.Text += ". " + outlook
	}
	return l
}

// countSeverity returns Warning if fewer than all votes or daemons are present, and OK otherwise.
func countSeverity(have, all int) Severity {
	if have < all {
		return Warning
	}
	return OK
}

// lossSection says whether the cluster survives the loss of each node. Its lines are the reasons why not, and then the accepted risks.
func lossSection(losses []Loss) Section {
	notTolerated, unknown, why := classifyLosses(losses)
	c := Section{Title: "Node loss", Severity: OK}
	switch {
	case notTolerated != nil:
		c.Severity = Warning
		c.Text = "the cluster does NOT survive the loss of " + human.Either(notTolerated)
	case unknown != nil:
		c.Severity = Unknown
		c.Text = "unknown: " + why
	case losses != nil:
		c.Text = "the cluster survives the loss of any one node"
	}

	for _, l := range losses {
		for _, r := range l.Reasons {
			if r.Accepted {
				r.Text += " (accepted)"
			}
			c.addLossLine(Line{Warning, l.Node, r.Text})
		}
	}

	reasons := len(c.Lines)
	for _, l := range losses {
		for _, r := range l.Accepted {
			c.addLossLine(Line{Info, l.Node, r.Text})
		}
	}
	if c.Severity == OK && len(c.Lines) > reasons {
		c.Text += ", except for accepted risks"
	}

	if more := len(c.Lines) - maxLossLines; more > 0 {
		c.Lines = append(c.Lines[:maxLossLines], Line{Info, "…", fmt.Sprintf("and %d more; `quorate what-if` shows all", more)})
	}
	return c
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
