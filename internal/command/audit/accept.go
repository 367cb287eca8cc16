package audit

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// An AcceptReport has the accepted risks after a change.
type AcceptReport struct {
	Cluster  string       `json:"cluster"`
	Changed  bool         `json:"changed"`
	Accepted pve.Accepted `json:"accepted"`
	Warnings []string     `json:"warnings,omitempty"`
}

// OK is always true: a change that fails returns an error instead of a report.
func (r *AcceptReport) OK() bool { return true }

// Text returns the report for people.
func (r *AcceptReport) Text() string {
	if len(r.Accepted) == 0 {
		return fmt.Sprintf("Cluster %s has no accepted risk.\n", r.Cluster)
	}
	text := fmt.Sprintf("Accepted risks of cluster %s:\n", r.Cluster)
	for _, a := range r.Accepted {
		subject := a.Subject
		if subject == "" {
			subject = "(all subjects)"
		}
		text += fmt.Sprintf("  %s %s%s\n", a.Risk, subject, operation.Brackets(a.Comment))
	}
	for _, w := range r.Warnings {
		text += "warning: " + w + "\n"
	}
	return text
}

// AcceptableRisk returns the risk with this name, ignoring case. It fails if there is no such risk, or if users cannot accept it.
func AcceptableRisk(name string) (cluster.Code, error) {
	for _, code := range Acceptable() {
		if strings.EqualFold(string(code), name) {
			return code, nil
		}
	}
	if _, known := findRisk(cluster.Code(name)); known {
		return "", fmt.Errorf("%s is a defect, and cannot be accepted; repair it, or silence its alert", name)
	}
	return "", fmt.Errorf("unknown risk %q; `quorate audit` shows the names", name)
}

// validSubject matches nodes, guests, device classes, and "pool NAME".
var validSubject = regexp.MustCompile(`^[\w.:@+ -]*$`)

// CheckAcceptance checks an acceptance without reading a cluster: the risk must be acceptable, and each subject must be well-formed.
func CheckAcceptance(a pve.Acceptance) error {
	if _, err := AcceptableRisk(a.Risk); err != nil {
		return err
	}
	for _, subject := range pve.SplitSubjects(a.Subject) {
		if !validSubject.MatchString(subject) {
			return fmt.Errorf("%q is not a subject; write it as `quorate audit` does, such as vm:100 or pve1", subject)
		}
	}
	return nil
}

// Accept stores in the cluster that the user accepts a risk; with undo, it removes that acceptance. a.Subject can name several subjects; if
// one of them is wrong, nothing changes. Accept holds the cluster lock, so that concurrent changes do not overwrite each other.
func Accept(ctx context.Context, c *operation.Cluster, a pve.Acceptance, undo bool) (*AcceptReport, error) {
	c, s, unlock, err := readAndLock(ctx, c)
	if err != nil {
		return nil, err
	}
	defer unlock()

	before, err := nodes.ReadAccepted(ctx, c.Nodes.Shell(s.SourceNode))
	if err != nil {
		return nil, fmt.Errorf("read the accepted risks: %w", err)
	}
	// Use the official spelling of the risk. An unknown name is no error here, so that undo can remove an entry of another release.
	if code, err := AcceptableRisk(a.Risk); err == nil {
		a.Risk = string(code)
	}

	r := &AcceptReport{Cluster: s.Name}
	known := subjectsIn(s, cluster.Code(a.Risk))
	if !undo && a.Subject != "" {
		if known, err = readSubjects(ctx, c.Nodes.API(s.SourceNode), s, known.risk); err != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("cannot check that %s exists: %v", a.Subject, err))
		}
	}

	if undo {
		r.Accepted, err = removeAcceptance(before, known, a)
	} else {
		r.Accepted, err = addAcceptance(before, known, a)
	}
	if err != nil {
		return nil, err
	}
	r.Changed = !slices.Equal(r.Accepted, before)
	if r.Changed {
		if err := c.Run(ctx, s.SourceNode, nodes.WriteAccepted(r.Accepted)...); err != nil {
			return nil, fmt.Errorf("write the accepted risks: %w", err)
		}
	}

	for _, have := range r.Accepted {
		if err := mistakeIn(s, have); err != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s has no effect: %v", entryName(have), err))
		}
	}
	if !undo && known.risk == cluster.StorageGrowth {
		r.Warnings = append(r.Warnings, "the alert StorageGrowth is still sent; `quorate silence add` stops it")
	}
	return r, nil
}

func entryName(a pve.Acceptance) string { return strings.TrimSpace(a.Risk + " " + a.Subject) }

// addAcceptance returns the list all with an entry for each subject that a names. A new entry replaces one with another comment.
func addAcceptance(all pve.Accepted, known subjects, a pve.Acceptance) (_ pve.Accepted, err error) {
	a.Comment = strings.Join(strings.Fields(a.Comment), " ")
	for _, typed := range pve.SplitSubjects(a.Subject) {
		if a.Subject, err = known.resolve(typed); err != nil {
			return nil, err
		}
		same := func(have pve.Acceptance) bool { return have.Is(a.Risk, a.Subject) && have.Comment == a.Comment }
		if !slices.ContainsFunc(all, same) {
			all = append(all.Without(a.Risk, typed).Without(a.Risk, a.Subject), a)
		}
	}
	return all, nil
}

// removeAcceptance returns the list all without the entries for the subjects that a names. It also works for a subject that has been
// removed from the cluster, such as a deleted guest.
func removeAcceptance(all pve.Accepted, known subjects, a pve.Acceptance) (pve.Accepted, error) {
	for _, typed := range pve.SplitSubjects(a.Subject) {
		a.Subject = typed

		// First match the subject as it was typed. Either the typed or the stored subject can be a bare VMID, such as 100 for
		// vm:100, so compare in both directions.
		rest := all.Without(a.Risk, typed)
		rest = slices.DeleteFunc(rest, func(have pve.Acceptance) bool { return a.Is(have.Risk, have.Subject) })

		// If that removed nothing, try the form that findings use, such as the ID of a guest for its name.
		if resolved, err := known.resolve(typed); err == nil && len(rest) == len(all) {
			rest = all.Without(a.Risk, resolved)
		}
		if len(rest) == len(all) {
			return nil, fmt.Errorf("%s is not accepted; `quorate audit` shows the accepted risks", entryName(a))
		}
		all = rest
	}
	return all, nil
}

// readAndLock reads the nodes and guests of the cluster, and takes the cluster lock. It does not read Ceph, so that a risk can be accepted
// while Ceph does not answer.
func readAndLock(ctx context.Context, c *operation.Cluster) (locked *operation.Cluster, s cluster.State, unlock func(), err error) {
	members, err := c.Members(ctx)
	if err != nil {
		return nil, s, nil, err
	}
	guests, err := pve.ReadGuests(ctx, c.Nodes.API(members.Node))
	if err != nil {
		return nil, s, nil, err
	}
	s = cluster.State{Name: members.Name, SourceNode: members.Node, Guests: guests}
	for _, n := range members.Nodes {
		s.Nodes = append(s.Nodes, cluster.Node{Name: n.Name})
	}
	locked, unlock, err = c.Lock(ctx, "change the accepted risks", nodes.LockRequest{For: "accept", Wait: c.Wait})
	return locked, s, unlock, err
}
