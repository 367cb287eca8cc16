package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/stored"
)

// rewritten returns a saved state after each part has read it.
func rewritten(t *testing.T, saved []byte) string {
	t.Helper()
	now := func() time.Time { return time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC) }
	src := tokenSources(t, pve.Config{Endpoints: []string{"https://127.0.0.1:8006"}, Auth: pve.Auth{TokenID: "a@pve!b", TokenSecret: pve.NewSecret("c")}}, now)

	s := mustOpen(t, string(saved))
	_, trackerErr := s.NewTracker(now())
	_, backupsErr := s.NewBackupTracker(watch.BackupSources{}, nil)
	if err := errors.Join(trackerErr, backupsErr, s.Continue(&src, now)); err != nil {
		t.Fatal(err)
	}

	for name, one := range s.sections {
		if one.part == nil && one.data != nil {
			t.Errorf("no part reads the section %s", name)
		}
	}
	return textOf(t, s)
}

func TestStoredFilesOpenWhole(t *testing.T) {
	for _, file := range []string{"687bd9d4/faults.0", "687bd9d4/faults.1", "6aba823f/faults.1"} {
		_, text, _ := bytes.Cut(stored.Read(t, file), []byte("\n")) // the first line has the checksum
		stored.WantWhole(t, text, json.RawMessage(rewritten(t, text)))
	}
}
