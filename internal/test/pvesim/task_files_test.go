package pvesim

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestLogIsCompleteWhenTheIndexHasItsTask(t *testing.T) {
	c, dir := liveCluster(t, Options{}), t.TempDir()
	for range 20 {
		upid, err := c.BeginMigration(100, 2, "root@pam")
		if err != nil {
			t.Fatal(err)
		}
		if err := c.FinishTask(upid, "migration aborted"); err != nil {
			t.Fatal(err)
		}
		var writer sync.WaitGroup
		writer.Go(func() {
			if err := c.WriteTaskFiles(1, dir); err != nil {
				t.Error(err)
			}
		})
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
			if index, _ := os.ReadFile(filepath.Join(dir, "index")); strings.Contains(string(index), upid) {
				break
			}
		}
		logs, _ := filepath.Glob(filepath.Join(dir, "?", upid))
		writer.Wait()
		if len(logs) != 1 {
			t.Fatalf("the index has %s before its log exists", upid)
		}
	}
}
