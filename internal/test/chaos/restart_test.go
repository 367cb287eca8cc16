package chaos

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// restartSample is the number of cases that CI plays beside those which need the saved state.
const restartSample = 3

// A false "resolved" is the worst fault of an alert, and each upgrade restarts the exporters.
func TestARestartEndsNoAlertOfTheCore(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()

	cases := restartCases()
	if !testkit.InReleaseCheck() {
		others := where(cases, func(c restartCase) bool { return !c.needsState })
		cases = append(where(cases, func(c restartCase) bool { return c.needsState }), testkit.Sample(t, others, restartSample)...)
	}

	b := coreAloneBundle(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(t, b) })
	}
}

// A missingCase says why an alert has no case in one way, or in both if the way is "".
type missingCase struct {
	alert  string
	way    way
	reason string
}

// alertsWithoutCases returns the alerts that have no case at all, in any shape.
func alertsWithoutCases() []missingCase {
	const ofPrometheus = "its fault is in the setup of Prometheus or in the version of the exporter, and needs no state"
	const ofHardware = "a token does not have this alert: the API does not show it"
	return []missingCase{
		{"CephNodeCutOff", tokenWay, "a token does not have this alert: it sees only that the storage is lost"},
		{"LocalPoolFull", tokenWay, ofHardware},
		{"RAIDArrayFailed", tokenWay, ofHardware},
		{"RootFileSystemFailed", tokenWay, ofHardware},
		{"TemperatureCritical", tokenWay, ofHardware},
		{"ClusterSplitView", "", "its rule compares what corosync shows on the nodes now, and needs no state"},
		{"CorosyncLinkDown", tokenWay, "a token does not have this alert: the API does not show the links"},
		{"NodeClusterServiceDown", tokenWay, "a token does not have this alert: such a node is offline in the API"},
		{"QuorateDown", tokenWay, "a token does not have this alert: it has only one exporter"},
		{"QuorateExporterOpen", "", "it follows from the flags of the exporter, which change only with a restart, and it needs no state"},

		{"MonitoringDiskNearFull", "", ofPrometheus},
		{"NodeNotMonitored", "", ofPrometheus},
		{"QuorateClustersMixed", "", ofPrometheus},
		{"QuorateExporterTooOld", "", ofPrometheus},
		{"QuorateNoTargets", "", ofPrometheus},
	}
}

func TestEachAlertOfTheCoreHasACaseWithARestart(t *testing.T) {
	for _, w := range []way{tokenWay, packageWay} {
		var played []string
		for _, c := range restartCases() {
			played = append(played, c.alertsOf(w)...)
		}
		wantCaseOrReason(t, w, played, alertsWithoutCases())
	}
}

// wantCaseOrReason checks that each alert of the core is either played in a way, or has a reason why it is not.
func wantCaseOrReason(t *testing.T, w way, played []string, missing []missingCase) {
	t.Helper()
	rules, err := parseCore(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}

	unknown := map[string]bool{}
	hasCase, hasReason := map[string]bool{}, map[string]bool{}
	for _, alert := range played {
		hasCase[alertNameOf(alert)] = true
		unknown[alertNameOf(alert)] = true
	}
	for _, m := range where(missing, func(m missingCase) bool { return slices.Contains([]way{w, ""}, m.way) }) {
		hasReason[m.alert] = m.reason != ""
		unknown[m.alert] = true
	}

	for _, r := range rules {
		delete(unknown, r.Alert)
		switch {
		case hasCase[r.Alert] && hasReason[r.Alert]:
			t.Errorf("%s has a case %s: remove its missingCase", r.Alert, w)
		case !hasCase[r.Alert] && !hasReason[r.Alert]:
			t.Errorf("%s has no case %s: add one, or a missingCase with the reason", r.Alert, w)
		}
	}
	for name := range unknown {
		t.Errorf("the core has no alert %s", name)
	}
}
