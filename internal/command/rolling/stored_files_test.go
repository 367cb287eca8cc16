package rolling

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredStateOfAnUpdateOpensWhole(t *testing.T) {
	for file, node := range map[string]string{"8a97bdc/quorate-rolling-update.json": "pve1", "24f8d7a6/quorate-rolling-update.json": "pve2"} {
		text := stored.Read(t, file)
		l := newRollingLab(t, pvesim.V93)
		l.Fake.SetFile(1, "/etc/pve/priv/quorate-rolling-update.json", string(text))

		update, err := operation.ReadSaved[savedUpdate](t.Context(), l.Cluster, rollingFile, "began")
		if err != nil {
			t.Fatal(err)
		}
		stored.WantWhole(t, text, update)
		if again, _ := json.Marshal(update); !bytes.Contains(again, []byte(`"skipped":`)) { // WantWhole takes false for omitted
			t.Errorf("%s: the key skipped is no longer stored", file)
		}

		next, _, err := readSavedUpdate(t.Context(), l.Cluster)
		if err != nil || next.Current == nil || next.Current.Node != node {
			t.Errorf("%s: a new command does not take over %s: %+v, %v", file, node, next, err)
		}
	}
}
