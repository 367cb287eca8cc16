package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestANewExporterReportsOnlyTheGuestsThatAPowerCutHasLeftOff(t *testing.T) {
	start := time.Date(2026, time.March, 2, 8, 0, 0, 0, time.UTC)
	boot := start.Add(-time.Hour)
	before := boot.Add(-time.Hour)

	for name, tt := range map[string]struct {
		status pve.GuestStatus
		tasks  OwnGuest
		want   Cause
	}{
		"it ran until the power cut":      {pve.StatusStopped, OwnGuest{Started: before, Interrupted: true}, Interrupted},
		"it was stopped before":           {pve.StatusStopped, OwnGuest{Stopped: before, StoppedBeforeBoot: true}, ""},
		"it has never run":                {pve.StatusStopped, OwnGuest{}, ""},
		"it was started after the boot":   {pve.StatusRunning, OwnGuest{Started: boot.Add(time.Minute)}, ""},
		"it runs, and its tasks are gone": {pve.StatusRunning, OwnGuest{}, ""},
	} {
		for _, way := range []struct {
			hasToken, startedAll bool
			failedReads          int // of the tasks
		}{
			{true, true, 0}, {true, true, 2}, {true, false, 0}, {true, false, 2},
			{false, true, 0}, {false, true, 2}, {false, false, 0}, {false, false, 2},
		} {
			tracker, _ := New(nil, start)
			vm := pve.Guest{Kind: pve.KindVM, VMID: 100, Name: "mail", Node: "pve1", Status: tt.status}
			own := &OwnGuests{Boot: boot, StartedAll: way.startedAll, Guests: map[pve.GuestID]OwnGuest{vm.ID(): tt.tasks}}

			for i := range 12 {
				s := cluster.State{At: start.Add(time.Duration(i) * 15 * time.Second), Quorate: new(true), Remote: way.hasToken}
				s.Nodes = []cluster.Node{{Name: "pve1", Online: true}}
				s.Guests = []pve.Guest{vm}
				if !way.hasToken {
					s.SourceNode = "pve1"
				}

				r := Reading{State: s}
				want := tt.want
				switch {
				case i < way.failedReads:
					want = ""
				case way.hasToken:
					r.Nodes = map[string]RemoteNode{"pve1": {Own: own}}
				default:
					r.Own = own
				}

				var got Cause
				for _, off := range tracker.Observe(r).Off {
					got = off.Cause
				}
				if got != want {
					t.Errorf("%s, %+v: reading %d has %q, want %q", name, way, i, got, want)
					break
				}
			}
		}
	}
}

func TestARenamedGuestKeepsTheNameOfItsOutage(t *testing.T) {
	n := newNode(t)
	n.mail.OnBoot = true
	expect := func(status pve.GuestStatus, name string) {
		t.Helper()
		n.guests[0].Status = status
		n.run(2 * time.Minute)
		if off := n.facts.Off; len(off) != 1 || off[0].Name != name || off[0].Since.IsZero() != (status == pve.StatusRunning) {
			t.Errorf("with the status %s, got %+v, want the name %s", status, off, name)
		}
	}

	expect(pve.StatusStopped, "mail")
	n.guests[0].Name = "post"
	n.restart()
	expect(pve.StatusStopped, "mail")
	expect(pve.StatusRunning, "mail")
	expect(pve.StatusStopped, "post")
}
