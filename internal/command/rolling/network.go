package rolling

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// pendingNetworkReasons returns a reason if the reboot of the node would activate a network configuration that was never tried.
func (v *nodeRun) pendingNetworkReasons(ctx context.Context) (operation.Reasons, error) {
	reboots := v.Reboot || v.update.willReboot(v.Node, v.Host, v.Resumed)
	if !reboots || v.isUnread() || slices.Contains(v.update.Accept, operation.AcceptPendingNetwork) {
		return nil, nil
	}

	difference, err := nodes.ReadPendingNetwork(ctx, v.c.Nodes.Shell(v.Node))
	if err != nil {
		return nil, fmt.Errorf("read the pending network changes of %s: %w", v.Node, err)
	}
	if difference == "" {
		return nil, nil
	}
	return operation.UnlessAccepted(nil, operation.AcceptPendingNetwork, operation.NetworkChangePending,
		"%s has a pending network change, which its reboot would activate without a test (%s); %s",
		v.Node, difference, nodes.ResolvePendingNetwork), nil
}
