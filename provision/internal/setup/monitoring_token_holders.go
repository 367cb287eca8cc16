package setup

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
)

// tokenHolders lists the nodes of the cluster file whose exporter uses the token. It returns an error if a node does not answer.
func tokenHolders(o *op.Op) ([]string, error) {
	return nodesWith(o, exporterTokenPath, func(text string) bool { return strings.Contains(text, tokenID(o.Env)+"=") })
}

// tokenObstacle returns why this run must not replace the token, and what to do. It returns "" if all exporters would get the new secret.
func tokenObstacle(o *op.Op) (string, error) {
	const reason = "all nodes need the new secret: "
	unlisted, err := unlistedMember(o)
	if err != nil {
		return "", err
	}
	if unlisted != "" {
		return reason + "run `quorate setup`, or `quorate provision apply` with a cluster file that has " + unlisted, nil
	}

	holders, err := tokenHolders(o)
	if err != nil || len(holders) == 0 {
		return "", err
	}
	switch {
	case !o.Want().Monitoring.Exporter.Install:
		return reason + "add exporter: {install: true} to spec.monitoring, because the token is in use on " + strings.Join(holders, ", "), nil
	case o.SomeNodes:
		return reason + "run the command without --nodes", nil
	case !o.RunsStep("exporter"):
		return reason + "use --target monitoring,exporter", nil
	}
	return "", nil
}

// unlistedMember returns a member of the cluster that is not in the cluster file, or "".
func unlistedMember(o *op.Op) (string, error) {
	members, err := o.Cluster()
	if err != nil {
		return "", err
	}
	for _, n := range members.Nodes {
		if !slices.Contains(o.Names(), n.Name) {
			return n.Name, nil
		}
	}
	return "", nil
}

// distributeToken writes the saved token to the nodes. An exporter reads the file for each request, so it needs no restart.
//
// This cannot wait for the step "exporter". Other steps run before it, and it stops at the first node that fails. Until then, the API would
// refuse all remaining exporters.
func distributeToken(o *op.Op, holders []string) error {
	token, err := o.Files.Read(o.TokenFile())
	if err != nil {
		return err
	}

	var errs []error
	for _, node := range holders {
		err := o.Run(node, nodes.WriteFile(exporterTokenPath, "0600", token))
		errs = append(errs, op.Advise(err, node, "run the command again: the exporter of this node does not have the new API token yet"))
	}
	return errors.Join(errs...)
}
