package maintenance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

const savedGuestsOfPve2 = "/etc/pve/priv/quorate-maintenance-pve2.json"

func TestTheStoredGuestsOfAMaintenanceOpenWhole(t *testing.T) {
	l := newLab(t, pvesim.V93)
	for _, file := range []string{"8a97bdc/quorate-maintenance-pve2.json", "24f8d7a6/quorate-maintenance-pve2.json"} {
		text := stored.Read(t, file)
		l.Fake.SetFile(1, savedGuestsOfPve2, string(text))

		list, err := ReadGuestList(t.Context(), l.Cluster, "pve2")
		if err != nil {
			t.Fatal(err)
		}
		stored.WantWhole(t, text, list.maintenanceGuests)
	}
}

// The file is that of the same maintenance with --leave, as the release has begun it.
func TestAStoredMaintenanceWithLeftGuestsEnds(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.SetConfig(101, "startup", "order=1")
	l.Fake.SetConfig(200, "startup", "order=2")
	l.Fake.SetConfig(200, "onboot", "1")
	l.enable(leaveBoth())
	l.Fake.SetFile(1, savedGuestsOfPve2, string(stored.Read(t, "24f8d7a6/quorate-maintenance-pve2.json")))

	l.Restart()
	l.disable(Request{Node: "pve2"})
	l.wantBack()
}

func TestAStoredMaintenanceWithoutHACountsAndEnds(t *testing.T) {
	l := &lab{operatelab.NewWithoutHA(t, pvesim.V93)}
	l.Fake.SetFile(1, "/etc/pve/priv/quorate-without-ha.json", string(stored.Read(t, "b245259e/quorate-without-ha.json")))

	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve3"})
	wantError(t, err, "pve2 is in maintenance mode")
	l.mustDisable("pve2")
	l.WantNoSavedState()
}
