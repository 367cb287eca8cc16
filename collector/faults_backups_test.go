package collector

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

func TestOnlyAGuestThatRunsOnTheNodeHasAnOverdueBackup(t *testing.T) {
	var state cluster.State
	state.SetGuests([]pve.Guest{
		{VMID: 100, Kind: pve.KindVM, Node: "pve1", Status: pve.StatusRunning},
		{VMID: 101, Kind: pve.KindVM, Node: "pve1", Status: pve.StatusStopped},
		{VMID: 102, Kind: pve.KindVM, Node: "pve1", Status: pve.StatusStopped, Template: true},
		{VMID: 103, Kind: pve.KindVM, Node: "pve1", Status: pve.StatusUnknown},
		{VMID: 104, Kind: pve.KindVM, Node: "pve2", Status: pve.StatusRunning},
	})

	judgements := map[watch.StoredGuest]watch.JobHealth{}
	want := map[jobKey]watch.JobHealth{}
	for _, id := range []string{"qemu/100", "qemu/101", "qemu/102", "qemu/103", "qemu/104", "qemu/105"} {
		judgements[watch.StoredGuest{ID: id, Storage: "pbs"}] = watch.Fails
		want[jobKey{id: id, storage: "pbs"}] = watch.Undecided
	}
	want[jobKey{id: "qemu/100", storage: "pbs"}] = watch.Fails

	if d := cmp.Diff(want, forRunningGuests(judgements, state, "pve1")); d != "" {
		t.Error(d)
	}
}
