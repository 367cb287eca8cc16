package relay

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
)

func TestAnEndNamesWhatIsNotBack(t *testing.T) {
	const (
		off = `[{"metric":{"id":"qemu/1000"},"value":[1,"1"]},
			{"metric":{"id":"lxc/101","name":"CT101"},"value":[1,"1"]},
			{"metric":{"id":"qemu/100"},"value":[1,"1"]},
			{"metric":{"id":"qemu/100","name":"mail"},"value":[1,"1"]}]`
		guests = "Not yet seen running again: 3 guests: vm:100 (mail), ct:101, vm:1000"
	)
	ownBoot := []Alert{{Labels: map[string]string{"node": "pve1"}}}

	for _, tt := range []struct {
		name, alert, off string
		boots            []Alert
		want             string
	}{
		{"an outage", "ClusterQuorumLost", off, ownBoot, "Not back yet: 1 node: pve3|" + guests + "|Rebooted without a shutdown: 2 nodes: pve1, pve2"},
		{"a lost node", "NodeDown", off, nil, guests + "|Rebooted without a shutdown: 1 node: pve1"},
		{"a node without pve-cluster", "NodeClusterServiceDown", off, nil, guests + "|Rebooted without a shutdown: 1 node: pve1"},
		{"all is back, and the boot has its own line", "NodeDown", "[]", ownBoot, ""},
		{"the guests are unknown", "NodeDown", "", ownBoot, "The pager could not read whether all guests run again."},
		{"the guests of another fault", "StorageFull", off, nil, ""},
	} {
		l := newEndLab(t)
		l.results["quorate:node_up"] = samples(`"node":"pve3"`, 0)
		l.results["quorate:guest_off"] = tt.off
		l.results["quorate:boot_unexpected"] = `[{"metric":{"node":"pve2"},"value":[1,"1"]},{"metric":{"node":"pve1"},"value":[1,"1"]}]`
		a := Alert{Status: "resolved", Labels: map[string]string{"alertname": tt.alert, "severity": "critical", "node": "pve1"}}

		lines := l.relay.readAftermath(t.Context(), Message{Alerts: []Alert{a}, boots: tt.boots})
		if got := strings.Join(lines, "|"); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestAnEndHasTheDurationOfTheFault(t *testing.T) {
	for alert, want := range map[string]string{
		"CephNetworkDown":   "Seen from 03:11 to 03:14 (3 min).",
		"CephNetworkOutage": "Seen from 03:11 to 03:14 (3 min).",
		"CephNodeCutOff":    "Seen from 03:11 to 03:15 (4 min).",
		"CephOSDDown":       "Seen from 03:11 to 03:16 (5 min).",
	} {
		a := Alert{Status: "resolved", Labels: map[string]string{"alertname": alert}, EndsAt: endNow()}
		a.faultTime = collector.FaultTime{At: endNow().Add(-5 * time.Minute), Kind: collector.FaultSeen}
		if got := a.periodText(endNow()); got != want {
			t.Errorf("%s: got %q, want %q", alert, got, want)
		}
	}
}

func TestAnEndLinksToTheHistory(t *testing.T) {
	m := Message{Alerts: []Alert{{Status: "resolved", page: "https://192.0.2.11:9921/"}}}
	if _, body := m.Text(endNow()); !strings.HasSuffix(body, "\nHistory: https://192.0.2.11:9921/#history") {
		t.Errorf("the body is %q", body)
	}
}
