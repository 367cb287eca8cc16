package operate

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// The packages below internal/ test these operations. Here they run once through their exported names.

func TestShutdownThroughTheExportedAPI(t *testing.T) {
	l := newLab(t, pvesim.V92)
	plan, err := l.PlanShutdown(t.Context(), Shutdown{Here: "pve2"})
	if err != nil || !plan.Planned || len(plan.Guests) != 4 || len(l.fake.CephFlags()) > 0 {
		t.Fatalf("plan: %+v, %v", plan, err)
	}
	no := func(*ShutdownReport) (bool, error) { return false, nil }
	if _, err := l.Shutdown(t.Context(), Shutdown{Confirm: no}); !errors.Is(err, ErrNotConfirmed) {
		t.Errorf("not confirmed: %v", err)
	}
	if _, err := l.Shutdown(t.Context(), Shutdown{Here: "pve2"}); err != nil {
		t.Fatal(err)
	}
	l.fake.Advance(time.Minute)
	for node := 1; node <= 3; node++ {
		if err := l.fake.SetNodeDown(node, false); err != nil {
			t.Fatal(err)
		}
	}
	l.start()
	start, err := l.UndoShutdown(t.Context())
	if err != nil || !start.OK() || start.Guests != 4 {
		t.Errorf("start: %+v, %v", start, err)
	}
	if metric, _, _ := l.fake.FileOf(1, ShutdownMetrics); !strings.Contains(metric, `state="back"`) {
		t.Errorf("%s contains %q", ShutdownMetrics, metric)
	}
}

func TestBackupThroughTheExportedAPI(t *testing.T) {
	l := newLab(t, pvesim.V92)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := filepath.Join(t.TempDir(), "key")
	public, err := NewBackupKey(key)
	must(err)
	ids, err := ReadBackupKey(key)
	must(err)
	b, err := ParseBackup(t.TempDir(), 0, []string{public})
	must(err)
	older, err := l.Backup(t.Context(), b)
	must(err)
	must(l.fake.AddVM(pvesim.Guest{VMID: 500, Node: 3}))
	l.fake.Advance(time.Hour)
	newer, err := l.Backup(t.Context(), b)
	must(err)
	const config = "etc/pve/nodes/pve3/qemu-server/500.conf"
	changes, err := CompareArchives(older.Archive, newer.Archive, ids)
	must(err)
	if !slices.Equal(changes.Added, []string{config}) {
		t.Errorf("added: %v", changes.Added)
	}
	list, err := ShowArchive(newer.Archive, ids)
	must(err)
	n, err := ExtractArchive(newer.Archive, t.TempDir(), ids, config)
	if err != nil || n != 1 || len(list.Files) != newer.Files {
		t.Errorf("extracted %d files, listed %d of %d: %v", n, len(list.Files), newer.Files, err)
	}
}

func TestThePlanOfAShutdownShowsCriticalProblemsOnce(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.FailStart("vm:100", true)
	l.fake.KillGuest(100)
	l.fake.SetConfig(200, "onboot", "1")
	l.fake.AddTask(2, "qmstart", "200", "root@pam", "OK", 2*time.Hour, time.Second)
	l.fake.KillGuest(200) // it is not under HA, so only the status finds that it has crashed
	l.fake.Advance(20 * time.Minute)

	plan, err := l.PlanShutdown(t.Context(), Shutdown{})
	if err != nil {
		t.Fatal(err)
	}
	warnings := strings.Join(plan.Warnings, "\n")
	for _, guest := range []string{"vm:100", "vm:200"} {
		if strings.Count(warnings, guest) != 1 {
			t.Errorf("want %s once in\n%s", guest, warnings)
		}
	}
}
