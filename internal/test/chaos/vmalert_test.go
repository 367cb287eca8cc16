package chaos

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

const (
	// replayTolerance is for the other phases of a real Prometheus: one scrape, and two rule groups of which one reads the other.
	replayTolerance  = 45 * time.Second
	vmalertTolerance = 30 * time.Second
)

// vmalertDifferences returns what a user of vmalert suffers with the shipped rules.
func vmalertDifferences() []toleratedDifference {
	late := []firingDeviation{firesLate}
	unsteady := []firingDeviation{firesLate, firesEarly, firesAgain}
	return []toleratedDifference{
		{incident: "reboot", alert: "NodeAway", sometimes: unsteady, harm: "alerts about the node are suppressed late, and with a break"},
		{incident: "power-loss", alert: "NodeDown", always: late, harm: "a dead node is reported 2 minutes late"},
		{incident: "power-loss", alert: "NodeAway", sometimes: unsteady, harm: "alerts about the booting node are suppressed late"},
		{incident: "power-loss", alert: "NodeRebootedUnexpectedly", always: late, harm: "the reset is reported a minute late"},
		{incident: "quorum-loss", alert: "ClusterQuorumLost", always: late, harm: "the alert comes after the watchdog has reset the node"},
		{incident: "quorum-loss", alert: "NodeAway", always: late, harm: "alerts about the booting nodes are suppressed late"},
		{incident: "quorum-loss", alert: "NodeRebootedUnexpectedly", always: late, harm: "the resets are reported a minute late"},
		{incident: "ha-error", alert: "HAServiceError", always: late, harm: "the guest is off for a further minute without an alert"},
		{incident: "osd-down", alert: "CephOSDDown", sometimes: late, harm: "the warning comes about 40 s late"},
	}
}

// TestVmalertGivesTheAlertsOfPrometheus replays five incidents in real time to Prometheus, and to VictoriaMetrics with vmalert.
func TestVmalertGivesTheAlertsOfPrometheus(t *testing.T) {
	lab.Soak(t)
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
