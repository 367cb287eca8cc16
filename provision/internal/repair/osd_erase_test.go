package repair

import (
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
)

func TestOldVolumesStayWhileAnotherOSDRunsWithTheirID(t *testing.T) {
	for running, erases := range map[int]bool{3: false, 4: true} {
		v := osdView{osdRecord: osdRecord{UUID: "old"}}
		v.disks.Volumes = []nodes.OSDVolume{{OSD: 3, UUID: "old", Open: true}, {OSD: running, UUID: "new", Open: true}}

		changes, err := (&OSDReplacement{ID: 3}).planErase(&op.Op{Env: new(op.Env)}, v)
		if err != nil || len(changes) != 1 || changes[0].Writes() != erases {
			t.Errorf("osd.%d runs: %v, %v", running, changes, err)
		}
	}
}
