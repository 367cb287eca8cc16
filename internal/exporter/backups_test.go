package exporter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
)

func TestBackupRunsAreCopiedOnlyAfterAChange(t *testing.T) {
	index := &fstest.MapFile{}
	files := watch.TaskFiles{Root: fstest.MapFS{"var/log/pve/tasks/index": index}}
	tasks := watch.NewTaskWatch("pve1", files, time.Now, source.NewStats("tasks", nil), slog.New(slog.DiscardHandler))
	var failure error
	copies := 0
	c := &backupRunsCopy{
		readVersion: func(context.Context) (uint64, error) { return tasks.BackupRunsVersion(), nil },
		readRuns: func(ctx context.Context) (watch.BackupRuns, error) {
			copies++
			runs, err := tasks.BackupRuns(ctx)
			return runs, errors.Join(err, failure)
		},
	}
	for i, step := range []struct {
		newTask      bool
		failure      error
		runs, copies int
	}{
		{newTask: true, runs: 1, copies: 1},
		{runs: 1, copies: 1},
		{newTask: true, failure: context.DeadlineExceeded, runs: 0, copies: 2},
		{runs: 2, copies: 3},
		{runs: 2, copies: 3},
	} {
		if step.newTask {
			index.Data = fmt.Appendf(index.Data, "UPID:pve1:00000001:00000001:6000000%d:vzdump:100:root@pam: 6000001%[1]d job errors\n", i)
		}
		if _, err := tasks.Tasks(t.Context()); err != nil {
			t.Fatal(err)
		}
		failure = step.failure
		got, err := c.read(t.Context())
		if len(got.Runs) != step.runs || copies != step.copies || !errors.Is(err, failure) {
			t.Errorf("step %d: %d runs after %d copies, error %v; want %+v", i, len(got.Runs), copies, err, step)
		}
	}
}
