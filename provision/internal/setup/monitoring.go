package setup

import (
	"net/url"
	"slices"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// quorate sets these as the comment of the API user and the token that it creates. `quorate setup --undo` removes only a user or a token
// with such a comment.
const (
	userComment  = "made by quorate for monitoring"
	tokenComment = "quorate"
)

// Access returns the step that creates the API user of the exporter, its token and its rights. Proxmox VE shows the secret of a token only
// once, so the step saves it in a file on the machine that runs the command.
func Access(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "monitoring",
		Title:  "API account of the exporter",
		Needs:  []string{"join"},
		Unused: !e.Want().Monitoring.Declared(),
		Plan:   e.Plan(planAccess),

		PartialPlan: true,
	}
}

// readAccount returns the API user of the exporter with its tokens. The ID is empty if the user does not exist.
func readAccount(o *op.Op) (pve.User, error) {
	users, err := op.Read[[]pve.User](o, "", "/access/users")
	if err != nil {
		return pve.User{}, err
	}
	for _, u := range users {
		if u.ID == o.Want().Monitoring.User {
			u.Tokens, err = op.Read[[]pve.Token](o, "", "/access/users/"+url.PathEscape(u.ID)+"/token")
			return u, err
		}
	}
	return pve.User{}, nil
}

// planAccess plans the API user of the exporter, its token, and the role for both.
func planAccess(o *op.Op) ([]engine.Change, error) {
	m := o.Want().Monitoring
	roles, err := op.Read[[]pve.Settings](o, "", "/access/roles")
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(roles, func(r pve.Settings) bool { return r["roleid"] == m.Role }) {
		c := engine.Change{Path: "role/" + m.Role, To: "exists", Text: "use the role " + m.Role}
		return []engine.Change{op.Forbidden(c, "the role does not exist; the exporter needs PVEAuditor")}, nil
	}

	acl, err := op.Read[[]proxmox.ACL](o, "", "/access/acl")
	if err != nil {
		return nil, err
	}
	user, err := readAccount(o)
	if err != nil {
		return nil, err
	}
	token, err := planToken(o, acl, tokenOf(user, m.Token.ID))
	if err != nil {
		return nil, err
	}

	changes := append(planUser(o.Env, acl, user), token...)
	if m.Token.PrivSep {
		changes = append(changes, planGrant(o.Env, acl, "tokens", tokenID(o.Env))...)
	}
	return changes, nil
}

// planUser plans the API user of the exporter and its role. user is the result of readAccount.
func planUser(e *op.Env, acl []proxmox.ACL, user pve.User) (changes []engine.Change) {
	id := e.Want().Monitoring.User
	if user.ID == "" {
		changes = append(changes, engine.Change{
			Text: "create the user " + id, Path: "user/" + id, To: "exists", Action: engine.Create,
			Do: e.Do(func(o *op.Op) error {
				return o.Send("", "POST", "/access/users", pve.Params{"userid": id, "comment": userComment})
			}),
		})
	}
	return append(changes, planGrant(e, acl, "users", id)...)
}

// planGrant plans to give the role in spec.monitoring.role to who on the path /, unless who has it there. kind is the API parameter that
// names who: "users" or "tokens".
func planGrant(e *op.Env, acl []proxmox.ACL, kind, who string) []engine.Change {
	role := e.Want().Monitoring.Role
	for _, r := range acl {
		if r.Path == "/" && r.RoleID == role && bool(r.Propagate) && r.UGID == who {
			return nil
		}
	}
	return []engine.Change{{
		Text: "give " + who + " the role " + role + " on /", Path: "acl/" + who, To: role + " on /", Action: engine.Create,
		Do: e.Do(func(o *op.Op) error {
			return o.Send("", "PUT", "/access/acl", pve.Params{"path": "/", "roles": role, kind: who, "propagate": true})
		}),
	}}
}
