package exporter

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// onlyTheNote returns a state directory that has only the note of an exporter whose request hangs on pve3, and the name of its cluster.
func onlyTheNote(t *testing.T, c tokenCluster) string {
	t.Helper()
	kept := t.TempDir()
	e := c.start(t, kept)
	testkit.Poll{Every: 10 * time.Millisecond, Limit: 30 * time.Second}.Until(t, "the name of the cluster in the state", func() bool {
		e.view()
		first, _ := os.ReadFile(filepath.Join(kept, "faults.0"))
		second, _ := os.ReadFile(filepath.Join(kept, "faults.1"))
		return strings.Contains(string(first)+string(second), `"nodes":["pve1"`)
	})
	e.await("unknown disks: []")
	e.stop()

	dir := t.TempDir()
	c.HangPrograms(3, "zpool")
	e = c.start(t, dir)
	e.await("node_disks is 0 for pve3: hang")
	e.stop()

	for _, name := range []string{"faults.0", "faults.1"} {
		if err := os.Rename(filepath.Join(kept, name), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestTheNoteAloneKeepsAWorkerFree(t *testing.T) {
	c := newTokenCluster(t, pvesim.Options{})
	c.start(t, onlyTheNote(t, c)).await("node_disks is 0 for pve3: hang")
	if blocked := c.BlockedWorkers(3); blocked != 1 {
		t.Errorf("%d workers are blocked", blocked)
	}
}

func TestTheNoteOfAnotherClusterIsDropped(t *testing.T) {
	for _, answersLate := range []bool{false, true} {
		dir := onlyTheNote(t, newTokenCluster(t, pvesim.Options{ClusterName: "first"}))
		second := newTokenCluster(t, pvesim.Options{ClusterName: "second"})
		if answersLate {
			second.Inject(pvesim.Rule{Path: "/cluster/status", Times: 1, Status: 500, Reason: "ipcc_send_rec[1] failed"})
		}

		e := second.start(t, dir)
		if answersLate {
			testkit.Poll{Every: 10 * time.Millisecond, Limit: 30 * time.Second}.Until(t, "the end of the exporter", func() bool { return e.ctx.Err() != nil })
		}
		e.stop()

		files := twinFiles{open: func(_ context.Context, i int) (*os.File, error) { return os.Open(fmt.Sprint(dir, "/requests.", i)) }}
		if note, err := files.load(t.Context()); err != nil || strings.Contains(string(note), "pve3") {
			t.Errorf("with a late answer %t, the next exporter gets the note %s, and the error %v", answersLate, note, err)
		}
		files.close()
	}
}
