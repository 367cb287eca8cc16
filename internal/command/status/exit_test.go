package status

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestOnlyTheRiskOfANodeLossChangesTheExitCode(t *testing.T) {
	for code, ok := range map[cluster.Code]bool{cluster.NodeLossNotTolerated: false, "DiskWearOut": true} {
		if r := (Report{Risks: []cluster.Problem{{Code: code}}}); r.OK() != ok {
			t.Errorf("with the risk %s, OK is %v", code, r.OK())
		}
	}
}
