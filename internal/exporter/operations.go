package exporter

import (
	"context"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// operationsHandler returns the handler that reads the progress of long operations, such as a rolling update, from /etc/pve. On a machine
// that is not a node, the handler returns an empty list. It is needed there too, because the status page sends the request on any machine.
func (f *PVEConfig) operationsHandler(m machine) privsep.Handler {
	if !m.Node {
		return privsep.Handler{Read: func(context.Context) (any, error) { return []progress.Record{}, nil }}
	}
	return handler("pmxcfs", pve.FromFiles(f.Etc, progress.ReadFiles))
}

// operationsFrom returns a function that gets the progress of long operations from the root process.
func operationsFrom(root *privsep.Client) func(context.Context) ([]progress.Record, error) {
	return func(ctx context.Context) ([]progress.Record, error) {
		return call[[]progress.Record](ctx, root, readOperations)
	}
}
