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

// recordLimit is for one change of the records. A node that does not answer costs a part of it.
const recordLimit = time.Minute

// runAndRecord runs a drill, and stores its result in the cluster. The drill counts as unfinished from its start, so that an older
// pass is not the last result if the drill is killed, or breaks the cluster.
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
		if _, err := d.changeRecords(ctx, func(pve.Drills) pve.Drills { return before }); err != nil {
			d.log.Warning("", "", "`quorate status` shows this drill as not finished: "+err.Error(), nil)
		}
	}
	if err != nil {
		return report, err
	}

	result := pve.DrillFailed
	if r.OK() {
		result = pve.DrillPassed
	}
	if _, err := store(result); err != nil {
		r.Left = append(r.Left, "`quorate status` does not show this result, because it cannot be stored: "+err.Error())
	}
	return report, nil
}

// changeRecords returns the records from before the change. The cluster lock protects them.
func (d *drill) changeRecords(ctx context.Context, change func(pve.Drills) pve.Drills) (pve.Drills, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordLimit)
	defer cancel()

	var except []string
	if d.report.Way != "" { // the node may be off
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
