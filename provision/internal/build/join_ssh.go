package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// joinBySSH joins the node n with `pvecm add` over SSH, which needs no password of root. address is the address of member.
func joinBySSH(o *op.Op, n spec.Node, member, address string) error {
	if err := exchangeKeys(o, n.Name, member, address); err != nil {
		return fmt.Errorf("allow root of %s to log in to %s: %w", n.Name, member, err)
	}
	o.Report.Progress(n.Name, "joining over SSH")
	out, err := o.Nodes.Shell(n.Name).Run(o.Ctx, nodes.JoinBySSH(address, nodeLinks(o.Env, n)))
	if err != nil {
		return err
	}
	if !strings.Contains(out.Stdout, "successfully added node") { // `pvecm add` exits with 0 even if the login failed
		return fmt.Errorf("`pvecm add` failed: %s", strings.TrimSpace(out.Stdout+"\n"+out.Stderr))
	}
	return nil
}

// exchangeKeys allows root of a new machine to log in to a member, and adds the host key of the member on the new machine.
func exchangeKeys(o *op.Op, name, member, address string) error {
	key, err := rootKey(o, name)
	if err != nil {
		return err
	}
	text, err := o.Output(member, nodes.ReadFile(nodes.HostKeyFile))
	if err != nil {
		return err
	}
	host := strings.Fields(text)
	if len(host) < 2 {
		return fmt.Errorf("%s: %s does not contain an SSH host key", member, nodes.HostKeyFile)
	}
	keyType, hostKey := host[0], host[1]

	if err := addLine(o, member, nodes.AuthorizedKeys, strings.TrimSpace(key)); err != nil {
		return err
	}
	return addLine(o, name, nodes.KnownHosts, address+" "+keyType+" "+hostKey)
}

// rootKey returns the public SSH key of root on a node. It creates the key if there is none.
func rootKey(o *op.Op, node string) (string, error) {
	key, err := o.ReadFile(node, nodes.RootKey)
	if err != nil || key != "" {
		return key, err
	}
	if err := o.Run(node, nodes.MakeRootKey()); err != nil {
		return "", err
	}
	return o.Output(node, nodes.ReadFile(nodes.RootKey))
}

// addLine appends a line to a file on a node, unless the file has this line already.
func addLine(o *op.Op, node, path, line string) error {
	text, err := o.ReadFile(node, path)
	if err != nil || slices.Contains(strings.Split(text, "\n"), line) {
		return err
	}
	if text != "" && !strings.HasSuffix(text, "\n") {
		line = "\n" + line
	}
	return o.Run(node, nodes.AppendFile(path, []byte(line+"\n")))
}
