package qemu

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/digitalocean/go-qemu/qmp/raw"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/test/testkit"
)

func ptr(n int64) *int64 { return &n }

func TestMigrationOfAllVersions(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		raw  string
		want Migration
	}{
		"never migrated":   {`{}`, Migration{}},
		"destination":      {`{"status":"active","socket-address":[{"port":"23034","ipv4":true}]}`, Migration{Status: "active"}},
		"cancelled":        {`{"status":"cancelled"}`, Migration{Status: "cancelled"}},
		"failed":           {`{"status":"failed","error-desc":"Connection refused"}`, Migration{Status: "failed", ErrorDesc: "Connection refused"}},
		"failing, QEMU 11": {`{"status":"failing","total-time":7}`, Migration{Status: "failing", MigrationInfo: raw.MigrationInfo{TotalTime: ptr(7)}}},
		"QEMU 11.1 with its own `remaining`": {
			`{"status": "postcopy-device", "remaining": 9, "ram": {"remaining": 8, "mbps": 1.5, "page-size": 4096}}`,
			Migration{Status: "postcopy-device", MigrationInfo: raw.MigrationInfo{RAM: &raw.MigrationStats{Remaining: 8, Mbps: 1.5, PageSize: 4096}}},
		},
		"throttled, QEMU 7.2": {
			`{"expected-downtime":2998,"cpu-throttle-percentage":20,"status":"active","setup-time":2,"total-time":5837,"ram":{"total":268967936,"dirty-sync-count":3,"transferred":198067252,"dirty-pages-rate":8091}}`,
			Migration{Status: "active", MigrationInfo: raw.MigrationInfo{
				ExpectedDowntime: ptr(2998), CPUThrottlePercentage: ptr(20), SetupTime: ptr(2), TotalTime: ptr(5837),
				RAM: &raw.MigrationStats{Total: 268967936, DirtySyncCount: 3, Transferred: 198067252, DirtyPagesRate: 8091},
			}},
		},
	} {
		var got Migration
		if err := json.Unmarshal([]byte(tc.raw), &got); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s: -want +got\n%s", name, diff)
		}
	}
}

// recordedReplies returns replies of QEMU to query-migrate, one of each kind.
func recordedReplies(t testing.TB) [][]byte {
	t.Helper()
	files, _ := filepath.Glob("testdata/query-migrate/*.jsonl")
	var all [][]byte
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, bytes.Split(bytes.TrimSpace(b), []byte("\n"))...)
	}
	if len(all) < 30 {
		t.Fatalf("only %d replies in testdata", len(all))
	}
	return all
}

func TestRecordedReplies(t *testing.T) {
	t.Parallel()
	replies := recordedReplies(t)
	recordings, _ := filepath.Glob(testkit.Recordings(t, "qemu") + "/*/*/*-query-migrate.jsonl")
	for _, name := range recordings {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range bytes.Lines(b) {
			var poll struct{ Return json.RawMessage }
			if err := json.Unmarshal(line, &poll); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if poll.Return != nil {
				replies = append(replies, poll.Return)
			}
		}
	}
	for _, raw := range replies {
		var got Migration
		if err := json.Unmarshal(raw, &got); err != nil {
			t.Errorf("%s: %v", raw, err)
		}
		if bytes.Contains(raw, []byte(`"ram"`)) != (got.RAM != nil && got.RAM.Total > 0 && got.RAM.PageSize > 0) {
			t.Errorf("%s: memory %+v", raw, got.RAM)
		}
	}
	t.Logf("%d replies", len(replies))
}
