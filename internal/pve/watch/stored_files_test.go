package watch

import (
	"bytes"
	"encoding/json"
	"errors"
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

func TestStoredFailedBackupsOfATokenStayOpen(t *testing.T) {
	_, text, _ := bytes.Cut(stored.Read(t, "6aba823f/faults.1"), []byte("\n"))
	var file struct {
		Sections struct{ NodeBackups json.RawMessage }
	}
	s := newAPISite(t)
	if err := errors.Join(json.Unmarshal(text, &file), s.watch.Restore(file.Sections.NodeBackups)); err != nil {
		t.Fatal(err)
	}

	s.scrape()
	s.now = s.now.Add(savedBackupsWait)
	s.scrape()
	s.wantFailed("failed qemu/103")
	saved, err := s.watch.Memory()
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, file.Sections.NodeBackups, json.RawMessage(saved))
}
