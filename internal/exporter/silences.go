package exporter

import (
	"context"
	"log/slog"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/silences"
)

// keepSilences starts the keeper of the status page's silences. stack is what `quorate connect` has set up, if anything.
func (p *Program) keepSilences(src *Sources, root *privsep.Client, stack alertpath.Stack, exporterID uint32, log *slog.Logger) *silences.Keeper {
	programs := p.pager(root)
	if p.hasOwnPrometheus() {
		programs.Alertmanager = stack.AlertmanagerURL
		programs.Password = func(context.Context) (string, error) { return stack.Password, nil }
	}

	k := silences.New(silences.Config{
		Programs:   programs,
		ExporterID: exporterID,
		IsPager:    !p.hasOwnPrometheus(),
		Interval:   silences.RuleInterval,
		Log:        log,
	})
	src.Loop(func(ctx context.Context) error { k.Run(ctx); return nil })
	return k
}
