package watch

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/testkit"
)

var taskEpoch = time.Unix(0x6B00F000, 0)

// upid makes the id of a task of pve1 that started s seconds after the epoch.
func upid(n, s int, kind, id string) string {
	return fmt.Sprintf("UPID:pve1:%08X:000A0000:%08X:%s:%s:root@pam:", n, taskEpoch.Unix()+int64(s), kind, id)
}

func indexLine(u string, end int, status string) string {
	return fmt.Sprintf("%s %08X %s\n", u, taskEpoch.Unix()+int64(end), status)
}

func TestTaskListsAreReadAsOnDisk(t *testing.T) {
	running, done := upid(1, 10, "qmigrate", "100"), upid(2, 5, "vzdump", "")
	want := []NodeTask{
		{UPID: running, Node: "pve1", Type: "qmigrate", ID: "100", Start: taskEpoch.Add(10 * time.Second)},
		{UPID: done, Node: "pve1", Type: "vzdump", Start: taskEpoch.Add(5 * time.Second), End: taskEpoch.Add(9 * time.Second), Status: "WARNINGS: 2"},
	}
	active := running + " 0\n" + strings.Replace(indexLine(done, 9, "WARNINGS: 2"), " ", " 1 ", 1)
	if d := cmp.Diff(want, ParseTasks(active+"junk\n"+upid(3, 1, "x", "")+" 1 00")); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff(want[1:], ParseTasks("\n"+indexLine(done, 9, "WARNINGS: 2")+"UPID:half")); d != "" {
		t.Error(d)
	}
}

func TestTaskStatusesAreToldApart(t *testing.T) {
	for status, ok := range map[string]bool{
		"OK": true, "WARNINGS: 1": true, "migration aborted": false, "unexpected status": false, "": false, "OK?": false, "interrupted by signal": false,
	} {
		if got := (NodeTask{Status: status}).OK(); got != ok {
			t.Errorf("%q: %t, want %t", status, got, ok)
		}
	}
}

func TestTaskDowntimeIsTheOneOfTheResultLine(t *testing.T) {
	const log = "2026-11-21 01:16:30 migration downtime limit: 100 ms\n2026-11-21 01:16:40 auto-increased downtime to continue migration: 200 ms\n"
	for _, c := range []struct {
		name, log string
		want      time.Duration
		ok        bool
	}{
		{"live", log + "2026-11-21 01:16:48 average migration speed: 4.5 MiB/s - downtime 26 ms\nTASK OK\n", 26 * time.Millisecond, true},
		{"offline", log, 0, false},
		{"not a number", "x - downtime soon ms\n", 0, false},
	} {
		if d, ok := ParseTaskDowntime(c.log); d != c.want || ok != c.ok {
			t.Errorf("%s: %s, %t", c.name, d, ok)
		}
	}
}

// newTaskWatch returns a TaskWatch that began at a number of seconds after the epoch.
func newTaskWatch(fsys fstest.MapFS, began float64) *TaskWatch {
	now := func() time.Time { return taskEpoch.Add(time.Duration(began * float64(time.Second))) }
	return NewTaskWatch("pve1", TaskFiles{fsys}, now, source.NewStats("tasks", nil), slog.New(slog.DiscardHandler))
}

func TestTaskMigrationsAreCountedByUPID(t *testing.T) {
	good := indexLine(upid(1, 10, "qmigrate", "100"), 40, "OK")
	bad := indexLine(upid(2, 50, "vzmigrate", "101"), 60, "migration aborted")
	request := indexLine(upid(3, 50, "hamigrate", "100"), 51, "OK")
	old := indexLine(upid(5, -100, "qmigrate", "100"), -50, "OK")
	same := indexLine(upid(6, -100, "qmigrate", "100"), 0, "OK") // ended in the second of the start
	long := upid(7, -1000, "qmigrate", "107")
	index := &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{"var/log/pve/tasks/index": index}, 0.3)
	w.now = func() time.Time { return taskEpoch.Add(time.Minute) }
	for _, step := range []struct {
		name        string
		tasks       string
		total, fail uint64
	}{
		{"history", old + same, 0, 0},
		{"one runs that is older than the exporter", long + " 0\n", 0, 0},
		{"one ends", old + same + good, 1, 0},
		{"the same list", old + same + good, 1, 0},
		{"another fails, and a request does not count", good + bad + request, 2, 1},
		{"rotated", "", 2, 1},
		{"rotated back", bad + good + old, 2, 1},
		{"the old one ends", indexLine(long, 70, "OK"), 3, 1},
		{"all twice in one list", good + good + bad + bad, 3, 1},
	} {
		index.Data = []byte(step.tasks)
		if c, err := w.Tasks(t.Context()); err != nil || c.Migrations != step.total || c.MigrationsFail != step.fail {
			t.Errorf("%s: %d and %d, %v, want %d and %d", step.name, c.Migrations, c.MigrationsFail, err, step.total, step.fail)
		}
	}
	c, _ := w.Tasks(t.Context())
	if d := cmp.Diff([]time.Duration{30 * time.Second, 1070 * time.Second}, c.Durations); d != "" {
		t.Error(d)
	}
	if c.Total["hamigrate"] != 1 || c.Failed["hamigrate"] != 0 || c.Total["vzdump"] != 0 {
		t.Errorf("totals %v", c.Total)
	}
}

func TestGuestsOfFailedMigrationsAreKeptForTenMinutes(t *testing.T) {
	tasks := indexLine(upid(1, 10, "qmigrate", "100"), 40, "OK") + indexLine(upid(2, 20, "vzmigrate", "101"), 50, "migration aborted") +
		indexLine(upid(3, 30, "qmigrate", "102"), 60, "migration problems")
	w := newTaskWatch(fstest.MapFS{"var/log/pve/tasks/index": {Data: []byte(tasks)}}, 0)
	at := func(s int) time.Time { return taskEpoch.Add(time.Duration(s) * time.Second) }
	for _, step := range []struct {
		now  int
		want map[string]time.Time
	}{
		{70, map[string]time.Time{"lxc/101": at(50), "qemu/102": at(60)}},
		{655, map[string]time.Time{"qemu/102": at(60)}},
		{665, map[string]time.Time{}},
	} {
		w.now = func() time.Time { return at(step.now) }
		c, err := w.Tasks(t.Context())
		if d := cmp.Diff(step.want, c.NotMoved); d != "" || err != nil {
			t.Errorf("after %d s: %v\n%s", step.now, err, d)
		}
	}
}

func TestARelocationAfterAFailedStartIsNoFailedMigration(t *testing.T) {
	const byHA, failed = "task started by HA resource agent\n", "volume 'local:iso/a.iso' does not exist"
	for name, tt := range map[string]struct {
		starts, log string
		want        int
	}{
		"HA after a failed start":      {indexLine(upid(1, 590, "qmstart", "100"), 591, failed), byHA, 0},
		"a user after a failed start":  {indexLine(upid(1, 590, "qmstart", "100"), 591, failed), "", 1},
		"HA long after a failed start": {indexLine(upid(1, 10, "qmstart", "100"), 11, failed), byHA, 1},
		"another guest has failed":     {indexLine(upid(1, 590, "qmstart", "101"), 591, failed), byHA, 1},
		"the second start has worked": {
			indexLine(upid(1, 580, "qmstart", "100"), 581, failed) + indexLine(upid(2, 590, "qmstart", "100"), 591, "OK"), byHA, 1,
		},
	} {
		line := indexLine(upid(3, 610, "qmigrate", "100"), 611, "migration aborted")
		w := newTaskWatch(fstest.MapFS{
			"var/log/pve/tasks/index":     {Data: []byte(tt.starts + line)},
			ParseTasks(line)[0].logFile(): {Data: []byte(tt.log)},
		}, 0)
		w.now = func() time.Time { return taskEpoch.Add(11 * time.Minute) }

		if c, err := w.Tasks(t.Context()); err != nil || len(c.NotMoved) != tt.want || len(c.FailedMigrations) != tt.want || c.MigrationsFail != 1 {
			t.Errorf("%s: %v and %v have failed, want %d (%v)", name, c.NotMoved, c.FailedMigrations, tt.want, err)
		}
	}
}

func TestAFailedMigrationHasTheTargetOfItsLog(t *testing.T) {
	u := upid(1, 10, "qmigrate", "100")
	w := newTaskWatch(fstest.MapFS{
		"var/log/pve/tasks/index":  {Data: []byte(indexLine(u, 40, "migration aborted"))},
		"var/log/pve/tasks/A/" + u: {Data: []byte("2026-03-04 10:00:00 starting migration of VM 100 to node 'pve-2' (192.0.2.2)\n")},
	}, 0)
	w.now = func() time.Time { return taskEpoch.Add(time.Minute) }

	if c, err := w.Tasks(t.Context()); err != nil || c.NotMovedTo["qemu/100"] != "pve-2" {
		t.Errorf("got %v, %v", c.NotMovedTo, err)
	}
}

func TestTaskIdentitiesAreBoundedAndNeverCountAgain(t *testing.T) {
	ended, n := NewEndedTasks(taskEpoch), 0
	var all []NodeTask
	now := taskEpoch
	for i := range 3 * 24 * 60 { // a task each minute for three days
		now = taskEpoch.Add(time.Duration(i+1) * time.Minute)
		all = append(all, NodeTask{UPID: fmt.Sprint(i), Type: "vzdump", End: now, Status: "OK"})
		if len(all)%60 == 0 {
			n += len(ended.Next(all[max(0, len(all)-2000):], now))
		}
	}
	if n := len(ended.counted); n > 24*60+60 {
		t.Errorf("%d identities kept", n)
	}
	if n += len(ended.Next(all, now)); n != len(all) {
		t.Errorf("counted %d of %d", n, len(all))
	}
}

func TestReplicationRunsAreCountedOnceWhenTheyEnd(t *testing.T) {
	state := &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{"var/log/pve/tasks/index": {}, "var/lib/pve-manager/pve-replication-state.json": state}, 0)
	w.now = func() time.Time { return taskEpoch.Add(time.Minute) }
	for _, step := range []struct {
		name        string
		try, fails  int
		pid         string
		total, fail uint64
	}{
		{"history", -10, 1, "null", 0, 0},
		{"runs", 10, 0, "77", 0, 0},
		{"ended", 10, 0, "null", 1, 0},
		{"no change", 10, 0, "null", 1, 0},
		{"failed", 20, 1, "null", 2, 1},
		{"good again", 30, 0, "null", 3, 1},
	} {
		state.Data = fmt.Appendf(nil, `{"100":{"local/pve2":{"last_try":%d,"fail_count":%d,"pid":%s,"last_sync":1,"duration":2.5}}}`,
			taskEpoch.Unix()+int64(step.try), step.fails, step.pid)
		if c, err := w.Tasks(t.Context()); err != nil || c.Total["replication"] != step.total || c.Failed["replication"] != step.fail {
			t.Errorf("%s: %d and %d, %v, want %d and %d", step.name, c.Total["replication"], c.Failed["replication"], err, step.total, step.fail)
		}
	}
	// The tasks that were read before the error still count.
	w.reader.(*fileReader).Root.(fstest.MapFS)["var/log/pve/tasks/index"] = &fstest.MapFile{Data: []byte(indexLine(upid(1, 10, "vzdump", ""), 40, "OK"))}
	state.Data = []byte("{")
	if c, err := w.Tasks(t.Context()); err == nil || c.Total["vzdump"] != 1 {
		t.Errorf("%v, totals %v", err, c.Total)
	}
}

func TestTaskWatchReadsDowntimesFromTheTaskLog(t *testing.T) {
	u := upid(1, 10, "qmigrate", "100")
	fsys := fstest.MapFS{"var/log/pve/tasks/active": {Data: []byte(u + " 0\n")}}
	w := newTaskWatch(fsys, 0)
	first, err := w.Tasks(t.Context())
	if err != nil || first.Migrations != 0 || first.Node != "pve1" || len(first.Total) != len(taskTypes) {
		t.Fatalf("%+v, %v", first, err)
	}
	fsys["var/log/pve/tasks/index"] = &fstest.MapFile{Data: []byte(indexLine(u, 42, "OK"))}
	fsys["var/log/pve/tasks/A/"+u] = &fstest.MapFile{Data: []byte("x average migration speed: 1 MiB/s - downtime 33 ms\n")}
	for range 2 {
		c, err := w.Tasks(t.Context())
		if err != nil || c.Migrations != 1 {
			t.Fatalf("%+v, %v", c, err)
		}
		if d := cmp.Diff([]time.Duration{33 * time.Millisecond}, c.Downtimes); d != "" {
			t.Error(d)
		}
	}
}

func TestTaskWatchKeepsCountsWhenTheListCannotBeRead(t *testing.T) {
	c, err := newTaskWatch(fstest.MapFS{}, 0).Tasks(t.Context())
	if err == nil || c.Node != "pve1" || len(c.Total) != len(taskTypes) {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestTaskFilesTellAFreshNodeFromNone(t *testing.T) {
	if tasks, _, err := new(TaskList).Read(TaskFiles{fstest.MapFS{"var/log/pve/tasks/0/x": {}}}); err != nil || len(tasks) != 0 {
		t.Errorf("fresh: %v, %v", tasks, err)
	}
	if _, _, err := new(TaskList).Read(TaskFiles{fstest.MapFS{}}); err == nil {
		t.Error("a machine without Proxmox has no tasks and no error")
	}
}

func TestRecordedTaskFilesCountEachMigrationOnce(t *testing.T) {
	folders, err := filepath.Glob(filepath.Join(testkit.Recordings(t, "proxmox/files"), "*", "pve1"))
	if err != nil {
		t.Fatal(err)
	}
	w := newTaskWatch(nil, float64(0x6B00E000-taskEpoch.Unix())) // before the first task
	var c TaskCounts
	seen, failed, downtimes := map[string]bool{}, 0, 0
	for _, f := range folders {
		files := TaskFiles{os.DirFS(f)}
		w.reader = &fileReader{TaskFiles: files}
		tasks, _, err := new(TaskList).Read(files)
		if err != nil {
			t.Fatal(err)
		}
		for _, task := range tasks {
			if (task.Type == "qmigrate" || task.Type == "vzmigrate") && !task.End.IsZero() && !seen[task.UPID] {
				seen[task.UPID] = true
				if task.Status != "OK" {
					failed++
				} else if log, _ := files.Log(task); strings.Contains(log, " - downtime ") {
					downtimes++
				}
				w.now = func() time.Time { return task.End }
			}
		}
		if c, err = w.Tasks(t.Context()); err != nil {
			t.Errorf("%s: %v", f, err)
		}
	}
	if len(seen) < 8 || c.Migrations != uint64(len(seen)) || c.MigrationsFail != uint64(failed) || failed == 0 {
		t.Errorf("counted %d and %d failed, the lists have %d and %d", c.Migrations, c.MigrationsFail, len(seen), failed)
	}
	if downtimes == 0 || len(c.Downtimes) != downtimes {
		t.Errorf("%d downtimes, the logs have %d", len(c.Downtimes), downtimes)
	}
	t.Logf("migrations %d, failed %d, downtimes %v, durations %v", c.Migrations, c.MigrationsFail, c.Downtimes, c.Durations)
}

func FuzzTaskLists(f *testing.F) {
	f.Add(indexLine(upid(1, 10, "qmigrate", "100"), 40, "OK"), upid(2, 1, "vzdump", "")+" 0\n", []byte(`{"100":{"local/pve2":{"last_try":5,"fail_count":1,"pid":null}}}`))
	f.Add("UPID:pve1:1:2:3:a:b:c:", "", []byte("{}"))
	f.Fuzz(func(t *testing.T, index, active string, replication []byte) {
		w := newTaskWatch(fstest.MapFS{
			"var/log/pve/tasks/index": {Data: []byte(index)}, "var/log/pve/tasks/active": {Data: []byte(active)},
			"var/lib/pve-manager/pve-replication-state.json": {Data: replication},
		}, 0)
		before, _ := w.Tasks(t.Context())
		after, _ := w.Tasks(t.Context())
		if d := cmp.Diff(before, after); d != "" {
			t.Errorf("the same list again counts: %s", d)
		}
		if after.MigrationsFail > after.Migrations || after.Failed["replication"] > after.Total["replication"] {
			t.Errorf("%+v", after)
		}
		ParseTaskDowntime(index)
	})
}

func TestTheOutcomeOfATaskFitsALine(t *testing.T) {
	for status, want := range map[string]string{
		"start failed: QEMU exited with code 1": "start failed: QEMU exited with code 1",
		"start failed: command '/usr/bin/kvm -id 102" + strings.Repeat(" -device 'x'", 300) + "' failed: got timeout": "' failed: got timeout",
	} {
		got := pve.Outcome(status)
		if len([]rune(got)) > 210 || !strings.HasPrefix(got, "start failed: ") || !strings.HasSuffix(got, want) {
			t.Errorf("%d characters: %s", len(got), got)
		}
	}
}

func TestTaskWatchReadsStartsStopsAndBackupsOfGuests(t *testing.T) {
	start, stop, failed := upid(1, 100, "qmstart", "100"), upid(2, 200, "qmshutdown", "100"), upid(3, 300, "vzstop", "101")
	first, second := upid(4, 1000, "vzdump", ""), upid(5, 87400, "vzdump", "")
	log := "INFO: Starting Backup of VM 100 (qemu)\nINFO: Finished Backup of VM 100 (00:00:41)\n" +
		"INFO: Starting Backup of VM 101 (lxc)\nERROR: Backup of VM 101 failed - no space left\n"
	fsys := fstest.MapFS{
		"proc/uptime": {Data: []byte("90000.00 100.00\n")},
		"var/log/pve/tasks/index": {Data: []byte(indexLine(start, 101, "OK") + indexLine(stop, 201, "OK") + indexLine(failed, 301, "CT is locked") +
			indexLine(second, 87410, "job errors") + indexLine(first, 1010, "OK"))},
	}
	for _, u := range []string{first, second} {
		folder := strings.Split(u, ":")[4][7:]
		fsys["var/log/pve/tasks/"+folder+"/"+u] = &fstest.MapFile{Data: []byte(log)}
	}
	at := func(s int) time.Time { return taskEpoch.Add(time.Duration(s) * time.Second) }
	w := newTaskWatch(fsys, 90000)
	for range 2 { // the second read has nothing new
		c, err := w.Tasks(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(map[string]Backups{"qemu/100": {at(87410), 86400 * time.Second}}, c.Backups); d != "" {
			t.Error(d)
		}
		if !c.Started["qemu/100"].Equal(at(101)) || !c.Stopped["qemu/100"].Equal(at(201)) || len(c.Stopped) != 1 {
			t.Errorf("started %v, stopped %v", c.Started, c.Stopped)
		}
	}
	// The node has booted 100 s after the stop: its guests should run again.
	fsys["proc/uptime"].Data = []byte("89700.00 100.00\n")
	if c, _ := w.Tasks(t.Context()); len(c.Stopped) != 0 {
		t.Errorf("stopped after the boot: %v", c.Stopped)
	}
}

func TestEachChangeOfALongTaskListComesThrough(t *testing.T) {
	long := strings.Repeat("a line\n", 4000)
	texts := []string{long, long + "a", long + "b", "b" + long[1:], long[:8<<10], ""}
	for i, before := range texts {
		for j, after := range texts {
			file := &fstest.MapFile{Data: []byte(before)}
			files := TaskFiles{Root: fstest.MapFS{taskFolder + "/index": file}}
			var list TaskList
			if _, _, err := list.Read(files); err != nil {
				t.Fatal(err)
			}
			file.Data = []byte(after)
			if _, changed, err := list.Read(files); changed != (i != j) || err != nil {
				t.Errorf("from text %d to %d: changed is %v, error %v", i, j, changed, err)
			}
		}
	}
}

func TestACancelledMigrationHasNotFailed(t *testing.T) {
	for recording, want := range map[string]int{"09-destination-refuses": 1, "15-local-disk-refused": 1, "12-qmpcancel-active": 0, "14-stoptask-active": 0} {
		log, err := os.ReadFile(filepath.Join(testkit.Recordings(t, "proxmox/migrations"), recording, "task.log"))
		if err != nil {
			t.Fatal(err)
		}

		id := upid(1, 10, "qmigrate", "100")
		files := fstest.MapFS{"var/log/pve/tasks/index": {Data: []byte(indexLine(id, 40, "migration problems"))}}
		start := strings.Split(id, ":")[4]
		files["var/log/pve/tasks/"+start[len(start)-1:]+"/"+id] = &fstest.MapFile{Data: log}
		w := newTaskWatch(files, 0)
		w.now = func() time.Time { return taskEpoch.Add(time.Minute) }

		c, err := w.Tasks(t.Context())
		if err != nil || len(c.NotMoved) != want || len(c.FailedMigrations) != want {
			t.Errorf("%s: %v and %v have failed, want %d (%v)", recording, c.NotMoved, c.FailedMigrations, want, err)
		}
	}
}

func TestOnlyAStopBeforeAnyErrorCancelsAMigration(t *testing.T) {
	const stop = "ERROR: online migrate failure - interrupted by signal\n"
	for log, want := range map[string]bool{
		"ERROR: received interrupt - delayed\n" + stop:                                              true,
		"query migrate failed: VM 100 qmp command 'query-migrate' failed - interrupted by signal\n": true,
		"migration status error: cancelled - Unable to write to socket\nERROR: aborting\n":          true,
		"ERROR: online migrate failure - aborting\n" + stop:                                         false,
		stop + "ERROR: resuming VM failed: got timeout\n":                                           false,
		"ERROR: writing to tunnel failed: interrupted by signal\n":                                  false,
		"": false,
	} {
		if got := WasCancelled(log); got != want {
			t.Errorf("%q: got %t", log, got)
		}
	}
}
