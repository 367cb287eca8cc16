package server

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/ui/progress"
)

// operations are the long operations, as the top of the page shows them.
type operations struct {
	All    []progress.Operation
	Unread string // why they are unknown
}

// readOperations returns nothing on a machine that is no node.
func (h home) readOperations(ctx context.Context) operations {
	if h.cfg.Operations == nil {
		return operations{}
	}
	records, err := h.cfg.Operations(ctx)
	o := operations{All: progress.Show(records, time.Now())}
	if err != nil {
		o.Unread = err.Error()
	}
	return o
}
