package rolling

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestARecordWithoutAnUpdateIsRefused(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	for _, text := range []string{"null", "{}", `{"moving":[100]}`} {
		if err := operation.WriteSaved(t.Context(), l.Cluster, rollingFile, json.RawMessage(text)); err != nil {
			t.Fatal(err)
		}

		_, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve3"}})
		if err == nil || !strings.Contains(err.Error(), rollingFile+": the file is damaged; remove it") {
			t.Errorf("%s: error %v", text, err)
		}
	}
}
