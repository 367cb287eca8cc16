package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// An Operation is a long operation that can run as a systemd unit on a node. Its options O are sent to that node as JSON and are
// stored there, so they must contain no secrets and no functions.
type Operation[O any] struct {
	Kind   progress.Kind
	Name   string // identifies the operation in a Request; never change it, because a stored request of an earlier release can use it
	AtBoot bool   // the operation continues after a boot of the node that runs it
	Do     func(context.Context, *operation.Cluster, O) (Report, error)
}

// An AnyOperation is an Operation with any type of options, so that a unit can look it up in a list.
type AnyOperation interface {
	hasName(name string) bool
	doJSON(context.Context, *operation.Cluster, json.RawMessage) (Report, error)
}

func (o Operation[O]) hasName(name string) bool { return o.Name == name }

// doJSON decodes the options of a request, and runs the operation with them.
func (o Operation[O]) doJSON(ctx context.Context, c *operation.Cluster, text json.RawMessage) (Report, error) {
	var options O
	if err := json.Unmarshal(text, &options); err != nil {
		return nil, fmt.Errorf("options of %s: %w", o.Name, err)
	}
	return o.Do(ctx, c, options)
}

// ReportOf converts the results of a function such as rolling.Run, which returns a pointer to its own type of report. It turns a nil
// pointer into a nil Report. A plain conversion would give an interface that holds a nil pointer, and so is not nil.
func ReportOf[R interface {
	comparable
	Report
}](report R, err error) (Report, error) {
	var none R
	if report == none {
		return nil, err
	}
	return report, err
}

// A Call is what the user has asked of an Operation on the command line.
type Call[O any] struct {
	Command string // the command line that messages show, without "quorate"
	Options O
	// Prepare returns the values to use instead of Command and Options. It is for values that depend on the cluster, such as the VMIDs for
	// the names of guests. It may be nil.
	Prepare func(context.Context, *operation.Cluster) (command string, options O, err error)
	// Confirm shows the plan and asks the user. It can restrict the options to that plan. It may be nil.
	Confirm  func(context.Context, *operation.Cluster, *O) error
	Attached bool   // run the operation in this process, not as a unit
	Avoid    string // a node that runs the unit only if no other node can
}

// Run asks for the confirmation, starts the operation, and passes on its events until it ends. The error is only for a failure
// before the start; the Result has an error of the operation itself.
func (o Operation[O]) Run(ctx context.Context, c Client, call Call[O]) (Result, error) {
	command, options := call.Command, call.Options
	var err error
	if call.Prepare != nil {
		if command, options, err = call.Prepare(c.Interruptible, c.Cluster); err != nil {
			return Result{}, err
		}
	}

	request := Request{
		ID:        NewID(time.Now()),
		Kind:      o.Kind,
		Name:      o.Name,
		Command:   command,
		Nodes:     c.Cluster.Names,
		Transport: c.Transport,
		Who:       Caller(),
		Wait:      c.Cluster.Wait,
		AtBoot:    o.AtBoot,

		AlertsFile: c.Cluster.AlertsFile,
	}
	var host Host
	if !call.Attached {
		host = c.ChooseHost(call.Avoid)
	}

	if call.Confirm != nil {
		// The plan depends on which node runs the operation. So make it as if this process ran on the chosen host.
		planned := *c.Cluster
		planned.OwnNode = cmp.Or(host.Node, planned.OwnNode)
		planned.Job.AtBoot = o.AtBoot && host.Node != ""
		if err := call.Confirm(c.Interruptible, &planned, &options); err != nil {
			return Result{}, err
		}
	}

	if request.Options, err = json.Marshal(options); err != nil {
		return Result{}, err
	}

	if result, ran := c.RunUnit(ctx, host, request, c.Cluster.OnEvent); ran {
		return result, nil
	}

	work := func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error) {
		cluster := *c.Cluster
		cluster.Job = job
		cluster.OnEvent = onEvent
		return o.Do(ctx, &cluster, options)
	}
	return c.RunAttached(request, work), nil
}
