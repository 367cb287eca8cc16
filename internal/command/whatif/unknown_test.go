package whatif

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
)

func TestAnAcceptedReasonHidesNothingUnknown(t *testing.T) {
	accepted := cluster.Problem{Code: cluster.HAWouldNotRestart, Text: "HA is disarmed", Accepted: true}
	loss := forecast.Loss{Reasons: []cluster.Problem{accepted}, AlsoUnknown: "EAGAIN"}
	r := &Report{Forecasts: []forecast.Answer{forecast.AnswerOf(cluster.State{}, forecast.Failure{Nodes: []string{"pve1"}}, loss)}}
	if r.OK() {
		t.Error("the report is OK")
	}
	wantText(t, r, "If pve1 fails: the cluster does NOT survive; also not known: EAGAIN\n  ! HA is disarmed (accepted)\n")
}
