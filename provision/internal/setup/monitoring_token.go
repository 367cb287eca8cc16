package setup

import (
	"net/url"
	"slices"
	"strings"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// tokenOf returns the token with an ID, or nil.
func tokenOf(u pve.User, id string) *pve.Token {
	if i := slices.IndexFunc(u.Tokens, func(t pve.Token) bool { return t.ID == id }); i >= 0 {
		return &u.Tokens[i]
	}
	return nil
}

// tokenID returns the full name of the token of the exporter: USER@REALM!ID.
func tokenID(e *op.Env) string { return e.Want().Monitoring.User + "!" + e.Want().Monitoring.Token.ID }

// tokenPath returns the API path of the exporter's token.
func tokenPath(e *op.Env) string {
	m := e.Want().Monitoring
	return "/access/users/" + url.PathEscape(m.User) + "/token/" + url.PathEscape(m.Token.ID)
}

// A tokenRenewal says whether the token needs a new secret.
type tokenRenewal struct {
	due      bool
	required bool   // the run must not continue with the old secret
	obstacle string // why this run cannot replace the token, and what to do; "" if it can
}

// readTokenRenewal returns whether this run still has to create a secret. That is so if the token does not exist, after an interrupted
// attempt, with --rotate-token, and if the token expires soon.
func readTokenRenewal(o *op.Op) (r tokenRenewal, err error) {
	pending, err := o.LocalFile(pendingTokenPath(o.Env))
	if err != nil {
		return r, err
	}
	if pending == "" && o.TokenRotated() {
		return r, nil
	}

	user, err := readAccount(o)
	if err != nil {
		return r, err
	}
	old := tokenOf(user, o.Want().Monitoring.Token.ID)
	if old == nil && pending == "" {
		return tokenRenewal{due: true}, nil
	}

	r.required = pending != "" || o.RotateToken
	if !r.required {
		if soon, err := expiresSoon(o, old); err != nil || !soon {
			return r, err
		}
	}
	r.due = true
	r.obstacle, err = tokenObstacle(o)
	return r, err
}

// expiresSoon returns whether a token has less than a third left of the lifetime that the cluster's token policy gives a new token: for 90
// days, the last 30. Without such a policy, it returns whether the token has expired.
func expiresSoon(o *op.Op, t *pve.Token) (bool, error) {
	if t.Expire.V == 0 {
		return false, nil
	}
	options, err := op.From(o, "", pve.ClusterOptions().ByName)
	if err != nil {
		return false, err
	}

	return TokenIsDue(time.Unix(t.Expire.V, 0), options[""], o.Clock.Now()), nil
}

// TokenIsDue is expiresSoon for a token that expires at end, in a cluster with these options.
func TokenIsDue(end time.Time, options pve.Options, now time.Time) bool {
	remaining := end.Unix() - now.Unix()
	lifetime := max(0, options.TokenExpiry(now)-now.Unix()) // seconds that a new token would be valid; 0 without a token policy
	return remaining < lifetime/3
}

// expiryDate formats the expiry of a token, which is in seconds since 1970.
func expiryDate(expiry int64) string { return time.Unix(expiry, 0).UTC().Format(time.DateOnly) }

// planToken plans the token of the exporter. old is nil if it does not exist.
func planToken(o *op.Op, acl []proxmox.ACL, old *pve.Token) ([]engine.Change, error) {
	options, err := op.From(o, "", pve.ClusterOptions().ByName)
	if err != nil {
		return nil, err
	}
	saved, err := o.LocalFile(o.TokenFile())
	if err != nil {
		return nil, err
	}
	pending, err := readPendingToken(o)
	if err != nil {
		return nil, err
	}
	if old == nil && pending == nil {
		return []engine.Change{planNewToken(o.Env, options[""])}, nil
	}

	renewal, err := readTokenRenewal(o)
	if err != nil {
		return nil, err
	}

	id := tokenID(o.Env)
	switch {
	case renewal.obstacle != "" && !renewal.required:
		text := "the API token " + id + " has the expiry date " + expiryDate(old.Expire.V) + ", and this run does not renew it"
		return []engine.Change{{Text: text, Path: "token/" + id, Action: engine.Noop, Note: renewal.obstacle}}, nil
	case renewal.due:
		kept := settingsToKeep(pending, old, acl, id)
		expiry := options[""].TokenExpiry(o.Clock.Now())
		c := engine.Change{
			Text: "create the API token " + id + " again and save the new secret in " + o.TokenFile(), Path: "token/" + id,
			From: "another secret", To: "new secret to " + o.TokenFile(), Action: engine.Update, Risk: engine.Low,
			Do: o.Do(func(o *op.Op) error { return rotateToken(o, old != nil, kept, expiry) }),
		}
		if pending != nil {
			c.Text += ", with the rights that an interrupted run has saved in " + pendingTokenPath(o.Env)
		}
		if renewal.obstacle != "" {
			c = op.Forbidden(c, renewal.obstacle)
		}
		return []engine.Change{c}, nil
	case saved == "":
		return planUnsavedSecret(o)
	}
	return nil, nil
}

// planUnsavedSecret plans for a token that exists, but whose secret is not in the file on this machine. Usually the result is only a note.
// It is a forbidden change if an exporter lacks the token and no node has the secret either.
func planUnsavedSecret(o *op.Op) ([]engine.Change, error) {
	id := tokenID(o.Env)
	secretFile := o.TokenFile()
	installed, err := knownToken(o)
	if err != nil {
		return nil, err
	}

	c := engine.Change{
		Text: "the API token " + id + " exists, but its secret is not in " + secretFile, Path: "token/" + id,
		From: "exists", Action: engine.Noop, Note: "create a new secret with --rotate-token",
	}
	if installed != "" {
		c.Note = "the exporters get it from a node; if you need it in this file, create a new one with --rotate-token"
		return []engine.Change{c}, nil
	}

	lacking, err := exportersWithoutToken(o)
	if len(lacking) > 0 {
		c.Text = "write the API token " + id + " to " + strings.Join(lacking, ", ")
		c = op.Forbidden(c, "neither "+secretFile+" nor a node has its secret; create a new one with --rotate-token")
	}
	return []engine.Change{c}, err
}

// exportersWithoutToken lists the nodes that are to have an exporter, and have no file with a token.
func exportersWithoutToken(o *op.Op) ([]string, error) {
	if !o.Want().Monitoring.Exporter.Install {
		return nil, nil
	}
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		if text, err := o.ReadFile(node, exporterTokenPath); err != nil || text != "" {
			return nil, err
		}
		return []string{node}, nil
	})
}

func planNewToken(e *op.Env, options pve.Options) engine.Change {
	want := e.Want().Monitoring.Token
	c := engine.Change{Path: "token/" + tokenID(e), Text: "create the API token " + tokenID(e)}
	if !want.PrivSep && options.TokenPolicy["require-privilege-separation"] == "1" {
		c.To = "exists"
		c.Text += " with all rights of its user"
		return op.Forbidden(c, "the token policy of the cluster requires privilege separation: set privsep: true")
	}
	expiry := options.TokenExpiry(e.Clock.Now())
	c.Action = engine.Create
	c.To = "secret to " + e.TokenFile()
	c.Text += " and save its secret in " + e.TokenFile()
	c.Do = e.Do(func(o *op.Op) error {
		if err := o.Files.Write(pendingTokenPath(o.Env), []byte(newTokenMarker), 0o600); err != nil {
			return err
		}
		return createToken(o, tokenSettings{PrivSep: want.PrivSep, Comment: tokenComment}, expiry)
	})
	return c
}

// rotateToken deletes the token if it exists, and creates it again with the settings and the rights in kept. It then writes the new
// secret to all exporters that had the old one.
func rotateToken(o *op.Op, exists bool, kept tokenSettings, expiry int64) error {
	holders, err := tokenHolders(o)
	if err != nil {
		return err
	}

	// Proxmox VE deletes the ACL entries of a token together with the token. After an interruption, only this file has them.
	if err := writePendingToken(o, kept); err != nil {
		return err
	}
	if exists {
		if err := o.Send("", "DELETE", tokenPath(o.Env), nil); err != nil {
			return err
		}
	}

	// The new token has privilege separation if the old one had it, or if the cluster file asks for it. The second case is needed because
	// the token policy of the cluster may require it for a new token.
	kept.PrivSep = kept.PrivSep || o.Want().Monitoring.Token.PrivSep
	// If the token policy sets no expiry, keep that of the old token, unless it has passed.
	if expiry == 0 && kept.Expire > o.Clock.Now().Unix() {
		expiry = kept.Expire
	}
	if err := createToken(o, kept, expiry); err != nil {
		return err
	}
	return distributeToken(o, holders)
}

// createToken creates the token, saves its secret and gives it its rights. It then removes the file at pendingTokenPath, which the caller
// has written. expiry is in seconds since 1970, or 0 for a token that does not expire.
func createToken(o *op.Op, s tokenSettings, expiry int64) error {
	p := pve.Params{"privsep": s.PrivSep}
	op.AddOptional(p, "comment", s.Comment)
	op.AddOptional(p, "expire", expiry)
	type newToken struct {
		Value string `json:"value"`
	}
	reply, err := op.Call[newToken](o, "", "POST", tokenPath(o.Env), p)
	if err != nil {
		return err
	}
	o.Redact.Add(reply.Value)
	o.MarkTokenRotated()
	if err := o.Files.Write(o.TokenFile(), []byte(tokenID(o.Env)+"="+reply.Value+"\n"), 0o600); err != nil {
		return err
	}

	for _, r := range s.Rights {
		right := pve.Params{"path": r.Path, "roles": r.Role, "tokens": tokenID(o.Env), "propagate": r.Propagate}
		if err := o.Send("", "PUT", "/access/acl", right); err != nil {
			return err
		}
	}
	return o.Files.Remove(pendingTokenPath(o.Env))
}

// knownToken returns the exporter's token as ID=SECRET, or "" if the secret is not found. It looks in the file on this machine and on the
// nodes. These can have different secrets if a run on another machine has replaced the token. knownToken then returns the secret that
// Proxmox VE accepts, or the first one if it accepts none.
func knownToken(o *op.Op) (string, error) {
	local, err := o.LocalFile(o.TokenFile())
	if err != nil {
		return "", err
	}
	var installed []string
	if o.Want().Monitoring.Exporter.Install {
		installed, err = op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
			text, err := o.ReadFile(node, exporterTokenPath)
			return []string{text}, err
		})
		if err != nil {
			return "", err
		}
	}

	var candidates []string
	if local != "" {
		candidates = append(candidates, local)
	}
	for _, text := range installed {
		if strings.HasPrefix(text, tokenID(o.Env)+"=") && !slices.Contains(candidates, text) {
			candidates = append(candidates, text)
		}
	}
	for _, text := range candidates {
		o.Redact.Add(secretOf(text))
	}

	if len(candidates) == 0 {
		return "", nil
	}
	if len(candidates) == 1 {
		return candidates[0], nil
	}

	m, err := o.Cluster()
	if err != nil {
		return "", err
	}
	for _, text := range candidates {
		err := o.Run(m.Node, nodes.HasToken(tokenID(o.Env), secretOf(text)))
		if err == nil {
			return text, nil
		}
		isWrongSecret := nodes.ExitedWith(err, 1) || nodes.MissingInCluster(err)
		if !isWrongSecret {
			return "", err
		}
	}
	return candidates[0], nil
}

// secretOf returns the secret in the text of a token file.
func secretOf(token string) string {
	_, secret, _ := strings.Cut(strings.TrimSpace(token), "=")
	return secret
}
