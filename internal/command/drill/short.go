package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// runShort causes a failure, and ends it soon after the first phase was seen.
func (d *drill) runShort(ctx context.Context, budget operation.Budget) (*DrillReport, error) {
	first := d.report.Phases[0].Name
	err := d.cause(ctx)
	if err != nil && !d.started() {
		return nil, err
	}
	if err == nil {
		err = d.until(ctx, effectLimit, func() bool {
			return d.seen(first) && d.observed.Sub(d.began) >= d.report.after(first).Duration()+effectTime
		})
	}
	if err == nil {
		d.log.Change(d.node, "end the failure with `"+d.undo[0].String()+"`")
		err = d.end(ctx, false)
	}
	if err == nil && d.seen(first) {
		err = d.until(ctx, recoveryTime, func() bool {
			missing := func(p Phase) bool { return p.Needed && p.After == nil }
			return !slices.ContainsFunc(d.report.Phases, missing) && (d.last.ceph == nil || d.last.ceph.StatusWithoutKeyTypes() == "HEALTH_OK")
		})
	}
	if err != nil {
		return nil, d.interrupted(ctx, err)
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

// interrupted ends the failure after an error.
func (d *drill) interrupted(ctx context.Context, err error) error {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	eerr := d.end(ctx, false)
	if eerr == nil {
		return operation.Unfinished(err, "the failure was ended", "check `quorate status`")
	}
	var commands []string
	for _, command := range d.undo {
		commands = append(commands, "`"+command.String()+"`")
	}
	return operation.Unfinished(err, "the failure is still active, because it cannot be ended: "+eerr.Error(),
		fmt.Sprintf("wait until a timer on %s ends it, within %s, or run on this node: %s",
			d.node, nodes.DrillTime, strings.Join(commands, ", ")))
}
