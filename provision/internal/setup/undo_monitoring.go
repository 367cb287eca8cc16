package setup

import (
	"errors"
	"net/url"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// undoAccess returns the step that removes the API account and the Ceph user of the exporter.
func undoAccess(e *op.Env) engine.Step {
	return engine.Step{
		Name:    "monitoring",
		Title:   "remove its API account and its Ceph user",
		Needs:   []string{"exporter"},
		CarryOn: true,
		Plan:    e.Plan(planAccessRemoval),
	}
}

func planAccessRemoval(o *op.Op) ([]engine.Change, error) {
	if o.SomeNodes { // the exporters on the other nodes use the same API account and Ceph user
		return nil, nil
	}

	byHand, err := op.OnNodes(o, o.Names(), installedByHand)
	if err != nil {
		return postponedRemoval("", "account", "the API account and the Ceph user", err), nil
	}
	if len(byHand) > 0 {
		text := "the API account and the Ceph user are kept, because the Debian package quorate uses them"
		return []engine.Change{{Path: "account", Action: engine.Noop, Text: text}}, nil
	}

	m := o.Want().Monitoring
	account, err := planAccountRemoval(o)
	if err != nil {
		account = postponedRemoval("", "user/"+m.User, "the user "+m.User, err)
	}
	cephUser, err := planCephUserRemoval(o)
	if err != nil {
		cephUser = postponedRemoval("", "cephx/"+m.Cephx.Name, "the Ceph user "+m.Cephx.Name, err)
	}
	return append(account, cephUser...), nil
}

// installedByHand returns a list with the node if the Debian package quorate was installed there by hand, and not by `quorate setup`.
// Otherwise the list is empty, also for an offline node. Such an exporter uses the same API account and Ceph user, so they must stay.
func installedByHand(o *op.Op, node string) ([]string, error) {
	packaged, err := o.HasPackage(node, exporterUnit)
	if o.IsOff(node, err) {
		return nil, nil
	}
	if err != nil || !packaged {
		return nil, err
	}
	own, err := o.Existing(node, packagePath)
	if err != nil || len(own) > 0 {
		return nil, err
	}
	return []string{node}, nil
}

// planAccountRemoval is planTokenRemoval, and also removes the token's files on this machine.
func planAccountRemoval(o *op.Op) ([]engine.Change, error) {
	changes, err := planTokenRemoval(o)
	if err != nil {
		return nil, err
	}

	for _, path := range []string{o.TokenFile(), pendingTokenPath(o.Env)} {
		text, err := o.LocalFile(path)
		if err != nil {
			return nil, err
		}
		if text != "" {
			changes = append(changes, o.Remove("", "secret"+path, path, func(o *op.Op) error { return o.Files.Remove(path) }))
		}
	}
	return changes, nil
}

// planTokenRemoval plans to remove the exporter's API token and its API user, each only if quorate has created it. The API user also
// stays if it has another token. Proxmox VE removes their ACL entries with them.
func planTokenRemoval(o *op.Op) ([]engine.Change, error) {
	members, err := o.Cluster()
	if err != nil {
		return nil, err
	}
	if !members.Serves() {
		return nil, nodes.ErrNoQuorum
	}
	user, err := readAccount(o)
	if err != nil {
		return nil, err
	}
	m := o.Want().Monitoring

	var changes []engine.Change
	remainingTokens := len(user.Tokens)
	if t := tokenOf(user, m.Token.ID); t != nil && string(t.Comment) == tokenComment {
		remainingTokens--
		changes = append(changes, o.Remove("", "token/"+tokenID(o.Env), "the API token "+tokenID(o.Env), func(o *op.Op) error {
			return o.Send("", "DELETE", tokenPath(o.Env), nil)
		}))
	}
	if string(user.Comment) == userComment && remainingTokens == 0 {
		changes = append(changes, o.Remove("", "user/"+m.User, "the user "+m.User, func(o *op.Op) error {
			return o.Send("", "DELETE", "/access/users/"+url.PathEscape(m.User), nil)
		}))
	}
	return changes, nil
}

// nodeWithCephConf returns the first node that has ceph.conf, or "" if no online node has it.
func nodeWithCephConf(o *op.Op) (string, error) {
	var errs []error
	for _, n := range o.Names() {
		found, err := o.Existing(n, nodes.CephConfigFile)
		if len(found) > 0 {
			return n, nil
		}
		if !o.IsOff(n, err) {
			errs = append(errs, err)
		}
	}
	return "", errors.Join(errs...)
}

// planCephUserRemoval plans to remove the exporter's Ceph user. The Ceph user stays unless it has exactly the rights that quorate gives.
func planCephUserRemoval(o *op.Op) ([]engine.Change, error) {
	node, err := nodeWithCephConf(o)
	if err != nil || node == "" {
		return nil, err
	}
	keyring, err := cephKeyringAt(o, node)
	if err != nil || keyring == "" {
		return nil, err
	}

	name := o.Want().Monitoring.Cephx.Name
	if !hasOnlyExporterCaps(keyring, name) {
		text := "the Ceph user " + name + " is kept, because its rights are not those that `quorate setup` gives"
		return []engine.Change{{Path: "cephx/" + name, Action: engine.Noop, Text: text}}, nil
	}
	return []engine.Change{o.Remove("", "cephx/"+name, "the Ceph user "+name, func(o *op.Op) error {
		return o.Run(node, nodes.Change("ceph", "auth", "rm", name))
	})}, nil
}
