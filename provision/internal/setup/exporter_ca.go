package setup

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// The CA of the exporters is replaced in two runs, so that the user can update other clients between them. --rotate-ca creates the new CA,
// and all nodes trust both. --drop-old-ca replaces the certificates of the nodes, and then ends the trust in the old CA.
//
// The commands on the nodes are ordered so that the pagers can scrape all exporters at every point in between. A change of the trusted CAs
// needs no restart, because Prometheus and the exporter read their CA file again for each request.

// caPath identifies the CA in a plan. It is not the path of a file.
const caPath = "secure/ca"

// certificateOwner returns the name and the address of a node for its certificate.
func certificateOwner(e *op.Env, node string) secure.Node {
	n, _ := e.Spec.Node(node)
	return secure.Node{Name: node, Addr: n.Management}
}

func certificateOwners(e *op.Env) (all []secure.Node) {
	for _, node := range e.Names() {
		all = append(all, certificateOwner(e, node))
	}
	return all
}

// planCA plans the replacement of the CA.
//
// The changes of the replacement leave the field Node empty, because each stage must reach all nodes before the next stage begins. If they
// had a Node, the engine would make all changes of one node before it begins with the next node.
func planCA(o *op.Op, s securityState) ([]engine.Change, error) {
	if o.RotateCA || o.DropOldCA {
		c := engine.Change{Path: caPath, Text: "replace the CA of the exporters"}
		if s.secrets.CA == "" {
			return []engine.Change{op.Forbidden(c, "the cluster has none; `quorate setup --secure` creates one")}, nil
		}
		if o.SomeNodes {
			return []engine.Change{op.Forbidden(c, "all nodes need the new one: run the command without --nodes")}, nil
		}
	}
	if s.secrets.CA == "" {
		return nil, nil
	}

	isRotating := s.secrets.OldCAs != ""
	// An unfinished rotation starts again only if its new CA does not cover all nodes.
	needsNewCA := !isRotating || len(uncoveredNodes(o.Env, s.secrets)) > 0
	if o.RotateCA && needsNewCA {
		create := engine.Change{
			Path: caPath, From: "old", To: "old and new", Action: engine.Update, Do: o.Do(createNextCA),
			Text: "create a new CA for the names and addresses of " + strings.Join(o.Names(), ", ") + ", and let all nodes trust both CAs",
		}
		return []engine.Change{create, unfinishedRotation()}, nil
	}

	changes, err := planTrust(o, s.secrets)
	if err != nil || !isRotating {
		return changes, err
	}
	if !o.DropOldCA {
		return append(changes, unfinishedRotation()), nil
	}
	return append(changes, engine.Change{
		Path: caPath, From: "old and new", To: "new", Action: engine.Update, Risk: engine.Low, Do: o.Do(dropOldCAs),
		Text: "give each exporter a certificate from the new CA, restart it, and then remove the old CA from all nodes",
		Note: "your own Prometheus and Grafana must have the new " + secure.CAFile + " by now",
	}), nil
}

// uncoveredNodes returns the nodes whose name or address is outside the name constraints of the CA.
func uncoveredNodes(e *op.Env, s secure.Secrets) (uncovered []string) {
	for _, n := range certificateOwners(e) {
		if !s.Covers(n) {
			uncovered = append(uncovered, n.String())
		}
	}
	return uncovered
}

// uncoveredNodesNote returns a note if browsers refuse the certificate of a node. A new CA is optional, so the note is shown only in a plan
// that changes nodes anyway.
func uncoveredNodesNote(e *op.Env, s securityState, nodesChange bool) []engine.Change {
	if !nodesChange || e.RotateCA || s.secrets.CA == "" {
		return nil
	}
	uncovered := uncoveredNodes(e, s.secrets)
	if len(uncovered) == 0 {
		return nil
	}
	return []engine.Change{{
		Path: caPath + "/names", Action: engine.Noop,
		Text: "browsers warn of the certificate of " + strings.Join(uncovered, ", ") + ": the CA is limited to the earlier names and addresses",
		Note: "Prometheus needs no new CA. For browsers, `quorate setup --rotate-ca` creates one; see docs/guides/tls.md",
	}}
}

// unfinishedRotation returns the note that the user still has to run --drop-old-ca.
func unfinishedRotation() engine.Change {
	return engine.Change{
		Path: caPath + "/old", Action: engine.Noop,
		Text: "the old CA of the exporters stays trusted until you run `quorate setup --drop-old-ca`",
		Note: "before that, copy the new " + secure.CAFile + " to your browsers, your own Prometheus and Grafana; " +
			"they need it at once for a node that joins meanwhile",
	}
}

// unlimitedCANote returns a warning if the CA has no name constraints. Earlier releases of quorate created such CAs. The warning is shown
// only in a plan that changes nodes anyway, such as that of an upgrade.
func unlimitedCANote(e *op.Env, s securityState, nodesChange bool) []engine.Change {
	if !nodesChange || e.RotateCA || !s.secrets.SignsAnyName() {
		return nil
	}
	return []engine.Change{{
		Path: caPath, Action: engine.Noop,
		Text: "the CA of the exporters can sign any name: with its key from a node or a backup, an attacker can pose as any web site " +
			"to a browser that has imported " + secure.CAFile,
		Note: "replace it with `quorate setup --rotate-ca`, and remove it from your browsers; see docs/guides/tls.md",
	}}
}

// A trustFile is a file on a node with the CA certificates that its exporter or its pager trusts.
type trustFile struct{ node, path string }

// outdatedTrust lists the CA files on the nodes that a replacement of the CA has not updated yet. It skips a file that stems from entirely
// different secrets. That node needs a new login too, so the changes for its exporter and its pager write both the CAs and the login.
func outdatedTrust(o *op.Op, s secure.Secrets) ([]trustFile, error) {
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) (files []trustFile, err error) {
		for _, path := range []string{secure.CAFile, install.CAFile} {
			text, err := o.ReadFile(node, path)
			if err != nil {
				return nil, err
			}
			// During a replacement, every file counts. Otherwise only one that has the current CA, for example next to a CA that was
			// dropped since.
			isFromTheseSecrets := s.OldCAs != "" || strings.Contains(text, s.CA)
			if text != "" && text != s.Trusted() && isFromTheseSecrets {
				files = append(files, trustFile{node, path})
			}
		}
		return files, nil
	})
}

// planTrust plans to update the outdated CA files on the nodes. Such files are left if a run was interrupted after it had stored new
// secrets in /etc/pve.
func planTrust(o *op.Op, s secure.Secrets) ([]engine.Change, error) {
	if o.SomeNodes {
		return nil, nil
	}
	files, err := outdatedTrust(o, s)
	if err != nil || len(files) == 0 {
		return nil, err
	}
	return []engine.Change{{
		Path: caPath + "/trust", From: "another", To: "current", Action: engine.Update,
		Text: "update the CAs that the exporters and the pagers trust",
		Do:   o.Do(func(o *op.Op) error { return writeTrust(o, s) }),
	}}, nil
}

func writeTrust(o *op.Op, s secure.Secrets) error {
	files, err := outdatedTrust(o, s)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := replaceFiles(o, f.node, secure.File{Path: f.path, Mode: "0644", Data: []byte(s.Trusted())}); err != nil {
			return err
		}
	}
	return nil
}

// replaceFiles writes files that a running service reads. Each is written under another name and then renamed, so that the service never
// reads a half-written file.
func replaceFiles(o *op.Op, node string, files ...secure.File) error {
	var commands []nodes.Command
	for _, f := range files {
		commands = append(commands, nodes.WriteFile(f.Path+".new", f.Mode, f.Data), nodes.Change("mv", "-f", f.Path+".new", f.Path))
	}
	return o.Run(node, commands...)
}

// storedSecrets reads the secrets from /etc/pve for a change that is about to replace them. Missing secrets are an error.
func storedSecrets(o *op.Op) (secure.Secrets, error) {
	s, err := readSecurity(o)
	if err == nil && s.secrets.CA == "" {
		err = op.Advise(errors.New(secure.SecretsFile+" is missing"), "", "run `quorate setup`, which makes new secrets")
	}
	return s.secrets, err
}

// saveCAs stores the secrets in /etc/pve, and then updates the CA files on the nodes.
func saveCAs(o *op.Op, s secure.Secrets) error {
	if err := o.WriteClusterFile(secure.SecretsFile, s.Text()); err != nil {
		return err
	}
	return writeTrust(o, s)
}

// createNextCA is the first stage of a replacement: it creates a new CA, and lets all nodes trust the old and the new one.
func createNextCA(o *op.Op) error {
	s, err := storedSecrets(o)
	if err != nil {
		return err
	}
	if s, err = s.WithNewCA(o.Name(), certificateOwners(o.Env), o.Clock.Now()); err != nil {
		return err
	}
	o.Redact.Add(s.CAKey)
	return saveCAs(o, s)
}

// dropOldCAs is the second stage of a replacement: each node gets a certificate from the new CA, and then the old CAs are removed.
func dropOldCAs(o *op.Op) error {
	s, err := storedSecrets(o)
	if err != nil {
		return err
	}
	for _, node := range o.Names() {
		if err := o.Interrupted(); err != nil {
			return err
		}
		if err := renewCertificate(o, node, s); err != nil {
			return err
		}
	}
	s.OldCAs = ""
	return saveCAs(o, s)
}

// renewCertificate writes a new certificate to a node. A running exporter is restarted, because it would otherwise use its old certificate
// for up to 30 seconds.
func renewCertificate(o *op.Op, node string, s secure.Secrets) error {
	pair, err := s.KeyPair(certificateOwner(o.Env, node), o.Clock.Now())
	if err != nil {
		return err
	}
	if err := replaceFiles(o, node, pair); err != nil {
		return err
	}
	active, err := o.IsActive(node, exporterUnit)
	if err != nil || !active {
		return err
	}
	return o.Run(node, nodes.Change("systemctl", "restart", exporterUnit))
}
