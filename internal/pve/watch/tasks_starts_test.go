package watch

import (
	"testing"
	"testing/fstest"
)

func TestFailedStarts(t *testing.T) {
	failed := taskAt(1010, "qmstart", "100", "storage 'nas' is not online")
	for name, tt := range map[string]struct{ tasks, want string }{
		"it has failed":            {failed, "storage"},
		"it has failed again":      {failed + taskAt(1020, "qmstart", "100", "VM is locked (backup)"), "lock"},
		"the next start works":     {failed + taskAt(1020, "qmstart", "100", "OK"), ""},
		"it is stopped on purpose": {failed + taskAt(1020, "qmstop", "100", "OK"), ""},
		"it has warnings":          {taskAt(1010, "qmstart", "100", "WARNINGS: 1"), ""},
		"it ran already":           {taskAt(1010, "qmstart", "100", "VM 100 already running"), ""},
	} {
		if got := countsAfterBoot(t, tt.tasks, "").FailedStarts["qemu/100"].Class; got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func TestTheClassComesFromTheLogAndOutlivesTheLists(t *testing.T) {
	index := taskAt(1010, "qmstart", "100", "start failed: QEMU exited with code 1")
	files := fstest.MapFS{
		"var/log/pve/tasks/index":      {Data: []byte(index)},
		ParseTasks(index)[0].logFile(): {Data: []byte("bridge 'vmbr1' does not exist\nTASK ERROR: start failed: QEMU exited with code 1\n")},
	}
	w := newTaskWatch(files, 1100)
	for range 2 {
		if c, err := w.Tasks(t.Context()); err != nil || c.FailedStarts["qemu/100"].Class != "network" {
			t.Errorf("%+v, %v", c.FailedStarts, err)
		}
		files["var/log/pve/tasks/index"].Data = nil
	}
}
