package shutdown

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
)

// asideInterfacesFile is the name that a shutdown gives to a pending network configuration. The boot ignores that file.
const asideInterfacesFile = nodes.PendingInterfacesFile + ".quorate"

// findPendingNetworks sets v.pendingNetworks to the nodes whose next boot would activate a network configuration that was never tried,
// and adds a warning for each. A configuration that the boot needs, because ports get new names then, stays.
func (v *shutdownRun) findPendingNetworks(ctx context.Context, r request) {
	ctx, cancel := context.WithTimeout(ctx, readLimit(r))
	defer cancel()

	type pendingNetwork struct {
		difference string
		stays      bool
	}
	names := v.answering()
	all, _ := parallel.Map(names, func(node string) (p pendingNetwork, _ error) {
		p.difference, _ = nodes.ReadPendingNetwork(ctx, v.Nodes.Shell(node)) // a failed read must not stop a shutdown
		if p.difference != "" {
			renames, err := nodes.BootRenamesPorts(ctx, v.Nodes.Shell(node))
			p.stays = renames || err != nil
		}
		return p, nil
	})

	v.pendingNetworks = nil
	for i, p := range all {
		switch {
		case p.difference == "":
		case p.stays:
			v.report.Warnings = append(v.report.Warnings, fmt.Sprintf(
				"%s has a pending network change, which its next boot activates without a test (%s); %s",
				names[i], p.difference, nodes.ResolvePendingNetwork))
		default:
			v.pendingNetworks = append(v.pendingNetworks, names[i])
			v.report.Warnings = append(v.report.Warnings, fmt.Sprintf(
				"%s has a pending network change (%s); the shutdown renames its file to %s, so that the next boot does not activate it",
				names[i], p.difference, asideInterfacesFile))
		}
	}
}

// setPendingNetworksAside renames the pending network configurations, so that the nodes boot with the network that works now.
func (v *shutdownRun) setPendingNetworksAside(ctx context.Context) {
	v.warn(parallel.Each(v.pendingNetworks, func(node string) error {
		rename := nodes.Change("mv", "-f", nodes.PendingInterfacesFile, asideInterfacesFile)
		if err := v.run(ctx, node, rename, nodes.Change("sync", asideInterfacesFile)); err != nil {
			return fmt.Errorf("the next boot of %s can still activate its pending network change: %w", node, err)
		}
		return nil
	}))
}
