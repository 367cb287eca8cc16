package collector

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyANewGuestHasADayToGetABackupJob(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	open := faults.NewOpen(func() time.Time { return now })
	guest := func(vmid int64) pve.UncoveredGuest {
		return pve.UncoveredGuest{VMID: pve.Int{V: vmid, Known: true}, Type: pve.KindVM}
	}

	const old, added, disabled, off = 100, 101, 102, 103
	uncovered := []pve.UncoveredGuest{guest(old), guest(added), guest(disabled), guest(off)}
	uncovered[2].HasDisabledJob = true
	uptimes := map[string]float64{"qemu/100": 200_000, "qemu/101": 60, "qemu/102": 60}
	want := func(when string, vmids ...int) {
		t.Helper()
		if got := slices.Sorted(maps.Keys(followGuestsWithoutJob(open, uncovered, uptimes))); !slices.Equal(got, vmids) {
			t.Errorf("%s: got %v, want %v", when, got, vmids)
		}
	}

	want("at first", old, disabled)

	now = now.Add(23 * time.Hour)
	uptimes["qemu/100"] = 60
	want("after all have restarted", old, disabled)

	now = now.Add(time.Hour)
	want("after a day", old, added, disabled)

	changes := open.Changes()
	for range 40 {
		now = now.Add(15 * time.Second)
		want("later", old, added, disabled)
	}
	if open.Changes() > changes+1 {
		t.Errorf("lasting faults cause %d writes", open.Changes()-changes)
	}

	uncovered = uncovered[:1]
	want("with jobs for the others", old)
}
