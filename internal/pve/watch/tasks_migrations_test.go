package watch

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
)

func wantMigrations(t *testing.T, w *TaskWatch, want ...string) {
	t.Helper()
	c, err := w.Tasks(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, m := range c.RecentMigrations {
		got = append(got, fmt.Sprintf("%s to %q: %s, %g s", m.Guest.Label(), m.Target, m.Result, m.Downtime.V))
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestAMigrationIsListedOnceFromItsStartUntilAnHourAfterItsEnd(t *testing.T) {
	const starting = "starting migration of VM 100 to node 'pve2' (10.0.0.2)\n"
	id := upid(1, 16, "qmigrate", "100")
	log, index := &fstest.MapFile{}, &fstest.MapFile{}
	files := fstest.MapFS{taskFolder + "/active": {Data: []byte(id + " 0\n")}, taskFolder + "/index": index, taskFolder + "/0/" + id: log}

	w := newTaskWatch(files, 60)
	wantMigrations(t, w, `qemu/100 to "": running, 0 s`)
	log.Data = []byte(starting)
	wantMigrations(t, w, `qemu/100 to "pve2": running, 0 s`)

	log.Data = []byte(starting + "average migration speed: 784.0 KiB/s - downtime 21217 ms\n")
	index.Data = []byte(indexLine(id, 50, "OK"))
	const completed = `qemu/100 to "pve2": completed, 21.217 s`
	wantMigrations(t, w, completed)

	delete(files, taskFolder+"/active")
	wantMigrations(t, newTaskWatch(files, 3600), completed)
	wantMigrations(t, newTaskWatch(files, 3700))
}

func TestListedMigrationsThatDidNotComplete(t *testing.T) {
	cancelled, failed, beforeBoot := upid(1, 16, "qmigrate", "100"), upid(2, 16, "vzmigrate", "101"), upid(3, -500, "qmigrate", "102")
	files := fstest.MapFS{
		"proc/uptime":                  {Data: []byte("100 100")},
		taskFolder + "/active":         {Data: []byte(beforeBoot + " 0\n")},
		taskFolder + "/index":          {Data: []byte(indexLine(cancelled, 20, "migration problems") + indexLine(failed, 30, "migration aborted"))},
		taskFolder + "/0/" + cancelled: {Data: []byte("ERROR: online migrate failure - interrupted by signal\n")},
	}
	wantMigrations(t, newTaskWatch(files, 60), `lxc/101 to "": failed, 0 s`, `qemu/100 to "": cancelled, 0 s`)
}

func TestOnlyTheNewestOfManyMigrationsAreListed(t *testing.T) {
	var tasks []NodeTask
	for i := range 300 {
		tasks = append(tasks, ParseTasks(indexLine(upid(i, i, "qmigrate", "100"), i, "migration aborted"))...)
	}

	got := recentMigrationTasks(tasks, taskEpoch, taskEpoch.Add(10*time.Minute))
	if len(got) != 200 || got[0] != tasks[299] {
		t.Errorf("got %d tasks, beginning with %v", len(got), got[0])
	}
}

func TestAnUnreadableLogOfAMigrationIsReadAgainButByNoScrape(t *testing.T) {
	for _, kind := range []pve.Kind{pve.Timeout, pve.Server} {
		s := newAPISite(t)
		s.pass(time.Minute)
		s.failures["/log"] = &pve.Error{Kind: kind}
		s.addTask("pve1", "qmigrate", "100", "OK", 0, "average migration speed: 40.3 MiB/s - downtime 6400 ms\n")
		s.pass(time.Minute)

		before := s.count("/log")
		s.scrape()
		if s.count("/log") != before || !s.view.Nodes["pve1"].HasAllTasks || s.watch.LogStatus().Up {
			t.Errorf("%s: a scrape asks %d times, and the source is %+v", kind, s.count("/log")-before, s.watch.LogStatus())
		}

		clear(s.failures)
		s.pass(time.Minute)
		tasks := s.view.Nodes["pve1"].Tasks
		if all := tasks.RecentMigrations; len(all) != 1 || all[0].Downtime.V != 6.4 || !s.watch.LogStatus().Up {
			t.Errorf("%s: the migrations are %+v", kind, all)
		}
		if !cmp.Equal(tasks.Downtimes, []time.Duration{6400 * time.Millisecond}) {
			t.Errorf("%s: the histogram gets %v", kind, tasks.Downtimes)
		}
	}
}
