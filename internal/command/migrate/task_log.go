package migrate

import (
	"context"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// readTaskLog adds what the log of the migration task contains to the report: the downtime, the amount of memory sent, and any warnings.
func (v *runningMove) readTaskLog(ctx context.Context) {
	r := v.report
	log, err := v.c.Tasks(moveLimit).Log(r.UPID, 5000).Read(ctx)
	if err != nil {
		r.Warnings = append(r.Warnings, "cannot read the task log: "+err.Error())
		return
	}

	result := migration.Parse(log)
	r.Downtime = (*operation.Seconds)(result.Downtime)
	r.Transferred = result.Sent

	if status, err := v.c.Tasks(moveLimit).Status(ctx, r.UPID); err == nil && status.Result() == pve.TaskWarned {
		r.Warnings = append(r.Warnings, "the task ended with "+status.Exit)
		for _, l := range log {
			if _, warning, ok := strings.Cut(l, "WARN: "); ok {
				r.Warnings = append(r.Warnings, warning)
			}
		}
	}
}
