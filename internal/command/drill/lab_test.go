package drill

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/wait"
)

// A guestLab is the cluster of the drills.
type guestLab struct{ *operatelab.Lab }

func newGuestLab(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *guestLab {
	t.Helper()
	return &guestLab{operatelab.NewWithGuestsOnPve1(t, v, change...)}
}

// onSampledReleases runs a test on the release of Proxmox VE that the seed chooses.
func onSampledReleases(t *testing.T, do func(t *testing.T, w *guestLab)) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) { do(t, newGuestLab(t, v)) })
	}
}

func newLabWithoutCeph(t *testing.T) *guestLab {
	t.Helper()
	return &guestLab{operatelab.NewWithoutCeph(t, pvesim.V93)}
}

// A faultClock causes a fault after some pauses of the drill.
type faultClock struct {
	wait.Clock
	left  int // pauses; 0 for never
	fault func()
}

func (c *faultClock) Sleep(ctx context.Context, d time.Duration) error {
	err := c.Clock.Sleep(ctx, d)
	if c.left--; c.left == 0 {
		c.fault()
	}
	return err
}
