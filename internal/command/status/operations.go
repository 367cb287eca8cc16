package status

import (
	"context"
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui/progress"
)

// An Operation is a long operation, such as a rolling update, and what it waits for.
type Operation = progress.Operation

// readOperations reads the records of long operations, such as a rolling update. Without quorum, an operation cannot update its record. The
// record then gets old, and the operation is not shown as running.
func readOperations(ctx context.Context, c *operation.Cluster, r *Report) {
	node := r.SourceNode
	if i := firstReadable(r.Answers, c.Name); node == "" && i >= 0 {
		node = r.Answers[i].Node
	}
	r.readOptional(ctx, "operations", func(ctx context.Context) error {
		records, now, err := runner.ReadRecords(ctx, c.Nodes.Shell(node))
		r.Operations = progress.Show(records, now.In(r.At.Location()))
		return err
	})
}

func (r *Report) writeOperations(w io.Writer) {
	for _, o := range r.Operations {
		fmt.Fprintf(w, "  > %s\n", plaintext.Line(o.Text))
		for _, line := range o.Details {
			fmt.Fprintf(w, "    %s\n", plaintext.Line(line))
		}
	}
}
