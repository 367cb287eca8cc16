package drill

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// runShort runs an OSD or link drill. It causes the failure, keeps it for effectTime after the first phase was seen, ends it, and waits for
// the cluster to recover.
func (d *drill) runShort(ctx context.Context, budget operation.Budget) (*DrillReport, error) {
	first := d.report.Phases[0].Name
	err := d.cause(ctx)
	if err != nil && !d.hasStarted() {
		return nil, err
	}

	if err == nil {
		err = d.observeUntil(ctx, "the failure of "+d.report.What, effectLimit, func() (bool, []string) {
			if !d.hasSeen(first) {
				return false, []string{"not seen yet: " + d.report.Phases[0].Text}
			}
			// Both sides count from the failure. The wait is over effectTime after the first phase was seen.
			over := d.observedAt.Sub(d.failedAt) >= d.report.after(first).Duration()+effectTime
			return over, []string{fmt.Sprintf("its effects are observed for %s", effectTime)}
		})
	}

	if err == nil {
		d.log.Change(d.node, "end the failure with `"+d.undo[0].String()+"`")
		const stopTimer = false
		err = d.end(ctx, stopTimer)
	}
	if err == nil && d.hasSeen(first) {
		err = d.observeUntil(ctx, d.report.What+" to recover", recoveryTime, d.checkShortRecovery)
	}
	if err != nil {
		return nil, d.cleanUpAfterError(ctx, err)
	}

	d.finish()
	d.writer.finish(ctx, d.report)
	measured := map[string]*operation.Seconds{}
	for _, p := range d.report.Phases {
		measured[p.Name] = p.After
	}
	d.report.Over = d.report.exceeded(budget, measured)
	return d.report, ctx.Err()
}

// checkShortRecovery reports whether all needed phases were seen and Ceph reports no health problem. missing lists what is still awaited.
func (d *drill) checkShortRecovery() (done bool, missing []string) {
	for _, p := range d.report.Phases {
		if p.Needed && p.After == nil {
			missing = append(missing, "not seen yet: "+p.Text)
		}
	}
	if s := d.last.ceph; s != nil && s.BlockingStatus() != "HEALTH_OK" {
		missing = append(missing, fmt.Sprintf("Ceph is %s (%s)", s.Health.Status, strings.Join(s.Codes(), ", ")))
	}
	return missing == nil, missing
}

// cleanUpAfterError tries to end the failure, even if ctx has ended. It returns err together with the state in which the node is left, and
// the next step for the user.
func (d *drill) cleanUpAfterError(ctx context.Context, err error) error {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	const stopTimer = false
	endErr := d.end(ctx, stopTimer)
	if endErr == nil {
		return operation.Unfinished(err, "the failure was ended", "check `quorate status`")
	}

	var commands []string
	for _, command := range d.undo {
		commands = append(commands, "`"+command.String()+"`")
	}
	return operation.Unfinished(err, "the failure is still active, because it cannot be ended: "+endErr.Error(),
		fmt.Sprintf("wait until a timer on %s ends it, within %s, or run on this node: %s",
			d.node, nodes.DrillTime, strings.Join(commands, ", ")))
}
