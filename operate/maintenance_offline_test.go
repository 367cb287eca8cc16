package operate

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestMaintenanceThatWasEndedOfflineStartsNoGuestThatHasRunSince(t *testing.T) {
	for _, enable := range []bool{true, false} {
		l := newLab(t, pvesim.V92)
		l.fake.SetConfig(200, "onboot", "1")
		m := Maintenance{Node: "pve2", Leave: []int{200}, Force: true}
		if _, err := l.EnableMaintenance(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		l.setNodeDown(2, true)
		if _, err := l.DisableMaintenance(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		l.setNodeDown(2, false)
		l.fake.Advance(3 * time.Minute)
		l.wantRunning(200, true)
		l.fake.KillGuest(200)
		l.start()
		var text string
		if enable {
			r, err := l.EnableMaintenance(t.Context(), m)
			if err != nil {
				t.Fatal(err)
			}
			text = r.Text()
		}
		r, err := l.DisableMaintenance(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		l.wantRunning(200, false)
		wantWords(t, text+r.Text(), "vm:200 (build) stays off")
		l.wantNoSavedState()
	}
}

func TestOldListOfAMaintenanceStartsNoGuest(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.KillGuest(200)
	l.fake.RunCommand(1, "tee "+maintenanceFile("pve2"), `{"off":[200],"endedOffline":true}`)
	r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"})
	if err != nil {
		t.Fatal(err)
	}
	l.wantRunning(200, false)
	wantWords(t, r.Text(), "vm:200 (build) stays off")
}
