package status

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// readMigrations reads the progress of the current migrations from their task logs. It sends all requests to r.SourceNode, because that
// node is known to answer.
func readMigrations(ctx context.Context, c *operation.Cluster, r *Report, tasks []pve.Task) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	tasks = slices.DeleteFunc(migration.Current(tasks, r.At), pve.Task.Failed) // failed ones are in Report.Failed
	follower := migration.Follower{API: func(string) pve.API { return c.Nodes.API(r.SourceNode) }, Now: c.Clock.Now}
	r.Migrations = follower.Read(ctx, tasks, r.state)
	r.state.Migrations = r.Migrations
}

func (r *Report) migrationSection() (s verdict.Section) {
	if len(r.Migrations) == 0 {
		return s
	}
	ended := 0
	for _, p := range r.Migrations {
		if p.Ended() {
			ended++
		}
		for _, line := range p.Lines() {
			s.Lines = append(s.Lines, verdict.Line{Name: line})
		}
	}
	s.Title = "Migrations"
	s.Text = fmt.Sprintf("%d not finished", len(r.Migrations)-ended)
	if ended == len(r.Migrations) {
		s.Text = "just finished"
	}
	return s
}
