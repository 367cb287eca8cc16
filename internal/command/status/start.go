package status

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
)

// readStart finds out whether the cluster starts after `quorate shutdown`, and adds that to the operations.
func readStart(ctx context.Context, c *operation.Cluster, r *Report) {
	start := progress.Start{Quorate: r.state.HasQuorum()}
	if start.Quorate && r.state.Shutdown.IsZero() {
		return
	}

	var answering []string
	for _, a := range r.Answers {
		switch {
		case isReadable(a, c.Name):
			answering = append(answering, a.Node)
		case !isReached(r.Answers, a.Node):
			start.Missing = append(start.Missing, a.Node)
		}
	}

	r.readOptional(ctx, "whether the cluster starts", func(ctx context.Context) (err error) {
		start.Node, err = shutdown.StartingNode(ctx, c.Nodes, answering)
		if start.Node != "" {
			r.Operations = progress.ShowStart(r.Operations, start)
		}
		return err
	})
}

// isReached reports whether any node sees this node as a member, which proves that it is on.
func isReached(answers []cluster.Answer, node string) bool {
	return slices.ContainsFunc(answers, func(a cluster.Answer) bool { return slices.Contains(a.Reaches, node) })
}

// checkNoStart returns an error if this node waits for the start of the cluster. Only Read can name the nodes to switch on.
func (n LocalNode) checkNoStart(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, localFileTimeout)
	defer cancel()

	if awaits, _ := shutdown.AwaitsStart(ctx, n.Shell); awaits { // after an error, the problems that the exporter has found still count
		return errors.New("the cluster starts after `quorate shutdown`")
	}
	return nil
}
