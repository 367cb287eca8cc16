package collector

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
)

func newTasksCollector(t *testing.T, counts watch.TaskCounts, err error) Collector {
	t.Helper()
	return built(t, TasksSpec(), Sources{Tasks: func(context.Context) (watch.TaskCounts, error) { return counts, err }})
}

const tasksExample = `
pve_task_failed_total{type="qmstart"} 0
pve_task_failed_total{type="vzdump"} 1
pve_task_total{type="qmstart"} 9
pve_task_total{type="vzdump"} 4
pve_vm_migrate_downtime_seconds_count 1
pve_vm_migrate_downtime_seconds_sum 0.033
pve_vm_migrate_duration_seconds_count 2
pve_vm_migrate_duration_seconds_sum 55
pve_vm_migrate_failed_total{node="pve1"} 1
pve_vm_migrate_total{node="pve1"} 3
quorate_guest_migration_failed_target_info{id="qemu/100",node="pve1",target="pve2"} 1
quorate_guest_migration_failed_timestamp_seconds{id="qemu/100",node="pve1"} 1000
`

func TestTasksExposition(t *testing.T) {
	counts := watch.TaskCounts{
		Node: "pve1", Migrations: 3, MigrationsFail: 1, NotMoved: map[string]time.Time{"qemu/100": time.Unix(1000, 0)},
		NotMovedTo:       map[string]string{"qemu/100": "pve2"},
		FailedMigrations: map[string]time.Time{"qemu/100@990": time.Unix(1000, 0)},
		Total:            map[string]uint64{"vzdump": 4, "qmstart": 9}, Failed: map[string]uint64{"vzdump": 1, "qmstart": 0},
		Durations: []time.Duration{25 * time.Second, 30 * time.Second}, Downtimes: []time.Duration{33 * time.Millisecond},
	}
	const failedMigration = `quorate_migration_failed_timestamp_seconds{node="pve1",task="qemu/100@990"} 1000`
	want := strings.Split(strings.TrimSpace(tasksExample), "\n")
	got := haLines(t, scraped{t: t, collect: newTasksCollector(t, counts, nil)})
	if d := cmp.Diff(append(want,
		`quorate_guest_tasks_running{kind="backup",node="pve1"} 0`, `quorate_guest_tasks_running{kind="other",node="pve1"} 0`,
		failedMigration), got); d != "" {
		t.Error(d)
	}
	broken := errors.New("no such file")
	got = haLines(t, scraped{t: t, collect: newTasksCollector(t, counts, broken), wantErr: broken})
	if d := cmp.Diff(append(want, failedMigration), got); d != "" {
		t.Errorf("when the list cannot be read: %s", d)
	}
}

func TestMigrationCountersAreZeroFromTheFirstScrape(t *testing.T) {
	counts, _ := watch.NewTaskWatch("pve1", watch.TaskFiles{Root: fstest.MapFS{}}, time.Now, source.NewStats("tasks", nil), nil).Tasks(t.Context())
	got := haLines(t, scraped{t: t, collect: newTasksCollector(t, counts, nil)})
	text := "\n" + strings.Join(got, "\n") + "\n"
	for _, want := range []string{
		`pve_vm_migrate_total{node="pve1"} 0`, `pve_vm_migrate_failed_total{node="pve1"} 0`,
		`pve_task_failed_total{type="vzdump"} 0`, `pve_task_total{type="replication"} 0`, `pve_vm_migrate_duration_seconds_count 0`,
	} {
		if !strings.Contains(text, "\n"+want+"\n") {
			t.Errorf("%s is missing in %s", want, text)
		}
	}
}
