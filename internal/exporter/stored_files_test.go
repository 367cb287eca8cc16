package exporter

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/stored"
)

// loadStored returns the newest data of stored twin files. Without a name, a file is empty.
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

func TestTheStoredAlertsFileCountsWhileTheFileHasAMistake(t *testing.T) {
	kept, err := store.Open(loadStored(t, "", "b245259e/faults.1"))
	if err != nil {
		t.Fatal(err)
	}
	file := newAlertsFile(kept.AlertsFile(), slog.New(slog.DiscardHandler))
	file.take(alertsText{Path: "alerts.yaml", Exists: true, Text: []byte("alert: {}\n")})

	if limit := file.Settings().Limit("StorageNearFull", normal.Object{}); limit != 0.95 {
		t.Errorf("StorageNearFull has the limit %v", limit)
	}
}

// The exporter was killed while it asked pve1 and pve3 for the health of their disks. Before that, lvs had timed out on pve2.
func TestStoredRequestsStayUnanswered(t *testing.T) {
	kept, err := store.Open(nil)
	if err != nil {
		t.Fatal(err)
	}
	kept.KeepNote(loadStored(t, "b245259e/requests.0", ""), nil)

	now := func() time.Time { return time.Date(2027, 1, 9, 7, 5, 0, 0, time.UTC) }
	facts := nodefacts.NewCluster(nil, true, now, slog.New(slog.DiscardHandler))
	if err := facts.Keep(kept.Record("nodeFacts")); err != nil {
		t.Fatal(err)
	}
	facts.Observe([]nodefacts.Node{
		{Name: "pve1", Online: true, Uptime: 4870},
		{Name: "pve2", Online: true, Uptime: 4871},
		{Name: "pve3", Online: true, Uptime: 4872},
	})

	var got []string
	for _, h := range facts.Hangs() {
		got = append(got, h.Node+" "+h.Reason()+" "+h.Since.Format(time.TimeOnly))
	}
	if want := []string{"pve1 cut_off 07:04:00", "pve2 hang 07:04:00", "pve3 cut_off 07:04:00"}; !slices.Equal(got, want) {
		t.Errorf("the unanswered requests are %q, want %q", got, want)
	}
}
