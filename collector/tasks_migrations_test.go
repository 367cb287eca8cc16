package collector

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

func TestAMigrationTaskRunsOnlyWhileTheTasksAreRead(t *testing.T) {
	counts := watch.TaskCounts{Node: "pve1", RecentMigrations: []watch.Migration{
		{
			Task: "a", Guest: pve.IDOfVM(100), Target: "pve2", Result: watch.MigrationCompleted,
			Start: time.Unix(900, 0), End: time.Unix(960, 0), Downtime: pve.Float{V: 20, Known: true},
		},
		{Task: "b", Guest: pve.IDOfVM(101), Target: "pve3", Result: watch.MigrationRunning, Start: time.Unix(990, 0)},
	}}
	const completed = `{id="qemu/100",node="pve1",result="completed",target="pve2",task="a",vmid="100"}`
	all := []string{
		`quorate_migration_downtime_seconds` + completed + ` 20`,
		`quorate_migration_duration_seconds` + completed + ` 60`,
		`quorate_migration_start_timestamp_seconds` + completed + ` 900`,
		`quorate_migration_start_timestamp_seconds{id="qemu/101",node="pve1",result="running",target="pve3",task="b",vmid="101"} 990`,
	}

	for err, want := range map[error][]string{nil: all, errors.New("no such file"): all[:3]} {
		var got []string
		for _, line := range haLines(t, scraped{t: t, collect: newTasksCollector(t, counts, err), wantErr: err}) {
			if strings.HasPrefix(line, "quorate_migration_") {
				got = append(got, line)
			}
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("with the error %v: %s", err, d)
		}
	}
}
