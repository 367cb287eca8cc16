package rolling

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Report is the result or the plan of an Update.
type Report struct {
	Cluster  string             `json:"cluster"`
	Planned  bool               `json:"planned"` // the report is a plan, and no node was updated
	Nodes    []NodeUpdate       `json:"nodes"`   // in the order of their updates
	Duration *operation.Seconds `json:"durationSeconds,omitempty"`
	// NotRunning has a sentence for each guest that ran before the update and does not run now.
	NotRunning []string `json:"notRunning,omitempty"`
	// Warnings has a sentence for each node whose earlier maintenance could not be checked.
	Warnings []string `json:"warnings,omitempty"`
	// Problems has a sentence for each critical problem of the cluster, as `quorate status` shows it, and for each part that
	// could not be read. They do not change OK.
	Problems []string `json:"criticalProblems,omitempty"`

	unchecked []string // the nodes of the cluster that the user has not selected

	refreshed  bool  // in a plan: the package lists of the online nodes were just refreshed
	refreshErr error // in a plan: why the refresh of the package lists has failed
}

// A NodeUpdate is the result or the plan for one node.
type NodeUpdate struct {
	Node     string             `json:"node"`
	Host                        // the updates and kernels before the update
	Resumed  bool               `json:"resumed,omitempty"` // the update of this node continues an interrupted run
	Skipped  bool               `json:"skipped"`           // there was nothing to do
	Reboot   bool               `json:"reboot"`
	Done     bool               `json:"done"`
	Reasons  []string           `json:"against,omitempty"` // in a plan: the reasons why the update cannot start now
	Blocks   bool               `json:"blocks,omitempty"`  // in a plan: because of these reasons, no node is updated
	Notes    []string           `json:"notes,omitempty"`
	Duration *operation.Seconds `json:"durationSeconds,omitempty"`

	ownsMaintenance bool // the update has requested the maintenance mode of the node, and has to end it
}

// OK reports whether a planned update can start. After an update, it reports whether the guests that ran before run again.
func (r *Report) OK() bool {
	for _, n := range r.Nodes {
		if n.Skipped {
			continue
		}
		if len(n.Reasons) > 0 {
			return false
		}
		break // each reason counts only on the first node with work; for the later nodes, Blocks decides
	}

	return len(r.NotRunning) == 0 && !slices.ContainsFunc(r.Nodes, func(n NodeUpdate) bool { return n.Blocks })
}

// isUnchanged reports whether all nodes in the report were skipped.
func (r *Report) isUnchanged() bool {
	return !slices.ContainsFunc(r.Nodes, func(n NodeUpdate) bool { return !n.Skipped })
}

// upToDateText says which part of the cluster is up to date after a finished update.
func (r *Report) upToDateText() string {
	if len(r.unchecked) == 0 {
		return r.Cluster + " is up to date"
	}

	var names []string
	for _, n := range r.Nodes {
		names = append(names, n.Node)
	}
	return fmt.Sprintf("%s is up to date on %s (not checked: %s)", r.Cluster, strings.Join(names, ", "), strings.Join(r.unchecked, ", "))
}

// shownPackages is how many updates of a node the text of the report lists. The JSON output lists all.
const shownPackages = 8

// Text returns the report for people.
func (r *Report) Text() string {
	var b strings.Builder
	switch {
	case r.Planned:
		fmt.Fprintf(&b, "Plan of the rolling update of %s. A node that reboots is in maintenance mode during its update:\n", r.Cluster)
	case r.Duration == nil:
		fmt.Fprintf(&b, "%s: the update is not finished\n", r.Cluster)
	case r.isUnchanged():
		fmt.Fprintf(&b, "%s; nothing was changed\n", r.upToDateText())
	default:
		fmt.Fprintf(&b, "%s; the update took %s\n", r.upToDateText(), r.Duration)
	}
	for _, t := range slices.Concat(r.NotRunning, r.Warnings) {
		fmt.Fprintf(&b, "  ! %s\n", plaintext.Line(t))
	}

	for i, n := range r.Nodes {
		fmt.Fprintf(&b, "%d. %s: %s\n", i+1, n.Node, n.text(r.Planned))
		n.writeDetails(&b)
	}

	if r.Planned {
		b.WriteString(r.listsText())
	}
	b.WriteString(status.CriticalText(r.Problems))
	return b.String()
}

// writeDetails writes the packages, notes and reasons of a node, one in a line.
func (n NodeUpdate) writeDetails(b *strings.Builder) {
	for _, p := range n.Updates[:min(len(n.Updates), shownPackages)] {
		versions := p.To
		if p.From != "" {
			versions = p.From + " → " + p.To
		}
		fmt.Fprintf(b, "     %s %s\n", p.Name, versions)
	}
	if more := len(n.Updates) - shownPackages; more > 0 {
		fmt.Fprintf(b, "     and %d more\n", more)
	}
	if len(n.Removes) > 0 {
		fmt.Fprintf(b, "     removed packages: %s\n", strings.Join(n.Removes, ", "))
	}

	for _, t := range n.Notes {
		fmt.Fprintf(b, "     note: %s\n", plaintext.Line(t))
	}
	for _, t := range n.Reasons {
		fmt.Fprintf(b, "     cannot start now: %s\n", plaintext.Line(t))
	}
}

// listsText returns the lines of a plan that say whether its package lists are up to date.
func (r *Report) listsText() string {
	if r.refreshed && !slices.ContainsFunc(r.Nodes, NodeUpdate.isUnread) {
		return "The package lists are up to date. The update also installs packages that are published while it runs.\n"
	}
	text := "The package lists may be outdated. The update refreshes them, and can find more packages, including a new kernel.\n"
	if r.refreshErr != nil {
		text += plaintext.Lines(r.refreshErr.Error()) + "\n"
	}
	return text
}

func (n NodeUpdate) text(planned bool) string {
	if n.Skipped {
		return "nothing to do"
	}
	if planned && n.isUnread() {
		return "offline, so its updates and its reboot are unknown"
	}

	words := []string{human.Count(len(n.Updates), "update")}
	if n.Resumed {
		words = append([]string{"continued from an earlier run"}, words...)
	}
	switch {
	case !planned && !n.Done:
		return strings.Join(append(words, "not finished"), ", ")
	case n.Reboot && planned && n.installsKernel():
		words = append(words, "reboot into the new kernel")
	case n.Reboot && n.Kernel != n.Boots:
		words = append(words, fmt.Sprintf("reboot from %s into %s", n.Kernel, n.Boots))
	case n.Reboot:
		words = append(words, "reboot")
	default:
		words = append(words, "no reboot")
	}

	if planned && n.Resumed && n.ownsMaintenance {
		words = append(words, "then the end of its maintenance mode")
	}
	if n.Duration != nil {
		words = append(words, "done in "+n.Duration.String())
	}
	return strings.Join(words, ", ")
}
