package exporter

import (
	"context"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// operationsHandler reads the records of long operations. The status page asks on each machine.
func (f *PVEConfig) operationsHandler(m machine) privsep.Handler {
	if !m.Node {
		return privsep.Handler{Read: func(context.Context) (any, error) { return []progress.Record{}, nil }}
	}
	return handler("pmxcfs", pve.FromFiles(f.Etc, progress.ReadFiles))
}

// operationsFrom returns what reads them from the root process.
func operationsFrom(root *privsep.Client) func(context.Context) ([]progress.Record, error) {
	return func(ctx context.Context) ([]progress.Record, error) {
		return call[[]progress.Record](ctx, root, readOperations)
	}
}
