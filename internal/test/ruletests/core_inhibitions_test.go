package ruletests

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorate/quorate/alerts"
)

func TestCoreInhibitionsHideOnlyWhatALostNodeExplains(t *testing.T) {
	sent := []string{
		`NodeDown{node="pve3"}`,
		`CephOSDDown{node="pve1"}`, `CephOSDDown{node="unknown"}`, `CephMonDown{node="pve1"}`, `QuorateDown{node="pve1"}`,
		`HAFailoverFailed{node="pve3"}`, `CephPGsInactive`, `CephPGsDegraded`, `CorosyncQdeviceLost`, `ClusterQuorumLost`,

		`NodeNotBack{cluster="planned", node="pve2"}`,
		`CephOSDDown{cluster="other", node="pve3"}`, `ClusterQuorumAtRisk{cluster="other"}`,

		// Alerts of the user have no subject.
		`CephOSDDown{node="pve3", subject=""}`, `ClusterQuorumAtRisk{subject=""}`, `NodeDown{cluster="other", node="pve3", subject=""}`,
	}
	inhibited := []string{
		`CephOSDDown{node="pve3"}`, `CephMonDown{node="pve3"}`, `QuorateDown{node="pve3"}`, `ClusterQuorumAtRisk`,
		`CephOSDDown{cluster="planned", node="pve2"}`, `ClusterQuorumAtRisk{cluster="planned"}`,
	}
	last := []string{`ClusterQuorumAtRisk{cluster="` + lastCluster + `"}`, `NodeDown{cluster="` + lastCluster + `", node="pve1"}`}

	config := filepath.Join(t.TempDir(), "alertmanager.yml")
	text := append([]byte("route: {receiver: none}\nreceivers: [{name: none}]\n"), alerts.CoreInhibitions()...)
	if err := os.WriteFile(config, text, 0o600); err != nil {
		t.Fatal(err)
	}
	api := startAlertmanager(t, config)

	subjects := map[string]string{}
	for _, r := range coreAlerts(t) {
		subjects[r.Alert] = r.Labels["subject"]
	}
	var post []map[string]any
	for _, alert := range slices.Concat(sent, inhibited, last) {
		name, labels, err := readSeries(alert)
		if err != nil {
			t.Fatal(err)
		}
		if _, isGiven := labels["subject"]; !isGiven {
			labels["subject"] = subjects[name]
		}
		labels["alertname"] = name
		labels["test"] = alert
		post = append(post, map[string]any{"labels": labels})
	}
	postAlerts(t, api, post)

	all := settledAlerts(t, api)
	if len(all) != len(post) {
		t.Fatalf("Alertmanager has %d alerts of %d", len(all), len(post))
	}
	for _, a := range all {
		alert := a.Labels["test"]
		if got := len(a.Status.InhibitedBy) > 0; got != slices.Contains(inhibited, alert) && !slices.Contains(last, alert) {
			t.Errorf("%s is inhibited: %t", alert, got)
		}
	}
}
