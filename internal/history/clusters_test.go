package history

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

func TestALossOfQuorumMakesOnlyItsOwnClusterUncertain(t *testing.T) {
	end := time.Unix(1e9, 0)
	b := &builder{reader: reader{step: scrapeInterval}}
	b.withoutQuorum = []span{{labels: model.Metric{"cluster": "a"}, from: end.Add(-time.Hour), to: end}}
	b.events = []Event{{Kind: "task", Cluster: "a", Start: end}, {Kind: "task", Cluster: "b", Start: end}}

	b.markUncertainTimes()
	if b.events[0].Text != " (it may have happened earlier)" || b.events[1].Text != "" {
		t.Errorf("cluster a has %q, cluster b has %q", b.events[0].Text, b.events[1].Text)
	}
}

func TestAFailedMigrationNamesNoGuestOfAnotherCluster(t *testing.T) {
	at := time.Unix(1e9, 0)
	failure := occurrence{labels: model.Metric{"cluster": "a", "node": "pve1"}, at: at}
	other := span{labels: model.Metric{"cluster": "b", "node": "pve1", "vmid": "100"}, from: at.Add(-time.Minute), to: at}

	text, err := new(builder).failedMigrationText(failure, []span{other})
	if err != nil || text != "a migration from pve1 failed or was cancelled" {
		t.Errorf("got %q, %v", text, err)
	}
}
