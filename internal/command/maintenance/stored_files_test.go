package maintenance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredGuestsOfAMaintenanceOpenWhole(t *testing.T) {
	text := stored.Read(t, "8a97bdc/quorate-maintenance-pve2.json")
	l := newLab(t, pvesim.V92)
	l.Fake.SetFile(1, "/etc/pve/priv/quorate-maintenance-pve2.json", string(text))

	list, err := ReadGuestList(t.Context(), l.Cluster, "pve2")
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, list.maintenanceGuests)
}
