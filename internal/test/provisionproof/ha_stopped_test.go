package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/spec"
)

func TestApplyWaitsForTheHAManagerIfNoGuestIsToRun(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	guests := w.Spec.Spec.Guests
	for i := range guests {
		guests[i].HA = nil
	}
	w.Spec.Spec.HA.Groups = nil
	apply(t, w)
	guests[0].HA = &spec.GuestHA{State: "stopped"}
	expect(t, w, plainApply, operation.ExitOK, "ha-master")
}
