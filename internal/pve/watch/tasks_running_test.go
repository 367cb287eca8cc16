package watch

import (
	"testing"
	"testing/fstest"
	"time"
)

func TestARunningTaskHasTheDurationOfItsEarlierRuns(t *testing.T) {
	backup := func(start, seconds int, vmid, status string) string {
		return indexLine(upid(start, start, "vzdump", vmid), start+seconds, status)
	}
	index := backup(1000, 120, "100", "OK") + backup(2000, 60, "100", "OK") +
		backup(3000, 900, "100", "interrupted by signal") + backup(4000, 800, "101", "OK")
	c := readCounts(t, newTaskWatch(fstest.MapFS{
		taskFolder + "/index":  {Data: []byte(index)},
		taskFolder + "/active": {Data: []byte(upid(5000, 5000, "vzdump", "100") + " 0\n")},
	}, 6000))

	if len(c.RunningTasks) != 1 || c.RunningTasks[0].Usual != 2*time.Minute {
		t.Errorf("the running tasks are %+v", c.RunningTasks)
	}
}
