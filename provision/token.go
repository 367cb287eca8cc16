package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/steps"
)

// hasOnlyToken returns whether the session logs in with an API token. The transport ssh uses no login of the API.
func (s *Session) hasOnlyToken() bool { return s.Spec.LogsInWithToken() && !s.BySSH }

// readingEnv returns the Env of plan and verify. With an API token, it uses SSH only if the cluster file has settings for it, and its steps
// name what they cannot read instead of failing.
func (s *Session) readingEnv() *steps.Env {
	set := s.nodes()
	switch {
	case s.hasOnlyToken() && s.Spec.HasSSH():
		set = nodes.OptionalSSH(set)
	case s.hasOnlyToken():
		set = nodes.WithoutSSH(set)
	}

	e := s.env(nodes.ReadOnly(set))
	e.TokenOnly = s.hasOnlyToken()
	e.AllowWipe = true // a plan that is only shown includes the erasure of disks
	return e
}

// gateOfToken checks nothing, and says so at each change. The real gate needs SSH, and Proxmox VE hides backups from the role PVEAuditor.
func gateOfToken(_ context.Context, q engine.Question) (engine.GateResult, error) {
	unchecked := engine.Decision{Advice: "with a token, its effect on guests and backups is not checked; a plan as root names them"}
	return engine.GateResult{Decisions: slices.Repeat([]engine.Decision{unchecked}, len(q.Changes))}, nil
}

// hiddenFromToken describes the guests and storages that the ACL hides from the API token. It returns an error if the token lacks a
// privilege of PVEAuditor. In both cases, the API leaves objects out of its lists, and reports no error.
func hiddenFromToken(ctx context.Context, e *steps.Env) (hidden []string, err error) {
	if !e.TokenOnly {
		return nil, nil
	}
	o := &op.Op{Env: e, Ctx: ctx}
	token, err := o.Secret(e.Want().Access.API.Token, "the API token")
	if err != nil {
		return nil, err
	}
	id, _, _ := pve.ParseToken(token) // Connect has refused a wrong one

	// The rights come first, because the search for a node with quorum needs them.
	var view pve.TokenView
	for _, node := range e.Names() {
		if slices.Contains(e.Offline, node) {
			continue
		}
		if view, err = pve.ReadTokenView(ctx, e.Nodes.API(node), id); !nodes.Passing(err) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the rights of the API token: %w", err)
	}

	if len(view.Lacks) > 0 {
		user, _, _ := strings.Cut(id, "!")
		return nil, &rightsError{fmt.Sprintf("the API token %s lacks %s; run `pveum acl modify / --roles PVEAuditor --users %s --tokens %s` on a node",
			id, strings.Join(view.Lacks, ", "), shellquote.Word(user), shellquote.Word(id))}
	}
	for _, h := range view.Hidden {
		hidden = append(hidden, h.Path+" (the ACL hides it from the API token, so it counts as missing)")
	}
	return hidden, nil
}

// A rightsError means that an API token may not read the whole cluster.
type rightsError struct{ text string }

func (e *rightsError) Error() string { return e.text }
