package lab

import (
	"testing"

	"github.com/quorate/quorate/internal/nodes"
)

// The simulator does not have the images of the real Ceph.
func TestEachCommandForTheDiskOfADrillReachesTheRealCeph(t *testing.T) {
	const image = "rbd/vm-107-disk-0"
	for _, command := range []nodes.Command{nodes.ImageExtents(image), nodes.FillImage(image, nil), nodes.SumImage(image)} {
		if !usesCeph(command.Argv) {
			t.Errorf("the simulator would answer %s", command)
		}
	}
}
