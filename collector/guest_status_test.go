package collector

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// The rules read pve_up, and the page and the tracker read the status back from the metrics.
func TestEachStatusOfAGuestInTheMetrics(t *testing.T) {
	const unlisted = "from-a-later-release"
	down := []string{"stopped", "shutdown", "inmigrate", "postmigrate", "unknown"}

	for _, status := range append(pve.GuestStatuses(), unlisted) {
		data := pveData{resources: []pve.Resource{
			{ID: "storage/pve1/local", Type: "storage", Node: "pve1", Status: "available"},
			{ID: "qemu/100", Type: pve.KindVM, Node: "pve1", Status: status, VMID: known(100)},
		}}
		facts := factsOfPVE(t, data)

		up, exported := facts.By("pve_up", "id")["qemu/100"]
		if exported != (status != unlisted) || exported && (up == 0) != slices.Contains(down, status) {
			t.Errorf("%s: pve_up is %v, exported: %t", status, up, exported)
		}
		if got := facts.ClusterState(time.Now()).Guests[0].Status; string(got) != status && status != "unknown" {
			t.Errorf("%s is read back as %s", status, got)
		}
	}
}

func TestOnThePVEPageAPausedVMIsDownAsInPrometheusPVEExporter(t *testing.T) {
	const path = "/api2/json/cluster/resources"
	replies := pveSmall()
	replies[path] = strings.Replace(replies[path], `"status":"running"`, `"status":"paused"`, 1)

	got, err := pageText(t, aPage(t, replies), true, false)
	if err != nil || !strings.Contains(got, `pve_up{id="qemu/100"} 0`) || strings.Contains(got, "quorate_guest_status") {
		t.Errorf("got %v:\n%s", err, got)
	}
}

func factsOfPVE(t *testing.T, data pveData) MetricSet {
	t.Helper()
	var m Metrics
	m.addPVE(data)

	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}

	return NewMetricSet(families)
}
