package shutdown

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
)

// warnOfPendingNetworks adds a warning for each node whose next boot activates a network configuration that was never tried.
func (v *shutdownRun) warnOfPendingNetworks(ctx context.Context, r request) {
	ctx, cancel := context.WithTimeout(ctx, readLimit(r))
	defer cancel()

	names := v.answering()
	differences, _ := parallel.Map(names, func(node string) (string, error) {
		difference, _ := nodes.ReadPendingNetwork(ctx, v.Nodes.Shell(node)) // a failed read must not stop a shutdown
		return difference, nil
	})
	for i, difference := range differences {
		if difference != "" {
			v.report.Warnings = append(v.report.Warnings, fmt.Sprintf(
				"%s has a pending network change, which its next boot activates without a test (%s); %s",
				names[i], difference, nodes.ResolvePendingNetwork))
		}
	}
}
