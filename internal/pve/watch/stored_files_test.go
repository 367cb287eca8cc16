package watch

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredFailedBackupsOpenWhole(t *testing.T) {
	for _, file := range []string{"687bd9d4/backups.0", "687bd9d4/backups.1"} {
		_, text, _ := bytes.Cut(stored.Read(t, file), []byte("\n")) // the first line has the checksum
		tracker, err := NewBackupTracker(BackupSources{}, text)
		if err != nil {
			t.Fatal(err)
		}
		stored.WantWhole(t, text, tracker.memory)
	}
}
