package statuspage

import (
	"testing"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
)

func TestTheHintForAWarningOfCephMutesOnlyItsCheck(t *testing.T) {
	view := newNormalView(cluster.State{Quorate: new(true), Normal: normal.Settings{Path: "alerts.yaml"}})
	p := cluster.Problem{Code: cluster.CephHealthWarning, Severity: cluster.Warning, Subject: "Ceph", Check: "POOL_NO_REDUNDANCY"}
	if hint := view.Hint(headerLine{Problem: p}); hint == nil || hint.Command != "ceph health mute POOL_NO_REDUNDANCY" || hint.Text != "" {
		t.Errorf("got %+v", hint)
	}
}
