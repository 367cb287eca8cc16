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
}

// OK is always true.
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
	return text
}

// validSubject matches nodes, device classes, and "pool NAME".
var validSubject = regexp.MustCompile(`^[\w.:@+ -]*$`)

// CheckAcceptance returns an error if a risk cannot be accepted in any cluster.
func CheckAcceptance(a pve.Acceptance) error {
	_, known := findRisk(cluster.Code(a.Risk))
	switch {
	case canAccept(cluster.Code(a.Risk)):
	case known:
		return fmt.Errorf("%s is a defect, and cannot be accepted; repair it, or silence its alert", a.Risk)
	default:
		return fmt.Errorf("unknown risk %q; `quorate audit` shows the names", a.Risk)
	}
	if _, err := pve.ParseGuestSelector(a.Subject); err != nil && !validSubject.MatchString(a.Subject) {
		return fmt.Errorf("%q is not a subject; write it as `quorate audit` does, such as vm:100 or pve1", a.Subject)
	}
	return nil
}

// Accept accepts a risk for the whole cluster, or with undo ends that. It holds the cluster lock, so no other change is lost.
func Accept(ctx context.Context, c *operation.Cluster, a pve.Acceptance, undo bool) (*AcceptReport, error) {
	c, s, unlock, err := begin(ctx, c)
	if err != nil {
		return nil, err
	}
	defer unlock()
	before, err := nodes.ReadAccepted(ctx, c.Nodes.Shell(s.Reader))
	if err != nil {
		return nil, fmt.Errorf("read the accepted risks: %w", err)
	}
	if undo {
		a.Subject, err = storedSubject(s, before, a)
	} else {
		a.Subject, err = resolveSubject(s, a)
	}
	if err != nil {
		return nil, err
	}
	a.Comment = strings.Join(strings.Fields(a.Comment), " ")
	after := before.Without(a.Risk, a.Subject)
	switch {
	case undo && len(after) == len(before):
		return nil, fmt.Errorf("%s is not accepted; `quorate audit` shows the accepted risks", strings.TrimSpace(a.Risk+" "+a.Subject))
	case !undo && slices.Contains(before, a):
		return &AcceptReport{Cluster: s.Name, Accepted: before}, nil
	case !undo:
		after = append(after, a)
	}
	if err := c.Run(ctx, s.Reader, nodes.WriteAccepted(after)...); err != nil {
		return nil, fmt.Errorf("write the accepted risks: %w", err)
	}
	return &AcceptReport{Cluster: s.Name, Changed: true, Accepted: append(pve.Accepted{}, after...)}, nil
}

// begin takes the lock, and reads only the nodes and guests. So a risk can be accepted while Ceph does not answer.
func begin(ctx context.Context, c *operation.Cluster) (locked *operation.Cluster, s cluster.State, unlock func(), err error) {
	members, err := c.Members(ctx)
	if err != nil {
		return nil, s, nil, err
	}
	guests, err := pve.ReadGuests(ctx, c.Nodes.API(members.Node))
	if err != nil {
		return nil, s, nil, err
	}
	s = cluster.State{Name: members.Name, Reader: members.Node, Guests: guests}
	for _, n := range members.Nodes {
		s.Nodes = append(s.Nodes, cluster.Node{Name: n.Name})
	}
	locked, unlock, err = c.Lock(ctx, "change the accepted risks", nodes.LockRequest{For: "accept", Wait: c.Wait})
	return locked, s, unlock, err
}

// resolveSubject returns a guest as vm:100, for each form of its ID and for its name. Other subjects stay as they are.
func resolveSubject(s cluster.State, a pve.Acceptance) (string, error) {
	selector, err := pve.ParseGuestSelector(a.Subject)
	if err != nil {
		return a.Subject, nil // such as "pool NAME"
	}
	// A guest can have the name of a node, a device class or a storage.
	_, isNode := s.Node(a.Subject)
	if selector.Name != "" && (isNode || !isOfGuests(cluster.Code(a.Risk))) {
		return a.Subject, nil
	}
	g, err := selector.Find(s.Guests)
	if err != nil {
		return "", err
	}
	return g.ID().String(), nil
}

// storedSubject is resolveSubject for an acceptance that ends. Its guest need not exist any more.
func storedSubject(s cluster.State, stored pve.Accepted, a pve.Acceptance) (string, error) {
	if len(stored.Without(a.Risk, a.Subject)) < len(stored) {
		return a.Subject, nil
	}
	selector, err := pve.ParseGuestSelector(a.Subject)
	if err != nil || selector.Name != "" {
		return resolveSubject(s, a)
	}
	for _, have := range stored {
		id, isGuest := pve.ParseGuestID(have.Subject)
		sameKind := selector.ID.Kind == "" || selector.ID.Kind == id.Kind
		if have.Risk == a.Risk && isGuest && id.VMID == selector.ID.VMID && sameKind {
			return have.Subject, nil
		}
	}
	return selector.ID.String(), nil
}
