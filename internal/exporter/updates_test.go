package exporter

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestUpdatesAreUnknownIfTheirListIsOutdated(t *testing.T) {
	dir := t.TempDir()
	updates, packages := filepath.Join(dir, "pkgupdates"), filepath.Join(dir, "status")
	checked := time.Now().Add(-time.Hour)
	write := func(path, text string, at time.Time) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, at, at); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(what string, n int, known bool) {
		t.Helper()
		if got, is, err := countUpdates(updates, packages); err != nil || got != n || is != known {
			t.Errorf("%s: %d, %v, %v; want %d, %v", what, got, is, err, n, known)
		}
	}
	write(packages, "", checked.Add(-100*time.Hour))
	expect("never checked", 0, false)
	write(updates, `[]`, checked.Add(-72*time.Hour))
	expect("the check has failed for three days", 0, false)
	write(updates, `[]`, checked.Add(-48*time.Hour))
	expect("the check has failed once", 0, true)
	write(updates, `[{"Package":"pve-manager"},{"Package":"ceph-osd"}]`, checked)
	expect("checked", 2, true)
	write(packages, "", checked.Add(time.Minute))
	expect("upgraded after the check", 0, false)
	write(updates, `[]`, checked.Add(time.Hour))
	expect("checked again", 0, true)
	write(updates, `no list`, checked.Add(2*time.Hour))
	if _, _, err := countUpdates(updates, packages); err == nil {
		t.Error("a damaged list is not reported")
	}
}
