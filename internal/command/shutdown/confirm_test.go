package shutdown

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAShutdownThatIsNotConfirmedChangesNothing(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	before := len(l.Writes())
	var shown *ShutdownReport
	refuse := func(plan *ShutdownReport) (bool, error) {
		shown = plan
		return false, nil
	}

	_, err := Run(t.Context(), l.Cluster, Shutdown{Confirm: refuse})
	if !errors.Is(err, operation.ErrNotConfirmed) || len(l.Writes()) > before {
		t.Errorf("%v, wrote %q", err, l.Writes()[before:])
	}
	if shown == nil || !shown.Planned || len(shown.Guests) != 4 {
		t.Errorf("the question has shown %+v", shown)
	}
}
