package maintenance

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMaintenanceThatWasEndedOfflineStartsNoGuestThatHasRunSince(t *testing.T) {
	testkit.Slow(t)
	for _, enable := range []bool{true, false} {
		l := newLab(t, pvesim.V93)
		l.Fake.SetConfig(200, "onboot", "1")
		m := Request{Node: "pve2", Leave: []int{200}, Force: true}
		if _, err := Enable(t.Context(), l.Cluster, m); err != nil {
			t.Fatal(err)
		}
		l.setNodeDown(2, true)
		if _, err := Disable(t.Context(), l.Cluster, m); err != nil {
			t.Fatal(err)
		}
		l.setNodeDown(2, false)
		l.Fake.Advance(3 * time.Minute)
		l.WantRunning(200, true)
		l.Fake.KillGuest(200)
		l.Restart()
		var text string
		if enable {
			r, err := Enable(t.Context(), l.Cluster, m)
			if err != nil {
				t.Fatal(err)
			}
			text = r.Text()
		}
		r, err := Disable(t.Context(), l.Cluster, m)
		if err != nil {
			t.Fatal(err)
		}
		l.WantRunning(200, false)
		operatelab.WantWords(t, text+r.Text(), "vm:200 (build) stays off")
		l.WantNoSavedState()
	}
}

func TestOldListOfAMaintenanceStartsNoGuest(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.KillGuest(200)
	l.Fake.RunCommand(1, "tee "+shutdown.MaintenanceFile("pve2"), `{"off":[200],"endedOffline":true}`)
	r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil {
		t.Fatal(err)
	}
	l.WantRunning(200, false)
	operatelab.WantWords(t, r.Text(), "vm:200 (build) stays off")
}
