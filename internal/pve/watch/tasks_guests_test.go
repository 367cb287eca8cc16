package watch

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
	"unsafe"

	"github.com/quorate/quorate/internal/pve"
)

func TestTheShutdownOfABackupIsNoStop(t *testing.T) {
	const (
		stopMode = "INFO: Starting Backup of VM 100 (qemu)\nINFO: status = running\nINFO: backup mode: stop\n"
		snapshot = "INFO: Starting Backup of VM 100 (qemu)\nINFO: status = running\nINFO: backup mode: snapshot\n"
		wasOff   = "INFO: Starting Backup of VM 100 (qemu)\nINFO: status = stopped\nINFO: backup mode: stop\n"
		other    = "INFO: Starting Backup of VM 1001 (qemu)\nINFO: status = running\nINFO: backup mode: stop\n"
	)
	type task struct {
		kind string
		at   int
	}
	// The backup runs from second 1000 to 2000.
	for _, c := range []struct {
		name    string
		log     string
		runs    bool
		tasks   []task
		stopped bool
	}{
		{name: "mode stop", log: other + stopMode, tasks: []task{{"qmshutdown", 1100}}},
		{name: "the backup still runs", log: stopMode, runs: true, tasks: []task{{"qmshutdown", 1100}}},
		{name: "a user restarts the VM first", log: stopMode, tasks: []task{{"qmshutdown", 1010}, {"qmstart", 1020}, {"qmshutdown", 1100}}},
		{name: "a user stops it during a snapshot", log: snapshot + other, tasks: []task{{"qmshutdown", 1100}}, stopped: true},
		{name: "a user stops it before its turn", log: wasOff, tasks: []task{{"qmshutdown", 1100}}, stopped: true},
		{name: "a user stops it after its turn", log: stopMode, tasks: []task{{"qmshutdown", 1100}, {"qmshutdown", 1500}}, stopped: true},
		{name: "a user stops it after the backup", log: stopMode, tasks: []task{{"qmshutdown", 1100}, {"qmshutdown", 2500}}, stopped: true},
		{name: "it is not in the backup", log: other, tasks: []task{{"qmshutdown", 1100}}, stopped: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			backup := upid(1, 1000, "vzdump", "")
			index := indexLine(upid(2, 100, "qmstart", "100"), 101, "OK")
			for i, task := range c.tasks {
				index += indexLine(upid(3+i, task.at, task.kind, "100"), task.at+5, "OK")
			}
			active := backup + " 0\n"
			if !c.runs {
				index += indexLine(backup, 2000, "OK")
				active = index // the newest tasks are in both lists
			}
			fsys := fstest.MapFS{
				"proc/uptime":              {Data: []byte("90000.00 100.00\n")},
				"var/log/pve/tasks/index":  {Data: []byte(index)},
				"var/log/pve/tasks/active": {Data: []byte(active)},
				"var/log/pve/tasks/" + strings.Split(backup, ":")[4][7:] + "/" + backup: {Data: []byte(c.log)},
			}
			w := newTaskWatch(fsys, 90000)
			for range 2 {
				counts, err := w.Tasks(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				started, stopped := counts.Started["qemu/100"], counts.Stopped["qemu/100"]
				if stopped.After(started) != c.stopped {
					t.Errorf("started %v, stopped %v: off on purpose should be %v", started, stopped, c.stopped)
				}
			}
		})
	}
}

func TestWhichGuestsAreOffOnPurposeAfterABoot(t *testing.T) {
	index := indexLine(upid(1, 100, "qmshutdown", "100"), 105, "OK") + // long before the shutdown of the node
		indexLine(upid(2, 8000, "qmshutdown", "101"), 8005, "OK") +
		indexLine(upid(3, 8000, "stopall", ""), 8010, "OK") +
		indexLine(upid(4, 9100, "qmrollback", "102"), 9105, "OK") +
		indexLine(upid(5, 9100, "vzrestore", "103"), 9105, "OK")
	var c TaskCounts
	c.Started = map[string]time.Time{}
	c.Stopped = map[string]time.Time{}
	c.LastStop = map[string]pve.GuestTask{}
	tasks := ParseTasks(index)
	new(TaskWatch).addGuests(&c, tasks, tasks[2].End.Add(10*time.Minute))
	if got, want := slices.Sorted(maps.Keys(c.Stopped)), []string{"lxc/103", "qemu/100", "qemu/102"}; !slices.Equal(got, want) {
		t.Errorf("stopped are %v, want %v", got, want)
	}
}

func TestTheOldCopyOfAMigratedGuestStaysStoppedAfterABoot(t *testing.T) {
	moved := indexLine(upid(1, 100, "qmstart", "100"), 105, "OK") + indexLine(upid(2, 8000, "qmigrate", "100"), 8050, "OK")
	refused := indexLine(upid(3, 9100, "qmstart", "100"), 9101, "VM is locked (migrate)")
	index := &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{"proc/uptime": {Data: []byte("1000.00 100.00\n")}, "var/log/pve/tasks/index": index}, 10000)

	for _, step := range []struct {
		name, index string
		stopped     bool
	}{
		{"the boot has tried to start it", moved + refused, true},
		{"the lists have rotated", refused, true},
		{"a person has unlocked and started it", refused + indexLine(upid(4, 9500, "qmstart", "100"), 9501, "OK"), false},
	} {
		index.Data = []byte(step.index)
		c, err := w.Tasks(t.Context())
		if got := c.Stopped["qemu/100"].After(c.Started["qemu/100"]); err != nil || got != step.stopped || len(c.FailedStarts) > 0 {
			t.Errorf("%s: stopped is %t, failed starts: %v, %v", step.name, got, c.FailedStarts, err)
		}
	}
}

func TestADestroyedGuestIsForgotten(t *testing.T) {
	index := &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{"var/log/pve/tasks/index": index}, 10000)

	for _, step := range []struct {
		line string
		want int // starts and stops
	}{
		{indexLine(upid(1, 100, "qmstart", "100"), 105, "OK") + indexLine(upid(2, 200, "qmstop", "100"), 205, "OK"), 2},
		{indexLine(upid(3, 300, "qmdestroy", "100"), 305, "VM is locked (backup)"), 2},
		{indexLine(upid(4, 400, "qmdestroy", "100"), 405, "OK"), 0},
		{indexLine(upid(5, 500, "qmcreate", "100"), 505, "OK") + indexLine(upid(6, 600, "qmstart", "100"), 605, "OK"), 1},
	} {
		index.Data = append(index.Data, step.line...)
		c, err := w.Tasks(t.Context())
		if err != nil || len(c.Started)+len(c.Stopped) != step.want || len(c.LastStop) != len(c.Stopped) {
			t.Errorf("after %q: started %v, stopped %v, %v", step.line, c.Started, c.Stopped, err)
		}
	}
}

func TestATaskThatIsKeptDoesNotKeepItsList(t *testing.T) {
	list := indexLine(upid(1, 100, "qmstart", "100"), 105, "OK")
	task := ParseTasks(list)[0]

	if unsafe.StringData(task.UPID) == unsafe.StringData(list) {
		t.Error("the ID of the task is a part of the list, so the whole list stays in memory with it")
	}
}
