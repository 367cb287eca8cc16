package statuspage

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestARemoteExporterHasAVerdictWithoutExportersOnTheNodes(t *testing.T) {
	facts := told(t, healthy)
	s := facts.ClusterState(time.Now())
	s.Remote = true
	s.AlertState = &cluster.AlertState{}

	if err := checkSetup(s, facts); err != nil {
		t.Error(err)
	}
	if gaps := statusGaps(s, facts, s.At.Add(-time.Hour)); gaps != nil {
		t.Errorf("the gaps are %q", gaps)
	}
}
