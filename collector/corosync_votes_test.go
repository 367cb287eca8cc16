package collector

import (
	"reflect"
	"testing"

	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// factsOf returns the samples that were added.
func factsOf(m *Metrics) MetricSet { return m.build(demand{}) }

// The page has only the metrics. The votes of a snapshot are those that are compared with real corosync.
func TestMetricsHaveAllThatTheForecastOfQuorumNeeds(t *testing.T) {
	for _, settings := range []votequorum.Settings{
		{},
		{"runtime.votequorum.two_node": "1"},
		{"runtime.votequorum.atb_type": "2"},
		{"quorum.device.model": "net"},
		{"quorum.device.model": "net", "quorum.device.net.algorithm": "lms"},
		{"quorum.device.model": "net", "quorum.device.net.algorithm": "lms", "quorum.wait_for_all": "1"},
	} {
		s := corosync.Snapshot{Quorate: true, ExpectedVotes: 4, ConfiguredVotes: 4, QuorumVotes: 3, Settings: settings}
		s.Members = []corosync.Member{{ID: 1, Name: "a", Up: true, Votes: 2}, {ID: 2, Name: "b", Up: true, Votes: 1}, {ID: 3, Name: "c", Votes: 1}}
		if settings.HasDevice() {
			s.ConfiguredVotes++
			s.QDevice = corosync.QDevice{Configured: true, Votes: 1, CastVote: true}
			s.Members[0].GetsDeviceVote = true
		}
		var m Metrics
		addCorosync(&m, s)
		facts := factsOf(&m)
		if got := facts.votes(map[string]bool{"a": true, "b": true}); !reflect.DeepEqual(*got, s.Votes()) {
			t.Errorf("%v: got %+v, want %+v", settings, *got, s.Votes())
		}
		if want := boolean(!settings.TwoNode()); !facts.Is("corosync_quorum_at_risk", want) {
			t.Errorf("%v: corosync_quorum_at_risk is not %v", settings, want)
		}
	}
}
