package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// An Attached runs an operation in the process of the command instead of in a unit. The operation ends with that process.
type Attached struct {
	Host    string      // the name of this machine
	Cluster nodes.Shell // runs commands on any node, to read and write /etc/pve
	Redact  *ui.Redactor
	OnEvent func(ui.Event)
}

// Run runs the operation, and keeps its record up to date so that `quorate status` shows it.
func (a Attached) Run(ctx context.Context, r Request, work Work) Result {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	p := newPublisher(a.Cluster, r, a.Host, "", a.Redact, cancel)
	endPublishing := p.start(ctx)
	job := operation.Job{
		ID:       r.ID,
		Announce: func(ctx context.Context) error { return p.announce(ctx, false) },
		Waiting:  p.waiting,
	}

	report, err := work(ctx, job, func(e ui.Event) {
		p.observe(e)
		a.OnEvent(e)
	})
	err = explainTimeout(ctx, err)
	endPublishing()

	after, cancelAfter := context.WithTimeout(context.WithoutCancel(ctx), finishLimit)
	defer cancelAfter()
	result := resultOf(report, err, a.Redact)
	p.finish(after, result, !errors.Is(context.Cause(ctx), ErrHangup))
	return result
}

// ErrHangup is the cause of a context that has ended because the terminal was closed. In that case nobody has seen the result of the
// operation, so `quorate status` keeps showing it.
var ErrHangup = fmt.Errorf("the terminal was closed: %w", context.Canceled)
