package whatif

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestAnAcceptedReasonHidesNothingUnknown(t *testing.T) {
	accepted := cluster.Problem{Code: cluster.HAWouldNotRestart, Text: "HA is disarmed", Accepted: true}
	loss := cluster.Loss{Reasons: []cluster.Problem{accepted}, AlsoUnknown: "EAGAIN"}
	r := &Report{Forecasts: []Forecast{newForecast(cluster.State{}, cluster.Failure{Nodes: []string{"pve1"}}, loss)}}
	if r.OK() {
		t.Error("the report is OK")
	}
	wantText(t, r, "If pve1 fails: the cluster does NOT survive, and this is unknown: EAGAIN\n  ! HA is disarmed (accepted)\n")
}
