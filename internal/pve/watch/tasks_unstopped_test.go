package watch

import (
	"slices"
	"testing"
	"testing/fstest"
)

// countsAfterBoot reads tasks at second 1100 of a node that has booted at second 1000.
func countsAfterBoot(t *testing.T, index, active string) TaskCounts {
	t.Helper()
	w := newTaskWatch(fstest.MapFS{
		"proc/uptime":              {Data: []byte("100.00 1.00\n")},
		"var/log/pve/tasks/index":  {Data: []byte(index)},
		"var/log/pve/tasks/active": {Data: []byte(active)},
	}, 1100)
	c, err := w.Tasks(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func taskAt(second int, kind, id, status string) string {
	return indexLine(upid(second, second, kind, id), second+1, status)
}

func TestGuestsThatRanWhenTheNodeFailed(t *testing.T) {
	start := taskAt(100, "qmstart", "100", "OK")
	for name, tt := range map[string]struct {
		tasks string
		want  bool
	}{
		"it was started":                       {start, true},
		"the node was shut down before":        {taskAt(50, "stopall", "", "OK") + start, true},
		"its stop has failed":                  {start + taskAt(200, "qmshutdown", "100", "got timeout"), true},
		"its migration has failed":             {start + taskAt(200, "qmigrate", "100", "migration aborted"), true},
		"it was stopped":                       {start + taskAt(200, "qmshutdown", "100", "OK"), false},
		"it was stopped, and then not moved":   {start + taskAt(200, "qmstop", "100", "OK") + taskAt(300, "qmigrate", "100", "aborted"), false},
		"it was moved":                         {start + taskAt(200, "qmigrate", "100", "OK"), false},
		"its start has failed":                 {taskAt(100, "qmstart", "100", "start failed"), false},
		"it was off when the node was stopped": {start + taskAt(900, "stopall", "", "OK"), false},
		"it was started after the boot":        {start + taskAt(1050, "qmstart", "100", "OK"), false},
	} {
		if got := countsAfterBoot(t, tt.tasks, "").Interrupted; slices.Contains(got, "qemu/100") != tt.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestStartsWithoutAStopBetweenThem(t *testing.T) {
	first, second := taskAt(1010, "qmstart", "100", "OK"), taskAt(1050, "qmstart", "100", "OK")
	for name, tt := range map[string]struct {
		tasks string
		want  bool
	}{
		"nothing between":  {first + second, true},
		"a console":        {first + taskAt(1020, "vncproxy", "100", "OK") + second, true},
		"a stop":           {first + taskAt(1020, "qmstop", "100", "OK") + second, false},
		"a reboot":         {first + taskAt(1020, "qmreboot", "100", "OK") + second, false},
		"a migration":      {first + taskAt(1020, "qmigrate", "100", "OK") + second, false},
		"a boot":           {taskAt(100, "qmstart", "100", "OK") + second, false},
		"one task, listed": {first + first, false},
	} {
		if got := countsAfterBoot(t, tt.tasks, "").Restarted; len(got) > 0 != tt.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestOnlyTasksOfThisBootThatCanLockAGuestCountAsRunning(t *testing.T) {
	active := upid(1, 900, "qmsnapshot", "100") + " 0\n" + upid(2, 1010, "vncproxy", "100") + " 0\n" + upid(3, 1020, "vzdump", "") + " 0\n"
	if got := countsAfterBoot(t, "", active).Running; got.Backups != 1 || got.Others != 0 {
		t.Errorf("%+v run, want only the backup", got)
	}
}

func TestGuestsThatWereStoppedBeforeTheNodeFailed(t *testing.T) {
	start, stop := taskAt(100, "qmstart", "100", "OK"), taskAt(200, "qmshutdown", "100", "OK")
	for name, tt := range map[string]struct {
		tasks string
		want  bool
	}{
		"it was stopped":                 {start + stop, true},
		"it was hibernated":              {start + taskAt(200, "qmsuspend", "100", "OK"), true},
		"it was paused":                  {start + taskAt(200, "qmpause", "100", "OK"), false},
		"a rollback can have started it": {start + taskAt(200, "qmrollback", "100", "OK"), false},
		"a backup can have started it":   {start + stop + indexLine(upid(190, 190, "vzdump", ""), 300, "OK"), false},
		"it was not stopped":             {start, false},
		"its stop has failed":            {start + taskAt(200, "qmshutdown", "100", "got timeout"), false},
		"it was started again":           {start + stop + taskAt(300, "qmstart", "100", "OK"), false},
		"it was moved":                   {start + taskAt(200, "qmigrate", "100", "OK"), false},
		"it was stopped after the boot":  {start + taskAt(1050, "qmshutdown", "100", "OK"), false},
	} {
		if got := countsAfterBoot(t, tt.tasks, "").StoppedBeforeBoot; slices.Contains(got, "qemu/100") != tt.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
