package forecast

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestTheAdviceForOSDsThatCannotStopFitsTheState(t *testing.T) {
	for want, c := range map[string]cluster.Ceph{
		"start the OSDs that are down":    {Num: 3, Up: 2, Unclean: 32},
		"wait until all placement groups": {Num: 3, Up: 3, Unclean: 1},
		"wait if Ceph splits or merges":   {Num: 3, Up: 3, Pools: []pve.Pool{{Size: 3, MinSize: 2}}},
		"give the pools more copies":      {Num: 3, Up: 3, Pools: []pve.Pool{{Size: 2, MinSize: 2}}},
	} {
		f := Failure{Nodes: []string{"pve1"}, Needed: pve.Bool{V: true, Known: true}}
		if got := osdLoss(&c, f)[0].Fix; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
