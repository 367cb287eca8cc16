package shutdown

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyAGuestThatRanAfterItsMigrationIsUnlocked(t *testing.T) {
	task := func(kind string, start, end int64) pve.Task {
		return pve.Task{Type: kind, StartTime: pve.Int{V: start, Known: true}, EndTime: pve.Int{V: end, Known: true}, Status: "OK"}
	}
	for name, c := range map[string]struct {
		tasks []pve.Task
		want  bool
	}{
		"shutdown after it":   {[]pve.Task{task("qmshutdown", 120, 130), task("qmigrate", 90, 110)}, true},
		"shutdown during it":  {[]pve.Task{task("qmshutdown", 105, 130), task("qmigrate", 90, 110)}, false},
		"no shutdown":         {[]pve.Task{task("qmigrate", 90, 110)}, false},
		"an earlier shutdown": {[]pve.Task{task("qmshutdown", 50, 60)}, false},
	} {
		if got := ranAfterMigration(c.tasks, time.Unix(100, 0)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
