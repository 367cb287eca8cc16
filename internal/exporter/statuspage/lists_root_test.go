package statuspage

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestReservedBlocksAreNotShownAsUsedBytes(t *testing.T) {
	s := cluster.State{RootUse: map[string]float64{"pve1": 0.5}}
	got := rootCell(s, cluster.Node{Name: "pve1", RootUsed: 40 << 30, RootSize: 100 << 30})
	if got.Percent != 50 || got.Note != "40.0 GiB of 100.0 GiB" {
		t.Errorf("the cell is %+v", got)
	}
}
