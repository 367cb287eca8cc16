package rolling

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredStateOfAnUpdateOpensWhole(t *testing.T) {
	text := stored.Read(t, "8a97bdc/quorate-rolling-update.json")
	l := newRollingLab(t, pvesim.V92)
	l.Fake.SetFile(1, "/etc/pve/priv/quorate-rolling-update.json", string(text))

	update, err := operation.ReadSaved[savedUpdate](t.Context(), l.Cluster, rollingFile, "began")
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, update)

	next, _, err := readSavedUpdate(t.Context(), l.Cluster)
	if err != nil || next.Current == nil || next.Current.Node != "pve1" {
		t.Errorf("a new command does not take over pve1: %+v, %v", next, err)
	}
}
