package status

import (
	"context"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/operation"
)

// PlanShutdown returns the plan of a shutdown, with the critical problems of the cluster added to its warnings. It changes nothing.
func PlanShutdown(ctx context.Context, c *operation.Cluster, d shutdown.Shutdown) (*shutdown.ShutdownReport, error) {
	plan, err := shutdown.Plan(ctx, c, d)
	if err != nil || d.Within > 0 { // a time limit means battery power, so there is no time to read the whole status
		return plan, err
	}

	plan.Warnings = append(plan.Warnings, CriticalProblems(ctx, c, shutdown.ShownProblems(plan)...)...)
	return plan, nil
}
