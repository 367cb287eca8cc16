package audit

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestOldSnapshotsAreListedAndDoNotFailTheAudit(t *testing.T) {
	l := wellBuilt(t, pvesim.V92)
	now := l.Fake.Now()
	l.Fake.AddSnapshot(100, "recent", now.Add(-29*day))
	l.Fake.AddSnapshot(100, "monthly", now.Add(-31*day))
	l.Fake.AddSnapshot(100, "before-upgrade", now.Add(-90*day))
	l.Fake.AddSnapshot(110, "vzdump", now.Add(-400*day))

	const want = `Cluster lab1 has no known risk.

Snapshots older than 30 days (not counted as a risk)
  ct:110 (mail): "vzdump", 400 days old
  vm:100 (dns): "before-upgrade", 90 days old, and 1 more
A snapshot uses more space as its guest writes. Remove those that you no longer need in the guest's panel Snapshots.
`
	if r, status := audit(t, l); !r.OK() || !status.OK() || r.Text() != want {
		t.Errorf("the audit is OK: %t, the status: %t\n%s", r.OK(), status.OK(), r.Text())
	}

	l.Fake.Inject(pvesim.Rule{Command: "snaptime", Status: 2, Reason: "Input/output error"})
	if r, _ := audit(t, l); !r.OK() || !strings.Contains(r.Text(), "Old snapshots could not be listed: ") {
		t.Errorf("after a failed read, the audit is OK: %t\n%s", r.OK(), r.Text())
	}
}

func TestManyGuestsWithOldSnapshotsAreCounted(t *testing.T) {
	var r Report
	for vmid := 100; vmid < 112; vmid++ {
		r.OldSnapshots = append(r.OldSnapshots, OldSnapshot{Guest: fmt.Sprint("vm:", vmid), Name: "old"})
	}
	if text := r.Text(); strings.Count(text, "vm:") != 10 || !strings.Contains(text, "and 2 other guests;") {
		t.Error(text)
	}
}
