// Package audit is `quorate audit` and `quorate accept`. It lists the risks of a running cluster that can cause an outage or a loss of
// data. They have three sources: the forecast and verdict of internal/cluster, the preflight checks of provisioning that apply to a running
// cluster, and this package's checks of networks and nodes.
//
// A risk is a kind of weakness, and a finding is one risk of one subject, such as a node or a guest. An acceptance is the user's stored
// decision to live with a risk. Run reads the nodes first; most checks only examine what was read.
package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
)

// A Finding is one risk of one subject.
type Finding struct {
	Name        cluster.Code `json:"name"`
	Subject     string       `json:"subject,omitempty"` // a node, a guest, a pool; "" for the cluster
	Found       string       `json:"found"`
	Consequence string       `json:"consequence"`
	Repair      string       `json:"repair"`
	Accepted    bool         `json:"accepted,omitempty"`
	Comment     string       `json:"comment,omitempty"` // the user's comment on the acceptance
}

// A Report has the risks of a cluster.
type Report struct {
	At       time.Time `json:"at"`
	Cluster  string    `json:"cluster"`
	Findings []Finding `json:"findings"`          // the accepted ones are last
	NotRead  []string  `json:"notRead,omitempty"` // what could not be read; the checks that need it were not made
	// NotChecked lists the network paths whose MTU is unknown because a firewall blocks ping. Blocking ping is common, so unlike NotRead,
	// this does not fail the audit.
	NotChecked []string `json:"notChecked,omitempty"`
	// Unused lists the acceptances that match no finding. They are shown because such an acceptance would hide its risk if that came back.
	Unused pve.Accepted `json:"unusedAcceptances,omitempty"`
	// Mistakes lists the lines in the file of accepted risks that can never match a finding, each with the reason.
	Mistakes []string `json:"acceptanceMistakes,omitempty"`

	// OldSnapshots begins with the oldest. Many are kept on purpose, so neither they nor SnapshotsNotRead fail the audit.
	OldSnapshots     []OldSnapshot `json:"oldSnapshots,omitempty"`
	SnapshotsNotRead string        `json:"snapshotsNotRead,omitempty"` // why OldSnapshots is unknown

	// Backups is empty if no exporter knows a backup, and the cluster has no Proxmox Backup Server. BackupNote explains its states.
	Backups    []GuestBackup `json:"backups,omitempty"`
	BackupNote string        `json:"backupNote,omitempty"`
}

// Open counts the findings that are not accepted.
func (r *Report) Open() (n int) {
	for _, f := range r.Findings {
		if !f.Accepted {
			n++
		}
	}
	return n
}

// OK reports whether everything was read, and all findings are accepted.
func (r *Report) OK() bool { return r.Open() == 0 && len(r.NotRead) == 0 }

func (r *Report) add(name cluster.Code, subject, format string, args ...any) {
	r.addWithRepair(name, subject, fmt.Sprintf(format, args...), "")
}

// addWithRepair adds a finding with its own repair advice. If repair is "", the finding gets the default advice of its risk.
func (r *Report) addWithRepair(name cluster.Code, subject, found, repair string) {
	risk, _ := findRisk(name)
	r.Findings = append(r.Findings, Finding{
		Name:        name,
		Subject:     subject,
		Found:       found,
		Consequence: risk.Consequence,
		Repair:      cmp.Or(repair, risk.Repair),
	})
}

func (r *Report) notRead(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.NotRead, text) {
		r.NotRead = append(r.NotRead, text)
	}
}

// Run audits a cluster. s is its state as `quorate status` reads it. local has the metrics of the exporters on this machine, which can
// know the backups. Run changes nothing.
func Run(ctx context.Context, c *operation.Cluster, s cluster.State, local ...collector.MetricSet) (*Report, error) {
	if !s.HasQuorum() {
		return nil, fmt.Errorf("%w; `quorate status` shows what is wrong", nodes.ErrNoQuorum)
	}

	r := &Report{At: s.At, Cluster: s.Name, Findings: []Finding{}}
	var names []string
	for _, n := range s.Nodes {
		if slices.Contains(c.Names, n.Name) && slices.Contains(s.Answering(), n.Name) {
			names = append(names, n.Name)
		} else {
			r.notRead("%s is offline, does not answer, or is not in the cluster file", n.Name)
		}
	}

	inventory := nodes.TakeInventory(ctx, nodes.Targets(names, c.Nodes), nodes.Want{Now: c.Clock.Now})
	r.checkState(s)
	file := r.importCluster(inventory)
	if file != nil {
		r.checkPreflight(ctx, c, inventory, file)
	}

	hosts := readHosts(ctx, c.Nodes, inventory)
	r.checkCorosync(inventory, file, hosts)
	r.checkTimeout(inventory, len(s.Nodes))
	r.checkQDevice(ctx, c.Nodes, inventory, s)
	for _, h := range hosts {
		r.checkHost(h, s.HA != nil && len(s.HA.Services) > 0)
	}
	r.checkHeartbeat(hosts)
	r.checkBackups(s, append(readNodeMetrics(ctx, c.Nodes, names), local...))

	if s.Failover != nil {
		r.markAccepted(s.Failover.Accepted)
		r.checkAcceptances(s)
	}
	if err := ctx.Err(); err != nil {
		return r, err
	}

	// This is last, so that it cannot use up the time of a check.
	r.listOldSnapshots(ctx, c.Nodes.Shell(s.SourceNode), s.Guests)
	return r, nil
}

// checkAcceptances reports the stored acceptances that can never match a finding, such as one with a misspelled risk. This does not depend
// on the findings, so it works even if some checks could not be made.
func (r *Report) checkAcceptances(s cluster.State) {
	for _, a := range s.Failover.Accepted {
		if err := mistakeIn(s, a); err != nil {
			r.Mistakes = append(r.Mistakes, fmt.Sprintf("%s/%s, line %d: %v", pve.DefaultFilesRoot, pve.AcceptedFile, a.Line, err))
		}
	}
}

// markAccepted marks the findings that the user has accepted, and moves them to the end. It also lists the acceptances that match no
// finding as unused. It does not list one if a check was not made, because that check might have produced the finding.
func (r *Report) markAccepted(all pve.Accepted) {
	for _, a := range all {
		used := strings.EqualFold(a.Risk, string(cluster.GuestsWithoutHA)) // an audit never finds this risk; only `quorate status` shows it
		for i, f := range r.Findings {
			if a.Covers(string(f.Name), f.Subject) && canAccept(f.Name) {
				r.Findings[i].Accepted = true
				r.Findings[i].Comment = a.Comment
				used = true
			}
		}
		isMTUUnchecked := len(r.NotChecked) > 0 && strings.EqualFold(a.Risk, "MTUEqual")
		if !used && !isMTUUnchecked && len(r.NotRead) == 0 {
			r.Unused = append(r.Unused, a)
		}
	}

	open := slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Accepted })
	accepted := slices.DeleteFunc(r.Findings, func(f Finding) bool { return !f.Accepted })
	r.Findings = append(open, accepted...)
}

// checkState adds the risks from the forecast for the loss of each node, and the other risks that `quorate status` shows.
func (r *Report) checkState(s cluster.State) {
	for _, l := range forecast.Losses(s) {
		r.checkLoss(l)
		// Report what is unknown even if this loss has findings. Otherwise the audit would pass once the user has accepted those findings.
		if unknown := forecast.ClusterUnknown(s, l.Node); unknown != "" {
			r.notRead("whether the cluster survives the loss of a node: %s", unknown)
		}
	}

	found := verdict.Of(s)
	for _, p := range slices.Concat(found.Problems, found.Risks) {
		if risk, known := findRisk(p.Code); known && risk.ofVerdict {
			r.addWithRepair(p.Code, p.Subject, p.Text, p.Fix)
		} else if p.Code == cluster.NotRead {
			r.notRead("%s", p.Text)
		}
	}

	for _, what := range s.Unchecked {
		r.notRead("%s", what)
	}
	if s.Ceph.Runs() {
		if s.Ceph.Layout == nil || s.Ceph.Pools == nil {
			r.notRead("the pools and CRUSH rules of Ceph; `quorate status` shows why")
		}
	}
}

// checkLoss adds the findings from the forecast for the loss of one node: first those of single HA guests, then those of the cluster.
func (r *Report) checkLoss(l forecast.Loss) {
	for _, g := range l.Guests {
		for _, issue := range g.Reasons {
			if g.HA && issue.IsOwn() {
				r.addWithRepair(issue.Code, g.ID, fmt.Sprintf("%s on %s: %s", g.Guest, g.Node, issue.Text), issue.Fix)
			}
		}
	}
	for _, p := range l.Reasons {
		switch p.Code {
		case cluster.HAFailoverImpossible, cluster.NotEnoughMemory: // already reported above, for each guest
		case cluster.CephSilent:
			r.notRead("%s", p.Text)
		default:
			r.addWithRepair(p.Code, l.Node, "if "+l.Node+" fails, "+p.Text, p.Fix)
		}
	}
}

// Highlights returns the part of Text that a terminal shows in color: the summary.
func (r *Report) Highlights() []ui.Highlight {
	if r.OK() && len(r.NotChecked) == 0 {
		return []ui.Highlight{{Text: r.Summary(), Color: ui.Green}}
	}
	return []ui.Highlight{{Text: r.Summary(), Color: ui.Yellow}}
}

// Summary returns the number of risks as a sentence. A risk with several findings counts once, so the number equals that of the headings in
// Text.
func (r *Report) Summary() string {
	var open, accepted int
	for _, group := range r.groups() {
		if group[0].Accepted {
			accepted++
		} else {
			open++
		}
	}

	text := fmt.Sprintf("Cluster %s has %s", r.Cluster, human.Count(open, "risk"))
	if open == 0 {
		text = fmt.Sprintf("Cluster %s has no known risk", r.Cluster)
	}
	if accepted > 0 {
		text += fmt.Sprintf(", beside %d accepted", accepted)
	}
	if len(r.NotRead) > 0 {
		text += "; some checks could not be made"
	} else if len(r.NotChecked) > 0 {
		text += "; a firewall blocks the check of the MTU"
	}
	return text
}

// Text returns the report for people. Findings of the same risk are listed under one heading, which states the consequence once.
func (r *Report) Text() string {
	var b strings.Builder
	b.WriteString(r.Summary() + ".\n")
	for _, group := range r.groups() {
		writeGroup(&b, group)
	}

	if len(r.NotRead)+len(r.NotChecked)+len(r.Unused)+len(r.Mistakes) > 0 {
		b.WriteString("\n")
	}
	for _, what := range r.NotRead {
		fmt.Fprintf(&b, "not read: %s\n", what)
	}

	if len(r.NotChecked) > 0 {
		first := r.NotChecked[0]
		if more := len(r.NotChecked) - 1; more > 0 {
			first += ", and on " + human.Count(more, "other path")
		}
		fmt.Fprintf(&b, "not checked: %s\n", first)
		b.WriteString("To check the MTU, allow the macro Ping on the networks of Ceph.\n")
	}

	for _, mistake := range r.Mistakes {
		fmt.Fprintf(&b, "no effect: %s\n", mistake)
	}
	for _, a := range r.Unused {
		fmt.Fprintf(&b, "accepted, but not found: `quorate accept --undo %s` removes it\n", entryName(a))
	}

	if slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Accepted && canAccept(f.Name) }) {
		b.WriteString("\nIf a risk is wanted, accept it with `quorate accept NAME [SUBJECT]`.\n")
	}
	r.writeBackups(&b)
	r.writeOldSnapshots(&b)
	return b.String()
}

// groups groups the findings by risk, in the order of their first appearance. Accepted and open findings of a risk form separate groups.
func (r *Report) groups() (all [][]Finding) {
	for _, f := range r.Findings {
		i := slices.IndexFunc(all, func(group []Finding) bool { return group[0].Name == f.Name && group[0].Accepted == f.Accepted })
		if i < 0 {
			i = len(all)
			all = append(all, nil)
		}
		all[i] = append(all[i], f)
	}
	return all
}

func writeGroup(b *strings.Builder, group []Finding) {
	first := group[0]
	title := string(first.Name)
	if first.Accepted {
		title += " (accepted)"
	}
	fmt.Fprintf(b, "\n%s\n", title)

	var repairs []string
	for _, f := range group {
		found := f.Found
		if !strings.Contains(found, f.Subject) {
			found = f.Subject + ": " + found
		}
		fmt.Fprintf(b, "  found:        %s%s\n", found, operation.Brackets(f.Comment))
		if !slices.Contains(repairs, f.Repair) {
			repairs = append(repairs, f.Repair)
		}
	}

	fmt.Fprintf(b, "  consequence:  %s\n", first.Consequence)
	for _, repair := range repairs {
		fmt.Fprintf(b, "  repair:       %s\n", repair)
	}
}
