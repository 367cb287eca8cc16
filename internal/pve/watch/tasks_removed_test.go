package watch

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/pve"
)

func TestAGuestThatAnotherNodeHasDestroyedIsForgotten(t *testing.T) {
	const log = "INFO: starting new backup job: vzdump --storage nas\nINFO: Starting Backup of VM 100 (qemu)\nINFO: Finished Backup of VM 100 (00:00:01)\n"
	backup := upid(1, 100, "vzdump", "")
	later := indexLine(upid(2, 200, "qmstart", "100"), 201, "OK") + indexLine(upid(3, 300, "qmigrate", "100"), 301, "OK") +
		indexLine(upid(4, 400, "qmigrate", "101"), 401, "OK") +
		indexLine(upid(5, 89999, "qmstop", "102"), 90000, "OK") // as new as the list of guests
	index := &fstest.MapFile{Data: []byte(indexLine(backup, 101, "OK") + later)}
	w := newTaskWatch(fstest.MapFS{
		"proc/uptime":                               {Data: []byte("90000.00 100.00\n")},
		"var/log/pve/tasks/index":                   index,
		"var/log/pve/tasks/active":                  {},
		ParseTasks(string(index.Data))[0].logFile(): {Data: []byte(log)},
	}, 90000)

	listed := map[int]pve.PlacedGuest{101: {ID: "qemu/101", Node: "pve2"}}
	check := func(listErr error, stopped string, starts, backups int) {
		t.Helper()
		w.listGuests(func() (map[int]pve.PlacedGuest, error) { return listed, listErr })
		c, err := w.Tasks(t.Context())
		if got := strings.Join(slices.Sorted(maps.Keys(c.Stopped)), " "); err != nil || got != stopped || len(c.LastStop) != len(c.Stopped) {
			t.Errorf("stopped: %s, want %s; error: %v", got, stopped, err)
		}
		if len(c.Started) != starts || len(c.Backups) != backups || len(c.Stored) != backups {
			t.Errorf("want %d starts and %d backups: %v, %v, %v", starts, backups, c.Started, c.Backups, c.Stored)
		}
	}
	check(errors.New("not mounted"), "qemu/100 qemu/101 qemu/102", 1, 1)
	check(nil, "qemu/101 qemu/102", 0, 1)

	listed[100] = pve.PlacedGuest{ID: "qemu/100"} // its configuration was away only for a while
	check(nil, "qemu/100 qemu/101 qemu/102", 1, 1)

	delete(listed, 100)
	index.Data = []byte(later)
	check(nil, "qemu/101 qemu/102", 0, 0)
}
