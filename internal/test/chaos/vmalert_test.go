package chaos

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// replayTolerance is for the other phases of a real Prometheus: one scrape, and two rule groups of which one reads the other.
	replayTolerance  = 45 * time.Second
	vmalertTolerance = 30 * time.Second
)

// vmalertDifferences returns what a user of vmalert suffers with the shipped rules.
func vmalertDifferences() []toleratedDifference {
	late := []firingDeviation{firesLate}
	return []toleratedDifference{
		{incident: "reboot", alert: "NodeAway", sometimes: late, harm: "alerts about the node are suppressed late"},
		{incident: "power-loss", alert: "NodeDown", sometimes: late, harm: "a dead node is reported up to a minute later"},
		{incident: "power-loss", alert: "NodeAway", sometimes: late, harm: "alerts about the booting node are suppressed late"},
		{incident: "quorum-loss", alert: "NodeAway", sometimes: late, harm: "alerts about the booting nodes are suppressed late"},
		{incident: "quorum-loss", alert: "NodeRebootedUnexpectedly", sometimes: late, harm: "a reset is reported about 40 s later"},
	}
}

// TestVmalertGivesTheAlertsOfPrometheus replays five incidents in real time to Prometheus, and to VictoriaMetrics with vmalert.
func TestVmalertGivesTheAlertsOfPrometheus(t *testing.T) {
	testkit.ReleaseOnly(t)
	needRuleEngines(t)
	simulated := simulatedAlerts(t)
	if len(simulated) == 0 {
		t.Fatal("the simulation gives no alert")
	}
	fromPrometheus, fromVmalert := runRuleEngines(t, recordIncidents(t))
	t.Logf("seconds from the fault in which each alert fires:\n%s", firingTable(simulated, fromPrometheus, fromVmalert))

	for _, d := range compareFiring(simulated, fromPrometheus, replayTolerance) {
		t.Errorf("Prometheus differs from the simulation: %s", d)
	}
	for _, err := range checkDifferences(compareFiring(fromPrometheus, fromVmalert, vmalertTolerance), vmalertDifferences()) {
		t.Errorf("vmalert against Prometheus: %v", err)
	}
}
