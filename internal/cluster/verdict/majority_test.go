package verdict

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

func TestAForcedHalfHasNotWonTheTie(t *testing.T) {
	for expected, want := range map[int]bool{2: false, 1: true} {
		s := cluster.State{
			Nodes: []cluster.Node{{Name: "pve1"}, {Name: "pve2", Online: true}},
			Votes: &votequorum.Votes{Present: 1, Expected: expected, TieBreaker: "pve2"},
		}
		if got := lacksMajority(s); got != want {
			t.Errorf("with %d expected votes, lacksMajority is %v", expected, got)
		}
	}
}
