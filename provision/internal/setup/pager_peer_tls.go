package setup

import (
	"slices"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// peerSecretWithOwnTLS returns the secret for TLS between the Alertmanagers if an exporter has the user's own certificate, and otherwise
// "". It is the checksum of corosync's authkey. The pagers' password would not do: they send it to exporters that they cannot verify.
func peerSecretWithOwnTLS(o *op.Op, all []install.Node) (string, error) {
	i := slices.IndexFunc(all, func(n install.Node) bool { return n.TLS })
	if i < 0 {
		return "", nil
	}
	sums, err := o.Sums(all[i].Name, secure.AuthkeyPath)
	o.Redact.Add(sums[secure.AuthkeyPath])
	return sums[secure.AuthkeyPath], err
}

// postponePeerTLS keeps the Alertmanagers without TLS if none of them has it yet, and this run leaves one out. An Alertmanager with TLS
// cannot exchange silences with one that lacks it. The result is a note for the plan, or nil.
func postponePeerTLS(o *op.Op, c *install.Config) ([]engine.Change, error) {
	if c.PeerSecret == "" {
		return nil, nil
	}

	leftOut := ""
	for _, n := range c.Pagers {
		unit, err := o.ReadFile(n.Name, pager.AlertmanagerUnitFile)
		if err != nil {
			return nil, err
		}
		hasPeers, usesTLS := install.InstalledPeering(unit)
		if usesTLS {
			return nil, nil
		}
		if hasPeers && !changesPager(o, n.Name) {
			leftOut = n.Name
		}
	}
	if leftOut == "" {
		return nil, nil
	}

	c.PeerSecret = ""
	return []engine.Change{{
		Path: "pagers/tls", Action: engine.Noop,
		Text: "the Alertmanagers use no TLS among themselves yet, because this run leaves out the pager on " + leftOut,
		Note: "`quorate setup` without --nodes changes all pagers together",
	}}, nil
}

// changesPager reports whether this run includes the pager of a node.
func changesPager(o *op.Op, node string) bool {
	isSelected := len(o.SelectedNodes) == 0 || slices.Contains(o.SelectedNodes, node)
	return isSelected && slices.Contains(o.Want().Monitoring.Pager.Nodes, node)
}
