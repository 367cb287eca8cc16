package drill

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// recordLimit is the time limit for one update of the stored drill results. It includes the time lost on a node that does not answer.
const recordLimit = time.Minute

// runAndRecord calls run, and stores the result of the drill in the cluster, where `quorate status` shows it. It first stores "unfinished".
// Otherwise, if this drill is killed or breaks the cluster, an older "passed" would remain the latest result.
func (d *drill) runAndRecord(ctx context.Context, run func() (*DrillReport, error)) (*DrillReport, error) {
	r := d.report
	store := func(result string) (before pve.Drills, err error) {
		entry := pve.DrillRun{At: d.c.Clock.Now().UTC().Truncate(time.Second), Result: result, What: r.What, Way: r.Way}
		if w := r.Writes; w != nil {
			entry.WhyNotMeasured = cmp.Or(w.NotMeasured, w.Error)
			entry.Writes = pve.WritesMeasured
			if entry.WhyNotMeasured != "" {
				entry.Writes = pve.WritesNotMeasured
			}
		}
		return d.changeRecords(ctx, func(all pve.Drills) pve.Drills { return all.With(r.Drill, entry) })
	}

	before, startErr := store(pve.DrillUnfinished)
	if startErr != nil {
		d.log.Warning("", "", "cannot store the start of the drill: "+startErr.Error(), nil)
	}

	report, err := run()
	if _, refused := errors.AsType[*operation.RefusedError](err); refused && startErr == nil {
		// A refused drill has changed nothing, so restore the earlier results.
		if _, err := d.changeRecords(ctx, func(pve.Drills) pve.Drills { return before }); err != nil {
			d.log.Warning("", "", "`quorate status` shows this drill as not finished: "+err.Error(), nil)
		}
	}
	if err != nil {
		return report, err
	}

	result := pve.DrillFailed
	if r.Passed() {
		result = pve.DrillPassed
	}
	if _, err := store(result); err != nil {
		r.Left = append(r.Left, "`quorate status` does not show this result, because it cannot be stored: "+err.Error())
	}
	return report, nil
}

// changeRecords applies change to the drill results that are stored in the cluster, and returns the results from before. The caller holds
// the cluster lock, so no other drill writes them meanwhile.
func (d *drill) changeRecords(ctx context.Context, change func(pve.Drills) pve.Drills) (pve.Drills, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordLimit)
	defer cancel()

	var except []string
	if d.report.Way != "" { // a node drill: do not use its node, which may be off
		except = []string{d.node}
	}
	m, err := d.c.Members(ctx, except...)
	if err != nil {
		return nil, err
	}

	text, err := nodes.ReadDrillsFile(ctx, d.c.Nodes.Shell(m.Node))
	if err != nil {
		return nil, err
	}
	before, err := pve.ParseDrills(text)
	if err != nil {
		before = pve.Drills{} // a damaged file is replaced
	}

	commands, err := nodes.WriteDrills(change(before))
	if err != nil {
		return nil, err
	}
	return before, d.c.Run(ctx, m.Node, commands...)
}
