package history

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom" // The pager has recorded a lab of three nodes, in which pve3 lost its power.
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheStoredDataOfAPagerHasItsHistory(t *testing.T) {
	testkit.Slow(t)
	packed, err := gzip.NewReader(bytes.NewReader(stored.Read(t, "e515c1a/prometheus-wal.gz")))
	if err != nil {
		t.Fatal(err)
	}
	wal, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	data := t.TempDir()
	if err := os.CopyFS(data, fstest.MapFS{"wal/00000000": {Data: wal}}); err != nil {
		t.Fatal(err)
	}

	from := time.Date(2027, 1, 5, 9, 2, 0, 0, time.UTC)
	events, err := eventsOf(t.Context(), prom.Direct(serveData(t, data), ""), from, from.Add(5*time.Minute))
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, e := range events {
		got = append(got, e.Start.UTC().Format("15:04 ")+e.Text)
	}
	want := []string{
		"09:03 pve3 lost contact with the cluster",
		"09:03 guests off or unreachable: vm:105 (ci-runner), ct:201 (dns2) (not under HA)",
		"09:03 guests off or unreachable: vm:103 (db1) (under HA)",
		"09:05 HA fenced pve3",
		"09:05 HA restarted vm:103 (db1) on pve1",
		"09:05 alert NodeDown for pve3, no message recorded in this time",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
