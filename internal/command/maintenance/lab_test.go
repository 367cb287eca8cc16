package maintenance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// A lab is a simulated cluster, see operatelab.New.
type lab struct{ *operatelab.Lab }

func newLab(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *lab {
	t.Helper()
	return &lab{operatelab.New(t, v, change...)}
}

func down(node int) func(*testing.T, *lab) {
	return func(_ *testing.T, l *lab) { l.LoseNode(node) }
}
