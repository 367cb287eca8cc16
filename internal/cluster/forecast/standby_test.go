package forecast

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestTheLossOfTheMasterNeedsAManagerOnAnotherNode(t *testing.T) {
	const running, failed, stopped = pve.ServiceRunning, pve.ServiceFailed, pve.ServiceStopped
	for _, tt := range []struct {
		name, master string
		pve2, pve3   pve.ServiceState
		want         Outcome
	}{
		{"one standby runs", "pve1", failed, running, Starts},
		{"one runs, and one is not read", "pve1", "", running, Starts},
		{"none runs", "pve1", failed, stopped, StaysOff},
		{"one is dead, and one is not read", "pve1", failed, "", OutcomeUnknown},
		{"none is read", "pve1", "", "", OutcomeUnknown},
		{"the master stays", "pve2", "", failed, Starts},
	} {
		s := clustertest.Healthy()
		s.HA.Master = tt.master
		s.Services = map[string]map[string]pve.ServiceState{pve.UnitHAManager: {"pve1": running, "pve2": tt.pve2, "pve3": tt.pve3}}

		l := NodeLoss(s, "pve1")
		isRefused := slices.ContainsFunc(l.Reasons, func(p cluster.Problem) bool { return p.Code == cluster.HAWouldNotRestart })
		if l.Guests[0].Outcome != tt.want || isRefused != (tt.want == StaysOff) || (l.Unknown != "") != (tt.want == OutcomeUnknown) {
			t.Errorf("%s: got %+v, want %s", tt.name, l, tt.want)
		}
	}
}
