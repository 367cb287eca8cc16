package setup

import (
	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// PlanMachineToken plans the API user, and a new secret for a token that only the machine that runs quorate uses. If the token exists, it
// is replaced, because a token policy can forbid a later expiry. The plan has no token after the run has created one.
func PlanMachineToken(o *op.Op) ([]engine.Change, error) {
	if refusal, err := planUnusableUser(o); refusal != nil || err != nil {
		return refusal, err
	}

	acl, err := op.Read[[]proxmox.ACL](o, "", "/access/acl")
	if err != nil {
		return nil, err
	}
	user, err := readAccount(o)
	if err != nil {
		return nil, err
	}
	changes := planUser(o.Env, acl, user)
	m := o.Want().Monitoring
	hasRole := planGrant(o.Env, acl, "tokens", tokenID(o.Env)) == nil
	if o.TokenRotated() && hasRole {
		return changes, nil
	}

	options, err := op.From(o, "", pve.ClusterOptions().ByName)
	if err != nil {
		return nil, err
	}
	expiry := options[""].TokenExpiry(o.Clock.Now())
	exists := tokenOf(user, m.Token.ID) != nil
	settings := tokenSettings{PrivSep: true, Comment: tokenComment, Rights: []tokenRight{{Path: "/", Role: m.Role, Propagate: true}}}

	c := engine.Change{Path: "token/" + tokenID(o.Env), Action: engine.Create, Text: "create"}
	if exists {
		c.Action = engine.Update
		c.Text = "replace"
	}
	c.Text += " the read-only API token " + tokenID(o.Env) + ", and save its secret in " + o.TokenFile()
	if expiry != 0 {
		c.Note = "the token policy lets it expire on " + expiryDate(expiry) + "; run this command again before that"
	}
	c.Do = o.Do(func(o *op.Op) error {
		if exists {
			if err := o.Send("", "DELETE", tokenPath(o.Env), nil); err != nil {
				return err
			}
		}
		return createToken(o, settings, expiry)
	})
	return append(changes, c), nil
}

// planUnusableUser returns a forbidden change if the API user is disabled or has expired. Proxmox VE creates a token for such a user, and
// then rejects it.
func planUnusableUser(o *op.Op) ([]engine.Change, error) {
	type account struct {
		ID     string   `json:"userid"`
		Enable pve.Bool `json:"enable"`
		Expire pve.Int  `json:"expire"` // seconds since 1970, 0: never
	}
	users, err := op.Read[[]account](o, "", "/access/users")
	if err != nil {
		return nil, err
	}

	id := o.Want().Monitoring.User
	for _, u := range users {
		var state, repair string
		switch {
		case u.ID != id:
			continue
		case u.Enable.Known && !u.Enable.V:
			state, repair = "is disabled", "--enable 1"
		case u.Expire.V != 0 && u.Expire.V < o.Clock.Now().Unix():
			state, repair = "has expired on "+expiryDate(u.Expire.V), "--expire 0"
		default:
			continue
		}
		c := engine.Change{Path: "user/" + id, Text: "create an API token for the user " + id}
		return []engine.Change{op.Forbidden(c, "that user "+state+": on a node, run `pveum user modify "+id+" "+repair+"`")}, nil
	}
	return nil, nil
}

// PlanMachineTokenRemoval plans to remove that token, and its user if quorate has created it and it has no other token.
func PlanMachineTokenRemoval(o *op.Op) ([]engine.Change, error) { return planTokenRemoval(o) }
