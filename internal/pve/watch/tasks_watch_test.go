package watch

import (
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func readCounts(t testing.TB, w *TaskWatch) TaskCounts {
	t.Helper()
	c, err := w.Tasks(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestChangeAndFailureOfATaskListComeThrough(t *testing.T) {
	for _, name := range []string{"active", "index", "index.1"} {
		list := &fstest.MapFile{}
		w := newTaskWatch(fstest.MapFS{taskFolder + "/" + name: list}, 1000)
		for _, vmid := range []string{"100", "101"} { // the size and the time of the file stay the same
			list.Data = []byte(taskAt(100, "qmstart", vmid, "OK"))
			if readCounts(t, w).Started["qemu/"+vmid].IsZero() {
				t.Errorf("%s: no start of VM %s", name, vmid)
			}
		}
		list.Mode = fs.ModeDir
		if _, err := w.Tasks(t.Context()); err == nil {
			t.Errorf("%s is unreadable: no error", name)
		}
	}
}

func TestLogOfARunningBackupIsReadAgain(t *testing.T) {
	active, log := upid(1, 100, "vzdump", "")+" 0\n", &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{
		taskFolder + "/active":          {Data: []byte(active)},
		taskFolder + "/index":           {Data: []byte(taskAt(200, "qmshutdown", "100", "OK"))},
		ParseTasks(active)[0].logFile(): log,
	}, 1000)
	readCounts(t, w)
	log.Data = []byte("INFO: Starting Backup of VM 100 (qemu)\nINFO: status = running\nINFO: backup mode: stop\n")
	if readCounts(t, w).Started["qemu/100"].IsZero() {
		t.Error("the shutdown of the backup is still a stop")
	}
}

func TestTimeChangesTheCountsOfTheSameTasks(t *testing.T) {
	uptime := &fstest.MapFile{}
	w := newTaskWatch(fstest.MapFS{"proc/uptime": uptime, taskFolder + "/index": {Data: []byte(taskAt(100, "qmstart", "100", "OK"))}}, 0)
	begun := time.Now()
	for _, c := range []struct {
		name        string
		boot, up    time.Duration
		interrupted int
	}{
		{"the clock is behind", -time.Hour, time.Minute, 0},
		{"the clock was set", time.Hour, 2 * time.Minute, 1},
		{"a day later", time.Hour, 25 * time.Hour, 0},
	} {
		uptime.Data = fmt.Append(nil, c.up.Seconds())
		w.now = func() time.Time { return testkit.ClockSet(begun.Add(c.up), taskEpoch.Add(c.boot).Sub(begun)) }
		if got := readCounts(t, w).Interrupted; len(got) != c.interrupted {
			t.Errorf("%s: interrupted are %v", c.name, got)
		}
	}
}

// rotatingFS rotates the index before a number of files has been opened.
type rotatingFS struct {
	files fstest.MapFS
	opens int
}

func (r *rotatingFS) Open(name string) (fs.File, error) {
	if r.opens--; r.opens == 0 {
		r.files = fstest.MapFS{taskFolder + "/index.1": r.files[taskFolder+"/index"]}
	}
	return r.files.Open(name)
}

func TestRotationDuringAReadLosesNoTask(t *testing.T) {
	for opens := 1; opens <= 3; opens++ {
		files := fstest.MapFS{taskFolder + "/index": {Data: []byte(taskAt(100, "qmigrate", "100", "OK"))}}
		if tasks, _, err := new(TaskList).Read(TaskFiles{&rotatingFS{files, opens}}); err != nil || len(tasks) == 0 {
			t.Errorf("rotated before file %d: %v, %v", opens, tasks, err)
		}
	}
}

func BenchmarkUnchangedTasks(b *testing.B) {
	var index strings.Builder
	for i := range 1000 {
		index.WriteString(taskAt(i, "qmstart", strconv.Itoa(100+i%200), "OK"))
	}
	w := newTaskWatch(fstest.MapFS{taskFolder + "/index": {Data: []byte(index.String())}}, 2000)
	for b.Loop() {
		readCounts(b, w)
	}
}
