package exporter

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/stored" // loadStored returns the newest data of stored twin files. Without a name, a file is empty.
)

func loadStored(t *testing.T, names ...string) []byte {
	t.Helper()
	files := twinFiles{open: func(_ context.Context, i int) (*os.File, error) {
		if names[i] == "" {
			return os.Create(filepath.Join(t.TempDir(), "empty"))
		}
		return os.Open(stored.Copy(t, names[i]))
	}}
	defer files.close()

	data, err := files.load(t.Context())
	if err != nil || len(data) == 0 {
		t.Fatalf("%q: %d bytes, error %v", names, len(data), err)
	}
	return data
}

func TestStoredFaultsOpenWhole(t *testing.T) {
	for want, data := range map[string][]byte{
		`"name":"eno1"`:         loadStored(t, "687bd9d4/faults.0", "687bd9d4/faults.1"),
		`"cause":"interrupted"`: loadStored(t, "", "687bd9d4/faults.1"),
	} {
		tracker, err := faults.New(data, time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC))
		if err != nil {
			t.Fatal(err)
		}
		memory, err := tracker.Memory()
		if err != nil || !strings.Contains(string(memory), want) {
			t.Errorf("no %s in %s (error %v)", want, memory, err)
		}
		stored.WantWhole(t, data, json.RawMessage(memory))
	}
}

func TestStoredFailedBackupsStayOpen(t *testing.T) {
	tracker, err := watch.NewBackupTracker(watch.BackupSources{}, loadStored(t, "687bd9d4/backups.0", "687bd9d4/backups.1"))
	if err != nil || !tracker.Failed().Any {
		t.Errorf("the failed backups are %+v (error %v)", tracker.Failed(), err)
	}
}
