package statuspage

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/ui/progress"
)

// operations are the long-running commands, such as a rolling update, that the header of the status page shows.
type operations struct {
	All    []progress.Operation
	Unread string // error text if the operations could not be read
}

// readOperations reads the progress of the operations. The result is empty on a machine that is not a Proxmox VE node.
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
