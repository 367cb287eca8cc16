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

// PlanMachineTokenRemoval plans to remove that token, and its user if quorate has created it and it has no other token.
func PlanMachineTokenRemoval(o *op.Op) ([]engine.Change, error) { return planTokenRemoval(o) }
